# Shell functions that run the steps of a test script and repeat their failures at the end.

logs=$(mktemp -d -t keelson-steps-XXXXXX)
times=()
declare -A failed_logs=() background_pids=()

stop_background() {
  local pid
  for pid in "${background_pids[@]}"; do kill -- "-$pid" 2> /dev/null; done
}
trap stop_background EXIT
trap 'exit 130' INT

# record NAME START STATUS LOG
record() {
  times+=("$(printf '%5d s  exit %d  %s' "$((SECONDS - $2))" "$3" "$1")")
  if [ "$3" != 0 ]; then failed_logs[$1]=$4; fi
  return "$3"
}

# step COMMAND...
step() {
  local start=$SECONDS log=$logs/step-${#times[@]}
  printf '\n== %s (%s s)\n' "$*" "$start"
  "$@" 2>&1 | tee --ignore-interrupts "$log"
  record "$*" "$start" "${PIPESTATUS[0]}" "$log"
}

# start_background NAME COMMAND...
start_background() {
  setsid "${@:2}" > "$logs/$1" 2>&1 < /dev/null &
  background_pids[$1]=$!
  echo "Started in the background: $logs/$1"
}

# await_background NAME
await_background() {
  local start=$SECONDS status=0
  printf '\n== wait for %s (%s s)\n' "$1" "$start"
  wait "${background_pids[$1]}" || status=$?
  unset "background_pids[$1]"
  tail -n 60 "$logs/$1"
  record "wait for $1" "$start" "$status" "$logs/$1"
}

fail() {
  echo "error: $1" >&2
  exit 1
}

# Exits after a summary of under 100 lines, because a CI service may show only the end of a log.
finish() {
  local name lines
  printf '\n== finished in %s s\n' "$SECONDS"
  printf '%s\n' "${times[@]}"
  for name in "${!failed_logs[@]}"; do
    lines=$((80 / ${#failed_logs[@]}))
    echo "== failed: $name (${failed_logs[$name]})"
    # A compiler continues with other files after an error.
    grep -aE -m "$lines" '^\S.*\.swift:[0-9:]+ error:' "${failed_logs[$name]}" ||
      tail -n "$lines" "${failed_logs[$name]}"
  done
  exit "$((${#failed_logs[@]} > 0))"
}
