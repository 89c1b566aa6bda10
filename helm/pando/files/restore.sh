# shellcheck shell=sh
# Creates the data directory from $RESTORE_FILE if restore-plan.sh has asked for it. The directory gets its name only when
# it is complete, so a pod that is killed here starts over.
[ -e "$RESTORE_DIR/wanted" ] || exit 0
if [ ! -e "$PANDO_DATA_DIR/identity" ]; then
  unfinished=$PANDO_DATA_DIR.restoring
  rm -rf "$unfinished"
  pando snapshot restore "$RESTORE_FILE" --data-dir "$unfinished" --id "${POD_NAME##*-}" \
    ${RESTORE_ABOVE:+--above "$RESTORE_ABOVE"}
  mv -T "$unfinished" "$PANDO_DATA_DIR"
fi
sync "$PANDO_DATA_DIR/.."
rm -f "$RESTORE_DIR"/*
