# shellcheck shell=sh
# Copies pando with its libraries and their loader to $TMPDIR/pando, so that it runs in any image that has rclone.
program=$(command -v pando)
libraries=$(ldd "$program" | grep -o '/[^ ]*')
mkdir -p "$TMPDIR/pando"
for file in "$program" $libraries; do cp -f "$file" "$TMPDIR/pando/"; done
