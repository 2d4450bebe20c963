#!/bin/sh
# Keeps one file for each desired key in the directory $1, and reports its size in bytes.
#
#   keelson reconcile --desired /files/desired/ --actual /files/actual/ -- ./files.sh DIRECTORY
set -eu

case $RECONCILE_KEY in
  */* | . | ..) [ "$RECONCILE_EVENT" = delete ] && exit; echo "not a file name" >&2; exit 1 ;;
esac
file=$1/$RECONCILE_KEY

if [ "$RECONCILE_EVENT" = delete ]; then
  rm -f -- "$file"
else
  cat > "$file"
  printf '%s bytes' "$(wc -c < "$file")"
fi
