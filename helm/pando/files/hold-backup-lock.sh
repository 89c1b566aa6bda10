# shellcheck shell=sh
# Holds the lock $PANDO_BACKUP_LOCK for as long as the folder $BACKUPS has a backup. `pando doctor` looks at that lock, because it
# may run in a pod that does not have the folder. With $PANDO_BACKUP_TO, the folder is that one of rclone, and "$@" runs `pando`.
#
# Changed credentials get a new connection. Otherwise the servers would go on reporting a client with the old certificate.
if [ -n "${PANDO_BACKUP_TO:-}" ]; then
  has_backup="[ -n \"\$(rclone lsf --files-only --include='*.snapshot' \"\${PANDO_BACKUP_TO%/}/\")\" ]"
  pause_s=15 # Clouds charge for each listing.
else
  has_backup="ls \"\$BACKUPS\"/*.snapshot >/dev/null 2>&1"
  pause_s=5
  set -- pando
fi
profile_sum="sha256sum <\"\${PANDO_PROFILE:-\${PANDO_TLS_CERT:-/dev/null}}\""
while :; do
  if eval "$has_backup"; then
    has_same_profile="[ \"\$($profile_sum)\" = '$(eval "$profile_sum")' ]"
    # The lock is shared, so that a new pod does not wait for the session of the one that it replaces.
    "$@" lock --shared --session-timeout 30s "$PANDO_BACKUP_LOCK" -- \
      sh -c "while $has_backup && $has_same_profile; do sleep $pause_s; done" || true
  fi
  sleep $((pause_s / 5))
done
