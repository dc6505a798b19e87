#!/usr/bin/env bash
# Checks that the node has recovered from its start, so that the next one may be restarted. It prints the reason if not.
# The node writes its state to RACKSPAN_READINESS_FILE, which the entry point sets. See docs/operations/image.md.
set -euo pipefail
settings=${RACKSPAN_SETTINGS:-/tmp/kafka}
file=${RACKSPAN_READINESS_FILE:-$settings/readiness}

fail() {
  echo "$1" >&2
  exit 1
}

# is_running PID START BOOT: tests for that very process. A restarted container keeps the file and reuses the id.
is_running() {
  local stat fields
  [[ $1 =~ ^[0-9]+$ ]] && { read -r stat < "/proc/$1/stat"; } 2> /dev/null || return 1
  read -r -a fields <<< "${stat##*) }" # starts with the state; the 20th field is the start time
  [ "${fields[0]}" != Z ] && [ "${fields[19]} $(< /proc/sys/kernel/random/boot_id)" = "$2 $3" ]
}

[ $# -eq 0 ] || {
  echo "usage: readiness.sh (without arguments; RACKSPAN_READINESS_FILE names the node's file)" >&2
  exit 2
}
[ -e "$file" ] || fail "not ready: the node has not written $file yet"
{ { read -r pid started boot && read -r state; } < "$file"; } 2> /dev/null ||
  fail "not ready: cannot read a state from $file as user $UID"
is_running "$pid" "$started" "$boot" || fail "not ready: the process that wrote $file has ended"
[ "$state" = ready ] || fail "$state"

# The file stays as it is when the process hangs. Only a node of the entry point has settings for the health check.
if [ -e "$settings/server.properties" ]; then exec "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/healthcheck.sh"; fi
