# The work folder, the processes that run in it, and how the test waits and fails.

declare -A pids=()

open_work_folder() {
  if [ -n "${WORK:-}" ]; then mkdir "$WORK"; fi
  # "hotstuff provision" rejects archives and backups in /tmp.
  work=$(realpath "${WORK:-$(mktemp -d /var/lib/hotstuff-lifetime.XXXXXX)}")
  chmod 755 "$work"
  mkdir -m 755 "$work"/{logs,opt,books,companies}
  trap 'close_work_folder 2> /dev/null' EXIT
  trap 'exit 1' INT TERM
  write_clock 0
}

close_work_folder() {
  kill -KILL "${pids[@]}" || true
  wait
  # libfaketime leaves these behind when a process is killed.
  find /dev/shm -name '*faketime_*' -uid +$((first_user - 1)) -uid -$((first_user + 100)) -delete || true
  [ -z "${WORK:-}" ] || return 0
  ! is_planned archive || umount "$work"/*/archive || true
  rm -rf "$work"
}

step() { printf '%5d s  %s\n' "$SECONDS" "$1"; }

fail() {
  [ -z "${work:-}" ] || tail -n 6 "$work"/logs/*.log 2> /dev/null | cut -c 1-300 >&2 || true
  printf 'failed: %s\n' "$1" >&2
  exit 1
}

# eventually WHAT COMMAND...: the bound is generous, because a hostile replica and a busy machine both slow the chain down.
eventually() {
  local deadline=$((SECONDS + 180))
  until "${@:2}"; do
    ((SECONDS < deadline)) || fail "waited in vain until $1${said:+; the last command said: $said}"
    sleep 0.3
  done
}

# launch NAME COMMAND...: runs a command in the background, with its output in logs/NAME.log.
launch() {
  "${@:2}" >> "$work/logs/$1.log" 2>&1 < /dev/null &
  pids[$1]=$!
}

is_running() { [ -n "${pids[$1]:-}" ] && kill -0 "${pids[$1]}" 2> /dev/null; }
has_exited() { ! is_running "$1"; }

# stop NAME...: each process must exit with 0 at SIGTERM.
stop() {
  local name
  for name in "$@"; do
    [ -n "${pids[$name]:-}" ] || continue
    kill "${pids[$name]}" || fail "$name has exited by itself"
    eventually "$name stops" has_exited "$name"
    wait "${pids[$name]}" || fail "$name did not stop cleanly"
    unset "pids[$name]"
  done
}

# crash NAME...
crash() {
  local name
  for name in "$@"; do
    kill -KILL "${pids[$name]:-}" || true
  done
  for name in "$@"; do
    wait "${pids[$name]:-}" || true
    unset "pids[$name]"
  done
} 2> /dev/null

size_of() { stat -c %s "$1"; }

# has_since FILE SIZE PATTERN: whether a line that was appended after the file had that size matches.
has_since() { grep -qE -- "$3" < <(tail -c +$(($2 + 1)) "$1"); }
