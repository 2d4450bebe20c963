# Shell functions for the scripts that trial.py runs in a guest.

step() { echo "$(cut -d. -f1 /proc/uptime) s: $*"; }
await() {
  deadline=$(($(date +%s) + 240))
  until eval "$1" > /dev/null 2>&1; do
    [ "$(date +%s)" -lt "$deadline" ] || { echo "timed out waiting for: $1"; exit 1; }
    sleep 1
  done
}
# `set -e` ignores a command that is negated with `!`.
fails() { if "$@"; then echo "expected to fail: $*"; exit 1; fi; }
pid_of() { cut -d' ' -f1 "/var/lib/keelson/run/$1"; }
trap '[ $? = 0 ] || journalctl --no-pager --lines 60' EXIT
