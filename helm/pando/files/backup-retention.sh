# shellcheck shell=sh
# Reads names of files, and prints those of the backups that are no longer needed. It keeps $1, the newest $KEEP, and the
# newest of each of the last $KEEP_DAILY days, $KEEP_WEEKLY weeks and $KEEP_MONTHLY months that have a backup.
# It ignores names that the job does not give, such as those of backups that somebody has saved by hand, and those
# with another cluster id than $1. Names without one count, so the caller must pass only those of this ensemble.
expired() {
  grep -Ex "pando-[0-9]{8}T[0-9]{6}Z(\.snapshot|-${1##*-})" | sort -r | while read -r backup; do
    day=$(echo "$backup" | sed -E 's/pando-(....)(..)(..).*/\1-\2-\3/')
    date -u -d "$day" "+$backup %F %G-W%V %Y-%m" || true
  done | awk -v saved="$1" -v counts="$KEEP $KEEP_DAILY $KEEP_WEEKLY $KEEP_MONTHLY" '
    BEGIN { split(counts, left) }
    {
      keep = $1 == saved
      for (period = 1; period <= NF; period++) if (!seen[$period]++ && left[period]-- > 0) keep = 1
      if (!keep) print $1
    }'
}
