# shellcheck shell=sh
# Deletes the expired backups on the volume, after backup.sh has saved $name.
cd "$BACKUP_DIR" || exit
# Earlier releases put no cluster id into the name, so it is read from the file. A damaged file expires like the others.
candidates() {
  printf '%s\n' pando-*Z-*.snapshot
  for file in pando-*Z.snapshot; do
    case $(pando snapshot inspect "$file" -o json 2>/dev/null | cluster_id) in
      "" | "${cluster:?}") echo "$file" ;;
    esac
  done
}
for old in $(candidates | expired "${name:?}"); do
  rm "$old"
  echo "deleted $old"
done
