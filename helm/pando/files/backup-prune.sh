# shellcheck shell=sh
# Deletes the expired backups on the volume, after backup.sh has saved $name.
cd "$BACKUP_DIR" || exit
for old in $(printf '%s\n' * | expired "${name:?}"); do
  rm "$old"
  echo "deleted $old"
done
