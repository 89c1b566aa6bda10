# shellcheck shell=sh
# Tells the servers that a backup has succeeded, and how old it may get. If they refuse writes, the job must not fail:
# its further attempts would displace older backups.
if ! pando set --parents /zookeeper/backup "$MAX_AGE"; then
  echo "the backup is good, but the servers could not record it, so they will report it as missing"
elif [ -n "${PANDO_AUTH_FILE:-}" ]; then
  pando acl set /zookeeper/backup world:anyone:r || true
fi
