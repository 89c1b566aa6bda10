# shellcheck shell=sh
# Restores $RESTORE_FILE as soon as all servers of $PANDO_ENDPOINTS run, unless one of them has data.
pando snapshot inspect "$RESTORE_FILE"
for server in $(echo "$PANDO_ENDPOINTS" | tr , ' '); do
  until [ -n "$(pando --endpoints "$server" status -o json)" ]; do sleep 1; done
done
pando restore "$RESTORE_FILE" --if-empty --above "$RESTORE_ABOVE"
