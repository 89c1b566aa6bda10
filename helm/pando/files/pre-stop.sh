# Runs before the server of this pod is told to stop. If the server is the leader, it transfers the leadership first, so
# that writes need not wait for an election. A failure here does not prevent the stop.
case $(pando --timeout 5s member role "${POD_NAME##*-}" --confirm-with "$CLIENT_SERVICE") in
  LEADER) pando --timeout 10s leader transfer ;;
  # Its data cannot be used again. The mark lets start.sh delete them when the ensemble is scaled up again.
  REMOVED) mkdir "$PANDO_DATA_DIR/removed" ;;
esac
exit 0
