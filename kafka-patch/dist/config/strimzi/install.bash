# shellcheck shell=bash
# Replaces Apache Kafka in Strimzi's image with the distribution that holds this file: bash install.bash KAFKA_HOME
# Strimzi's libraries and scripts stay. Its start script and its readiness probe get calls of node.bash.
# All checks come before the first change.
set -euo pipefail
shopt -s nullglob

fail() {
  echo "error: $1" >&2
  exit 1
}

# kafka_version HOME: prints the versions of the broker's jars in that installation.
kafka_version() {
  local jar versions=()
  for jar in "$1"/libs/kafka_2.*-*.jar; do
    jar=${jar##*/} jar=${jar#*-}
    versions+=("${jar%.jar}")
  done
  echo "${versions[*]}"
}

# require_line PURPOSE PATTERN: fails unless exactly one line of Strimzi's start script matches.
require_line() {
  local count
  count=$(grep -cE "$2" "$target/kafka_run.sh" || true)
  [ "$count" = 1 ] || fail "$target/kafka_run.sh has $count lines that $1, instead of one. This build of Rackspan does \
not support that release of Strimzi. Use one that docs/operations/strimzi.md names."
}

if [ $# -ne 1 ]; then
  echo "usage: bash install.bash KAFKA_HOME" >&2
  exit 2
fi
target=$1
own=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)

[ -f "$own/bin/kafka-racks.sh" ] || fail "$own is not a Rackspan distribution. Build the image in the unpacked archive."
for script in kafka_run.sh kafka_readiness.sh; do
  [ -f "$target/$script" ] || fail "$target/$script does not exist. Set BASE to Strimzi's Kafka image."
done
[ ! -e "$target/rackspan.json" ] || fail "the base image already contains Rackspan. Set BASE to Strimzi's own image."
wanted=$(kafka_version "$own") found=$(kafka_version "$target")
[ "$found" = "$wanted" ] || fail "the base image has Kafka ${found:-of no known version}, but this build of Rackspan is \
based on Kafka $wanted. Set BASE to Strimzi's image for Kafka $wanted."

FORMAT='^[^ #]*kafka-storage\.sh format .*STRIMZI_CLUSTER_ID.*METADATA_VERSION.*strimzi\.properties'
FORGET='^ *if \[ -f .*quorum-state'
START='^exec .*kafka-server-start\.sh.*strimzi\.properties'
require_line 'format the storage' "$FORMAT"
require_line 'look for the file quorum-state' "$FORGET"
require_line 'start Kafka' "$START"

# Some of Rackspan's libraries are newer than Kafka's, and the older version would come first on the class path.
declare -A shipped
for jar in "$own"/libs/*.jar; do
  name=${jar##*/}
  shipped[${name%%-[0-9]*}]=1
done
base=("$target"/libs/*.jar) replaced=()
for jar in "${base[@]}"; do
  name=${jar##*/}
  if [ -n "${shipped[${name%%-[0-9]*}]:-}" ]; then replaced+=("$jar"); fi
done
rm -rf "${replaced[@]}" "${target:?}/bin"
for part in bin config docker libs licenses LICENSE NOTICE rackspan.json; do
  cp -R "$own/$part" "$target"
  # The archive may have been unpacked under a strict umask. A change of Strimzi's files would copy them into our layer.
  find "$target/$part" ! -perm -o=r -exec chmod a+rX {} +
done

# shellcheck disable=SC2016 # The variables are those of the changed scripts.
{
  load='source "$KAFKA_HOME/config/strimzi/node.bash"'
  sed -i -E -e "/$FORMAT/i $load"'\nrackspan_format "$STRIMZI_CLUSTER_ID" "$METADATA_VERSION"' \
    -e "/$FORGET/s/if /if ! rackspan_is_controller \&\& /" -e "/$START/i rackspan_configure" "$target/kafka_run.sh"
  mv "$target/kafka_readiness.sh" "$target/kafka_readiness_strimzi.sh"
  printf '%s\n' '#!/usr/bin/env bash' 'set -e' '"$KAFKA_HOME/kafka_readiness_strimzi.sh"' "$load" rackspan_check_ready \
    > "$target/kafka_readiness.sh"
}
chmod 755 "$target/kafka_readiness.sh"
echo "Installed Rackspan in $target: replaced ${#replaced[@]} jars of Kafka $found, and kept" \
  "$((${#base[@]} - ${#replaced[@]})) of Strimzi."
