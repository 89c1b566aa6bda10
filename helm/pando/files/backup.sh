# Saves a backup into $BACKUP_DIR, verifies it, and names it after the current time and its ensemble's cluster id.
cluster_id() { sed -n 's/.*"cluster_id":"\([0-9a-f]*\)".*/\1/p'; }

stem=pando-$(date -u +%Y%m%dT%H%M%SZ)
pando snapshot save "$BACKUP_DIR/$stem.snapshot"
facts=$(pando snapshot inspect "$BACKUP_DIR/$stem.snapshot" -o json)
cluster=$(echo "$facts" | cluster_id)
name=$stem-${cluster:?}.snapshot
mv "$BACKUP_DIR/$stem.snapshot" "$BACKUP_DIR/$name"
echo "saved and verified $name"
