# shellcheck shell=sh
# Creates $RESTORE_DIR/wanted if this pod's server is about to form a new ensemble. Any other server has data, or gets it
# from the others, and must start even if the backup is gone.
skip() {
  echo "nothing is restored, because $*"
  exit 0
}

rm -f "$RESTORE_DIR/wanted"
id=${POD_NAME##*-}
if [ -e "$PANDO_DATA_DIR" ] && [ -n "$(ls -A "$PANDO_DATA_DIR")" ]; then skip "the volume has data"; fi
plan=$(pando --endpoints "$CLIENT_SERVICE" --timeout 2s member plan-start "$id" "$PANDO_DATA_DIR" \
  --initial-count "$INITIAL_REPLICAS" --address-pattern "$POD_PREFIX{}.$POD_DOMAIN:7400" --known-host "$KNOWN_HOST")
if [ "$plan" = join ]; then skip "this server joins the others"; fi
# An ensemble without a leader has no ready pod, so the Service does not lead to it.
for other in $(seq "$INITIAL_REPLICAS"); do
  if [ "$other" != "$id" ] &&
    pando --endpoints "$POD_PREFIX$other.$POD_DOMAIN:7400" --timeout 2s member role "$other" >/dev/null 2>&1; then
    skip "server $other is a member of an ensemble"
  fi
done
touch "$RESTORE_DIR/wanted"
