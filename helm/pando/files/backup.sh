# Saves a backup named after the current time into $BACKUP_DIR, and verifies it.
name=pando-$(date -u +%Y%m%dT%H%M%SZ).snapshot
pando snapshot save "$BACKUP_DIR/$name"
pando snapshot inspect "$BACKUP_DIR/$name"
