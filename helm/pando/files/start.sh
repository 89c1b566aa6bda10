# Starts the server of this pod, with the script's arguments as further flags. Its id is the number in the pod's name.
#
# `pando bootstrap` founds the ensemble of servers 1 to $INITIAL_REPLICAS. All others join it and become voters, and
# so does any server whose volume is empty while the ensemble exists. pandod ignores both options once it is a member.
id=${POD_NAME##*-}

# --closed-root needs this variable, even if the release has no id.
export PANDO_CLUSTER_ID="${PANDO_CLUSTER_ID:-unknown}"

# Older versions of the chart put this mark on the data of a server that was removed from the ensemble.
if [ -e "$PANDO_DATA_DIR/removed" ]; then mv "$PANDO_DATA_DIR" "$PANDO_DATA_DIR.removed"; fi
rm -rf "$PANDO_DATA_DIR.removed"

# If the ensemble was founded outside of this release, every server joins it.
if [ -n "${JOIN_AS:-}" ]; then exec pandod --id "$id" --join "$JOIN_SERVICE" --join-as "$JOIN_AS" "$@"; fi

# A server with data starts even if `pando` cannot run, for example with broken credentials.
plan=$(pando --endpoints "$CLIENT_SERVICE" --timeout 2s member plan-start "$id" "$PANDO_DATA_DIR" \
  --initial-count "$INITIAL_REPLICAS" --address-pattern "$POD_PREFIX{}.$POD_DOMAIN:7400" --known-host "$KNOWN_HOST") ||
  [ -e "$PANDO_DATA_DIR/identity" ]
if [ "$plan" = form ]; then exec pandod --id "$id" --initial-cluster "$INITIAL_CLUSTER" "$@"; fi

# A server without a peer's certificate must be added by an administrator. The resize job does that, but not at the
# installation, and not after `kubectl scale`. Only a server without data names this step, so a removed one stays out.
add_if_waiting() {
  # The braces keep Kubernetes from taking the two dollar signs for one.
  while sleep 2 && kill -0 "${$}" && ! why=$(pando --timeout 2s health 2>&1); do
    case $why in
      *"member add"*) pando --endpoints "$CLIENT_SERVICE" member add "$id" "$PANDO_ADVERTISE_PEER" --voter >/dev/null || true ;;
    esac
  done
}
if [ -z "${HAS_PEER_CERTIFICATE:-}" ]; then add_if_waiting & fi
exec pandod --id "$id" --join "$JOIN_SERVICE" --join-as voter "$@"
