# Shell functions that run the steps of a test script and repeat their failures at the end.

logs=$(mktemp -d -t keelson-steps-XXXXXX)
times=()
declare -A failed_logs=() idle_pids=()

stop_idle() {
  local pid
  for pid in "${idle_pids[@]}"; do kill -- "-$pid" 2> /dev/null; done
}
trap stop_idle EXIT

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
  "$@" 2>&1 | tee "$log"
  record "$*" "$start" "${PIPESTATUS[0]}" "$log"
}

# start_idle NAME COMMAND... starts a command that gets only unused CPU time. A kernel with
# autogroups shares time among sessions first, so the session's priority is lowered too.
start_idle() {
  setsid chrt --idle 0 bash -c \
    'if [ -w /proc/self/autogroup ]; then echo 19 > /proc/self/autogroup; fi; exec "$@"' "$@" \
    > "$logs/$1" 2>&1 &
  idle_pids[$1]=$!
  echo "$1 runs in the background and writes to $logs/$1"
}

# await_idle NAME
await_idle() {
  local start=$SECONDS status=0
  printf '\n== wait for %s (%s s)\n' "$1" "$start"
  wait "${idle_pids[$1]}" || status=$?
  unset "idle_pids[$1]"
  tail -n 60 "$logs/$1"
  record "wait for $1" "$start" "$status" "$logs/$1"
}

install_kubernetes() {
  [ -x .build/kubernetes/bin/kube-apiserver ] ||
    micromamba create -y -p "$PWD/.build/kubernetes" -c conda-forge kubernetes-server=1.34 etcd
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
    grep -aE -m "$lines" '^\S+\.swift:[0-9:]+ error:' "${failed_logs[$name]}" ||
      tail -n "$lines" "${failed_logs[$name]}"
  done
  exit "$((${#failed_logs[@]} > 0))"
}
