# Runs before the server of this pod is told to stop. If the server is the leader, it transfers the leadership first, so
# that writes need not wait for an election. A failure here does not prevent the stop.
if [ "$(pando --timeout 5s member role "${POD_NAME##*-}")" = LEADER ]; then pando --timeout 10s leader transfer; fi
exit 0
