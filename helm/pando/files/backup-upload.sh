# shellcheck shell=sh
# Copies the one backup in $BACKUP_DIR to $BACKUP_URL, reads it back, and only then deletes the expired backups there.
name=$(basename "$BACKUP_DIR"/*.snapshot)
folder=:s3:${BACKUP_URL#s3://}
rclone copyto "$BACKUP_DIR/$name" "$folder/$name"
if ! rclone cat "$folder/$name" | cmp - "$BACKUP_DIR/$name"; then
  echo "$BACKUP_URL/$name could not be read back as it was written, and is deleted"
  rclone deletefile "$folder/$name"
  exit 1
fi
echo "stored and verified $BACKUP_URL/$name"

names=$(rclone lsf --files-only --include "*-${name##*-}" "$folder")
for old in $(printf '%s\n' "$names" | expired "$name"); do
  rclone deletefile "$folder/$old"
  echo "deleted $old"
done
