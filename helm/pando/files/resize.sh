# Changes the members of the ensemble to the $REPLICAS servers of the release. $1 says when it runs:
#   before   before the StatefulSet changes: removes the surplus servers from the ensemble, so that the others never
#            need their votes, and adds the new ones
#   after    after it has changed: waits until all servers vote
# Environment:
#   REPLICAS, POD_PREFIX, POD_DOMAIN   server N is at $POD_PREFIX$N.$POD_DOMAIN
#   KNOWN_HOST                         a name that always exists
#   ALLOW_UNAVAILABLE                  `true`: continue although a server is down, or none can be asked
#   ONE_SERVER_PER_NODE                `true`: after the change, no pod starts on the node of another server
#   PANDO_ENDPOINTS                    the servers that stay
# Only if the ensemble was founded outside of the release:
#   FIRST_ID                           the id of the release's first server
#   JOIN_AS                            `learner`: the members stay as they are. `voter`: the release takes over
#   JOIN_TIMEOUT_S                     how long the servers may take to join
#   JOIN_ADVICE                        which values to check if they do not

first=${FIRST_ID:-1}
last=$((first + REPLICAS - 1))

say() { echo "resize: $*"; }
fail() {
  say "$*"
  exit 1
}

# getent fails in the same way if a name does not exist and if DNS does not respond.
wait_for_dns() {
  tries=0
  until getent ahosts "$KNOWN_HOST" >/dev/null; do
    tries=$((tries + 1))
    if [ "$tries" = 10 ]; then fail "DNS does not resolve $KNOWN_HOST. Nothing was changed."; fi
    sleep 2
  done
}

# Returns 0 if a server above number $1 has a pod.
pod_above() {
  id=$(($1 + 1))
  while [ "$id" -lt $((first + 9)) ]; do
    if getent ahosts "$POD_PREFIX$id.$POD_DOMAIN" >/dev/null; then return 0; fi
    id=$((id + 1))
  done
  return 1
}

# Makes several attempts, because an election takes a moment. If they fail, $why has the error.
finds_leader() {
  for _ in 1 2 3; do
    if why=$(pando --timeout 5s status 2>&1 >/dev/null); then return 0; fi
    sleep 2
  done
  return 1
}

# Returns 1 only if a server says that there is no leader. This job has the new values, so servers that deny it, or that it cannot
# reach, may well be serving.
has_leader() {
  if finds_leader; then return 0; fi
  if [ "$ALLOW_UNAVAILABLE" = true ] || pando --timeout 5s status -o json 2>/dev/null | grep -q '"leader_id": *0'; then return 1; fi
  echo "$why"
  fail "the servers do not tell this job whether they can be restarted. To turn on encryption, make it optional first" \
    "(docs/by-hand.md). If the administrator's password changes, or no server runs, set resize.allowUnavailable=true." \
    "If the installation has never succeeded, uninstall the release and install it again. Nothing was changed."
}

# Runs `pando member $1` for the servers of the release.
for_release() { pando member "$1" "$REPLICAS" ${FIRST_ID:+--first-id "$FIRST_ID"}; }

# Tries a command five times. A busy server may look unhealthy for a moment, which is no reason to fail an upgrade.
retry() {
  for _ in 1 2 3 4; do
    if "$@" 2>/dev/null; then return; fi
    sleep 2
  done
  "$@"
}

# If two servers share a node, their volumes may keep them there, and one of them could then never start again.
check_placement() {
  ports=$(for id in $(seq "$first" "$last"); do printf '%s,' "$POD_PREFIX$id.$POD_DOMAIN:7402"; done)
  machines=$(pando doctor --only placement -o json --http "${ports%,}" 2>/dev/null | grep -o '"machine":"[^"]*"' | cut -d '"' -f 4 | sed 's/^$/?/')
  shared=$(echo "$machines" | grep -vxF '?' | sort | uniq -d | head -n 1)
  if [ -n "$shared" ]; then
    fail "oneServerPerNode could leave a pod pending, because two servers share the node $shared." \
      "Move one of them first (docs/kubernetes.md, Placement). Nothing was changed."
  fi
  if [ "$ALLOW_UNAVAILABLE" != true ] && echo "${machines:-?}" | grep -qxF '?'; then
    fail "oneServerPerNode could leave a pod pending, because the servers do not name their nodes." \
      "See 'pando doctor'. Nothing was changed."
  fi
}

check_restart() {
  if [ "${ONE_SERVER_PER_NODE:-}" = true ]; then check_placement; fi
  if [ "$ALLOW_UNAVAILABLE" != true ] && ! retry for_release check-restart; then
    fail "this change may restart servers. Set resize.allowUnavailable=true to go on anyway. Nothing was changed."
  fi
}

# Prints a line for each server that does not serve. The list of members cannot tell: another server may have its id.
list_not_serving() {
  for id in $(seq "$first" "$last"); do
    host=$POD_PREFIX$id.$POD_DOMAIN
    if why=$(pando --endpoints "$host:7400" --timeout 2s health 2>&1); then continue; fi
    other=$(pando --timeout 2s -o raw member ls 2>/dev/null |
      awk -F '\t' -v id="$id" -v own="$host:7401" '$1 == id && $5 != own { print $5 }')
    if [ -n "$other" ]; then why="the member at $other has its id. Uninstall the release, and choose another join.firstId"; fi
    echo "server $id does not serve: $why"
  done
}

# Returns 0 if all servers serve. Otherwise $missing says which do not.
all_serve() {
  missing=$(list_not_serving)
  [ -z "$missing" ]
}

wait_until_joined() {
  deadline=$(($(date +%s) + JOIN_TIMEOUT_S))
  until all_serve; do
    if [ "$(date +%s)" -ge "$deadline" ]; then
      echo "$missing"
      fail "not all servers have joined. Their logs say why. $JOIN_ADVICE"
    fi
    sleep 2
  done
}

# Gives their votes to the servers that have joined as learners. It does nothing once they have them.
take_over() {
  # The upgrade shuts the former members out, so it must not go on while they may be the only voters.
  if ! members=$(pando -o raw member ls) && [ "$ALLOW_UNAVAILABLE" != true ] && pod_above $((first - 1)); then
    fail "no server tells whether the release has taken over. Nothing was changed. If it has, set resize.allowUnavailable=true."
  fi
  learners=$(echo "$members" |
    awk -F '\t' -v first="$first" -v last="$last" '$1 >= first && $1 <= last && $2 == "LEARNER" && $7 == "no" { print $1 }')
  if [ -z "$learners" ]; then return; fi
  if ! retry all_serve; then
    echo "$missing"
    fail "the release takes over only if all $REPLICAS servers have joined and serve. Nothing was changed."
  fi
  # An ensemble has at most nine voters. The remaining servers get their votes once the other members are removed.
  for id in $learners; do retry pando member promote "$id" >/dev/null || break; done
}

# A server on the volume of one that was removed does not ask to join. Its pod is not ready until it is added, and
# `helm upgrade --wait` runs "after" only then. Adding a voter again changes nothing.
add_all() {
  for id in $(seq "$first" "$last"); do
    if ! pando member add "$id" "$POD_PREFIX$id.$POD_DOMAIN:7401" --voter >/dev/null; then
      say "new servers get their votes after the change"
      return
    fi
  done
}

# Returns 0 if the ensemble will promote server $1 by itself, as it does one that has missed a restore.
becomes_voter() {
  pando -o raw member ls | awk -F '\t' -v id="$1" '$1 == id && $7 == "yes" { found = 1 } END { exit !found }'
}

# A promotion succeeds at once for a voter. It is needed for the servers that "before" could not add.
promote_all() {
  for id in $(seq "$first" "$last"); do
    until pando member promote "$id" >/dev/null; do
      if [ "$ALLOW_UNAVAILABLE" = true ] && becomes_voter "$id"; then
        say "server $id gets its vote when it has caught up"
        break
      fi
      sleep 2
    done
  done
}

case $1,${JOIN_AS:-} in
  before,learner)
    wait_for_dns
    if pod_above "$last"; then fail "replicas can be lowered only with join.takeOver=true. Nothing was changed."; fi
    # The servers have votes if this is a rollback to the time before they took over.
    if pod_above $((first - 1)) && has_leader; then check_restart; fi
    ;;
  after,learner) wait_until_joined ;;
  before,*)
    wait_for_dns
    if [ -n "${JOIN_AS:-}" ]; then take_over; fi
    if ! pod_above $((first - 1)); then
      say "there are no pods yet"
    elif has_leader; then
      check_restart
      retry for_release shrink
      add_all
    elif pod_above "$last"; then
      fail "the ensemble has no leader, so that no server can be removed. Nothing was changed."
    fi # Otherwise the change needs no leader, and may be what repairs the ensemble.
    ;;
  after,*)
    # The pods may just be starting. The job's deadline limits the wait.
    until finds_leader; do
      echo "$why"
      say "waiting for a leader; 'pando doctor' in a server's pod says what is missing, such as a bootstrap"
    done
    retry for_release shrink >/dev/null # those that "before" could not remove
    promote_all
    ;;
esac
say "$REPLICAS servers, $1 the change: done"
