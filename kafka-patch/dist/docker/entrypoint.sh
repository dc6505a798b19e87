#!/usr/bin/env bash
# Starts the node of a container, or runs the command that is given. The storage is formatted when it is new.
# `rescue inspect` and `rescue rebuild` run kafka-metadata-rescue.sh with the node's settings instead.
# Settings: server.properties in /mnt/shared/config, else what KAFKA_ variables say (KAFKA_MIN_INSYNC_RACKS is min.insync.racks; __ is _,
# ___ is -), else the server.properties beside this script. Variables win. kafka.docker.KafkaDockerWrapper of Apache Kafka reads them.
# RACKSPAN_CONTROLLERS lists all controllers of a dynamic quorum as ID@HOST:PORT,...
# Environment: CLUSTER_ID; KAFKA_...; what kafka-run-class.sh reads; and the folders RACKSPAN_SETTINGS, RACKSPAN_MOUNTED, RACKSPAN_SECRETS
# and RACKSPAN_DATA in place of the image's.
set -euo pipefail

# supervise COMMAND: runs it as a child, passes signals on to it, and ends with its exit code. Bash reaps every other
# child meanwhile. The first process of a container inherits all orphans, and a JVM would keep them as zombies.
supervise() {
  local name
  # A pipe that stays empty, to sleep on without a process.
  shopt -s lastpipe
  : | exec 9<> /proc/self/fd/0
  for name in HUP INT QUIT TERM USR1 USR2; do
    # shellcheck disable=SC2064 # The name is meant to expand now.
    trap "[ -n \"\${!:-}\" ] || exit $((128 + $(kill -l $name))); kill -s $name \$! 2> /dev/null || true" $name
  done
  # A background command would ignore these two signals, and have no input.
  (trap - INT QUIT && exec "$@") <&0 9<&- &
  # Bash can drop a signal that closely follows one that interrupted `wait`, so it waits only once the child is gone.
  while kill -0 $! 2> /dev/null; do read -r -t 0.1 -u 9 || true; done
  wait $!
  exit
}

if [ $$ -eq 1 ]; then supervise "$BASH" "$0" "$@"; fi
if [ $# -gt 0 ] && [ "$1" != rescue ]; then exec "$@"; fi

here=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd -P)
home=${here%/*}
# shellcheck source=/dev/null
source "$here/properties.bash"
settings=${RACKSPAN_SETTINGS:-/tmp/kafka}
mounted=${RACKSPAN_MOUNTED:-/mnt/shared/config}
secrets=${RACKSPAN_SECRETS:-/etc/kafka/secrets}
data=${RACKSPAN_DATA:-/var/lib/kafka/data}
TRIAL=Tdz3cQn2QO2BkcVmYh0f5w # the cluster id of a node that is a cluster by itself, where none is given
umask 007                    # the group may use the data, for example after a restart under another user id
trap 'exit 143' TERM         # lets a running step, such as formatting, finish first

# refuse CODE TEXT: ends with one error.
refuse() {
  echo "error: $2" >&2
  exit "$1"
}

# secret VARIABLE: the file in the folder of secrets that it names.
secret() {
  [ -r "$secrets/${!1}" ] || refuse 2 "$1 is '${!1}', and there is no readable file $secrets/${!1}. Mount it, or correct the variable."
  echo "$secrets/${!1}"
}

# value KEY: a setting, of its variable or else of the file.
value() {
  local name=KAFKA_${1^^}
  name=${name//./_}
  if [ -n "${!name+set}" ]; then
    echo "${!name}"
  elif [ -f "$settings/base/server.properties" ]; then
    property "$settings/base/server.properties" "$1"
  fi
}

# set_root_level FILE LEVEL: changes the root logger's level in a Log4j file as KafkaDockerWrapper formats it.
# The wrapper itself would replace the whole root logger with one that has no appenders.
set_root_level() {
  if ! grep -q '^    Root:$' "$1"; then
    echo "warning: KAFKA_LOG4J_ROOT_LOGLEVEL has no effect, because $mounted/log4j2.yaml has no Root logger." >&2
  fi
  sed -i -e '/^    Root:$/,/^    [^ R]/{/^      level:/d}' -e "/^    Root:\$/a\\      level: \"$2\"" "$1"
}

# use_dynamic_quorum: derives the settings of the quorum from the list in `controllers`.
use_dynamic_quorum() {
  local entry='[0-9]+@[^,@]+:[0-9]+'
  [[ $controllers =~ ^$entry(,$entry)*$ ]] ||
    refuse 2 "RACKSPAN_CONTROLLERS is '$controllers'. List all controllers as ID@HOST:PORT, separated by commas."
  [ -z "$(value controller.quorum.voters)$(value controller.quorum.bootstrap.servers)" ] ||
    refuse 2 "RACKSPAN_CONTROLLERS replaces controller.quorum.voters and controller.quorum.bootstrap.servers. Remove those settings."
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=$(sed -E 's/[0-9]+@//g' <<< "$controllers")
  export KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS
  if [[ $roles == *controller* ]]; then
    [[ ,$controllers == *",$(value node.id)@"* ]] ||
      refuse 2 "RACKSPAN_CONTROLLERS is '$controllers', which lacks this controller's node.id '$(value node.id)'. Add it on all nodes."
    if [ -z "$(value controller.quorum.auto.join.enable)" ]; then export KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE=true; fi
    has_metadata "$metadata" || return 0
  fi
  # The data may be that of a static quorum. Kafka ignores this setting when the metadata log names the voters.
  export KAFKA_CONTROLLER_QUORUM_VOTERS=$controllers
}

# has_metadata FOLDER: tests for a segment or snapshot of the metadata log that is not empty.
has_metadata() {
  local file
  for file in "$1"/__cluster_metadata-0/*.{log,checkpoint}; do
    if [ -s "$file" ]; then return 0; fi
  done
  return 1
}

# run_class CLASS ARGUMENTS: runs it in a small JVM, without the ports of the node.
run_class() {
  env -u JMX_PORT -u KAFKA_LOG4J_ROOT_LOGLEVEL -u KAFKA_TOOLS_LOG4J_LOGLEVEL KAFKA_JMX_OPTS='' KAFKA_HEAP_OPTS=-Xmx256M KAFKA_LOG4J_OPTS='' \
    KAFKA_JVM_PERFORMANCE_OPTS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1' "$home/bin/kafka-run-class.sh" "$@"
}

# set_up: writes the settings, and formats the storage if CLUSTER_ID is set.
set_up() {
  KAFKA_OPTS='' run_class kafka.docker.KafkaDockerWrapper setup \
    --default-configs-dir "$home/config" --mounted-configs-dir "$settings/base" --final-configs-dir "$settings" 2>&1
}

# Without the settings that these variables hold for other images, the node could start as an open cluster of its own.
bitnami='^KAFKA_(CFG_.+|KRAFT_CLUSTER_ID|CLIENT_(USERS|PASSWORDS)|(INTER_BROKER|CONTROLLER)_(USER|PASSWORD)|TLS_(TYPE|CLIENT_AUTH))$'
if found=$(compgen -e | grep -E "$bitnami"); then
  refuse 2 "these variables are for Bitnami's image: ${found//$'\n'/ }. Rename KAFKA_CFG_NAME to KAFKA_NAME and \
KAFKA_KRAFT_CLUSTER_ID to CLUSTER_ID, replace the others with Kafka's own settings, and set KAFKA_LOG_DIRS to the folder \
with your data, such as /bitnami/kafka/data."
fi
[ -z "${KAFKA_ZOOKEEPER_CONNECT:-}" ] ||
  refuse 2 "KAFKA_ZOOKEEPER_CONNECT is set, but Kafka 4 cannot use ZooKeeper. Migrate the cluster to KRaft with Kafka 3.9 first."

LEVELS='(OFF|FATAL|ERROR|WARN|INFO|DEBUG|TRACE|ALL)'
for name in KAFKA_LOG4J_ROOT_LOGLEVEL KAFKA_TOOLS_LOG4J_LOGLEVEL; do
  level=${!name:-INFO}
  [[ ${level^^} =~ ^$LEVELS$ ]] || refuse 2 "$name is '$level', which is not a log level. Use one of $LEVELS."
done
loggers=${KAFKA_LOG4J_LOGGERS:-}
pair=" *[^=, ]+ *= *$LEVELS *"
[[ ${loggers^^} =~ ^($pair(,$pair)*,?)?$ ]] ||
  refuse 2 "KAFKA_LOG4J_LOGGERS is '$loggers'. Use LOGGER=LEVEL pairs, such as kafka=WARN,kafka.log=DEBUG."
if [ -n "${KAFKA_LOG4J_ROOT_LOGLEVEL:-}$loggers" ] && [[ ${KAFKA_LOG4J_OPTS:-$settings/log4j2.yaml} != *"$settings/log4j2.yaml"* ]]; then
  echo "warning: KAFKA_LOG4J_ROOT_LOGLEVEL and KAFKA_LOG4J_LOGGERS have no effect, because KAFKA_LOG4J_OPTS replaces" \
    "the log configuration. Mount your file as $mounted/log4j2.yaml instead." >&2
fi

if [ -n "${KAFKA_JMX_PORT:-}" ]; then export JMX_PORT=$KAFKA_JMX_PORT; fi
unset KAFKA_JMX_PORT # or it would become the setting jmx.port
jmx_host=${KAFKA_JMX_HOSTNAME:-}
if [ -z "$jmx_host" ] && [ -n "${JMX_PORT:-}" ] && [[ "${KAFKA_JMX_OPTS:-} ${KAFKA_OPTS:-}" != *-Djava.rmi.server.hostname=* ]]; then
  read -r jmx_host _ <<< "$(hostname -i 2> /dev/null)" # the container's first address, as in the official image
fi
if [ -n "$jmx_host" ]; then export KAFKA_OPTS="-Djava.rmi.server.hostname=$jmx_host ${KAFKA_OPTS:-}"; fi

# As in the official image: files by name, passwords by the name of a file.
for store in KEYSTORE TRUSTSTORE; do
  name=KAFKA_SSL_${store}_FILENAME
  if [ -n "${!name:-}" ]; then
    file=$(secret "$name")
    export "KAFKA_SSL_${store}_LOCATION=$file"
  fi
  unset "$name"
done
for password in KEYSTORE KEY TRUSTSTORE; do
  name=KAFKA_SSL_${password}_CREDENTIALS
  if [ -n "${!name:-}" ]; then
    file=$(secret "$name")
    export "KAFKA_SSL_${password}_PASSWORD=$(cat "$file")"
  fi
  unset "$name"
done

rm -rf "$settings/base"
(
  umask 077 # settings may hold passwords
  mkdir -p "$settings/base"
  : > "$settings/server.properties"
  for file in server.properties log4j2.yaml tools-log4j2.yaml; do
    if [ -f "$mounted/$file" ]; then cat "$mounted/$file" > "$settings/base/$file"; fi
  done
  if [ ! -f "$settings/base/server.properties" ] && [ -z "${KAFKA_PROCESS_ROLES:-}" ]; then
    { cat "$here/server.properties"; echo "log.dirs=$data"; } > "$settings/base/server.properties"
  fi
)
roles=$(value process.roles | tr -d ' ')
if [ "$roles" != controller ] && [ -n "${KAFKA_ADVERTISED_LISTENERS:-}" ] && [ -z "$(value listeners)" ]; then
  KAFKA_LISTENERS=$(sed 's|://[^,]*:|://0.0.0.0:|g' <<< "$KAFKA_ADVERTISED_LISTENERS")
  export KAFKA_LISTENERS
fi
# Kafka's own default is in /tmp, which goes with the container.
if [ -z "$(value log.dirs)$(value log.dir)" ]; then export KAFKA_LOG_DIRS=$data; fi

folders=$(value log.dirs)
IFS=, read -r -a folders <<< "${folders:-$(value log.dir)},$(value metadata.log.dir)"
metadata=$(value metadata.log.dir)
metadata=${metadata:-${folders[0]// /}}
known=''
writable=()
for folder in "${folders[@]}"; do
  folder=${folder// /}
  if [ -z "$folder" ]; then continue; fi
  if ! mkdir -p "$folder" 2> /dev/null || [ ! -w "$folder" ]; then
    denied="cannot write to $folder as user $(id -u), groups $(id -G)."
    # Kafka starts a formatted node without a failed disk, unless that disk holds the metadata log.
    if [ "$folder" != "$metadata" ] && [ -f "$metadata/meta.properties" ]; then
      echo "warning: $denied Check its disk and its owner. Its replicas stay offline." >&2
      continue
    fi
    refuse 1 "$denied Give the folder or volume to that user (chown; in Kubernetes fsGroup)."
  fi
  writable+=("$folder")
  if [ -f "$folder/meta.properties" ]; then known=$(sed -n 's/^cluster\.id=//p' "$folder/meta.properties" | tr -d '\\'); fi
done

controllers=${RACKSPAN_CONTROLLERS:-}
controllers=${controllers// /}
if [ -z "$controllers$(value controller.quorum.voters)$(value controller.quorum.bootstrap.servers)${KAFKA_PROCESS_ROLES:-}" ] &&
  [ ! -f "$mounted/server.properties" ]; then
  controllers=$(value node.id)@localhost:9093
fi
if [ -n "$controllers" ]; then use_dynamic_quorum; fi

if [ $# -gt 0 ]; then
  [[ ${2:-} =~ ^(inspect|rebuild)$ ]] || refuse 2 "rescue needs the verb inspect or rebuild. See docs/operations/controllers.md."
  output=$(unset CLUSTER_ID && set_up) || [[ $output == *"CLUSTER_ID environment variable"* ]] ||
    refuse 1 "cannot write the settings of this node: $output"
  options=(--config "$settings/server.properties")
  if [ "$2" = rebuild ] && [ -n "${CLUSTER_ID:-}" ]; then options+=("--cluster-id=$CLUSTER_ID"); fi
  exec env -u JMX_PORT -u EXTRA_ARGS "$home/bin/kafka-metadata-rescue.sh" "$2" "${options[@]}" "${@:3}"
fi

case ",$roles," in *,broker,*) alone=yes ;; *) alone='' ;; esac
case ",$roles," in *,controller,*) ;; *) alone='' ;; esac
voters=${controllers:-$(value controller.quorum.voters)}
case $voters in *,* | '') alone='' ;; esac
if [ -z "${CLUSTER_ID:-}" ]; then
  CLUSTER_ID=${known:-${alone:+$TRIAL}}
  [ -n "$CLUSTER_ID" ] || refuse 2 "CLUSTER_ID is not set, and this node is one of several (process.roles=$roles, controllers $voters): \
nodes of one cluster need the same id. Print one with kafka-storage.sh random-uuid and set it for all of them."
elif [ -n "$known" ] && [ "$known" != "$CLUSTER_ID" ]; then
  refuse 1 "CLUSTER_ID is $CLUSTER_ID, but the data of this node belongs to cluster $known. Set that id, or start with an empty volume."
fi
export CLUSTER_ID

if ! output=$(set_up); then
  case $known:$output in
    [!:]*"already formatted"* | [!:]*--no-initial-controllers*) output='' ;;
    :*--no-initial-controllers*) # Kafka's wrapper formats only static voters.
      output=''
      [ -n "$controllers" ] || echo "warning: without RACKSPAN_CONTROLLERS, this controller can only join an existing quorum." >&2
      # It keeps KAFKA_OPTS, which may name credentials. It runs in the background, so that SIGTERM ends a wait for other controllers.
      run_class io.rackspan.quorum.FormatController "$settings/server.properties" "$CLUSTER_ID" "$controllers" &
      wait $! || refuse 1 "cannot format this controller. Correct the error above."
      ;;
    *) refuse 1 "cannot prepare this node: $output" ;;
  esac
fi
if [ -n "$output" ]; then echo "$output"; fi
# Kafka's formatter does not flush bootstrap.checkpoint, and a node cannot start once a power cut has emptied it.
for folder in "${writable[@]}"; do
  if [ -f "$folder/bootstrap.checkpoint" ]; then sync "$folder/bootstrap.checkpoint" "$folder"; fi
done
if [ -n "${KAFKA_LOG4J_ROOT_LOGLEVEL:-}" ]; then set_root_level "$settings/log4j2.yaml" "$KAFKA_LOG4J_ROOT_LOGLEVEL"; fi
export KAFKA_LOG4J_OPTS=${KAFKA_LOG4J_OPTS:--Dlog4j2.configurationFile=$settings/log4j2.yaml}
export RACKSPAN_READINESS_FILE=${RACKSPAN_READINESS_FILE:-$settings/readiness} # for readiness.sh
exec "$home/bin/kafka-server-start.sh" "$settings/server.properties"
