# shellcheck shell=bash
# Functions that Strimzi's start script and readiness probe call in Rackspan's image. They expect `set -e`.
# Environment: KAFKA_HOME; RACKSPAN_DYNAMIC_QUORUM (true or false); and the folder RACKSPAN_SETTINGS in place of /tmp.
#
# The operator always configures static voters, which Kafka ignores once the metadata log names the voters. The settings
# therefore change only while a controller joins. The operator notices that, and restarts the pod when it is ready.

# shellcheck source=/dev/null
source "$KAFKA_HOME/docker/properties.bash"
rackspan_settings=${RACKSPAN_SETTINGS:-/tmp}/strimzi.properties
rackspan_metadata=$(property "$rackspan_settings" metadata.log.dir)
rackspan_joining=$rackspan_metadata/.rackspan_joining # exists until a controller with a new disk is a voter
export RACKSPAN_READINESS_FILE=${RACKSPAN_SETTINGS:-/tmp}/rackspan-readiness

# Strimzi deletes quorum-state at every start. A controller keeps it, or it could vote twice in one epoch.
rackspan_is_controller() { [[ $(property "$rackspan_settings" process.roles) == *controller* ]]; }

rackspan_is_dynamic_controller() {
  case ${RACKSPAN_DYNAMIC_QUORUM:-false} in
    true) rackspan_is_controller ;;
    false) return 1 ;;
    *)
      echo "error: RACKSPAN_DYNAMIC_QUORUM is '$RACKSPAN_DYNAMIC_QUORUM'. Set it to true or false." >&2
      exit 2
      ;;
  esac
}

# Prints the settings with the static voters as bootstrap servers. Controllers with empty disks then elect no leader.
rackspan_observer_settings() {
  sed -E '/^controller\.quorum\.voters=/{s/voters=/bootstrap.servers=/; s/[0-9]+@//g}' "$rackspan_settings"
}

# rackspan_format CLUSTER_ID METADATA_VERSION: formats a controller's new disk to create or to join a dynamic quorum.
rackspan_format() {
  if ! rackspan_is_dynamic_controller || [ -f "$rackspan_metadata/meta.properties" ]; then return 0; fi
  rackspan_observer_settings > "$rackspan_settings.format"
  # The first process of a container ignores SIGTERM without a trap, and this can wait for other controllers.
  trap 'exit 143' TERM
  "$KAFKA_HOME/bin/kafka-run-class.sh" io.rackspan.quorum.FormatController "$rackspan_settings.format" "$1" \
    "$(property "$rackspan_settings" controller.quorum.voters)" "--release-version=$2" --ignore-formatted &
  wait $!
  rm "$rackspan_settings.format"
}

# Makes a controller without metadata start as an observer, and ask for a vote until it has one.
rackspan_configure() {
  # Strimzi traces its last commands, which would copy the settings and their passwords into the log.
  local -
  set +x
  # Kafka's formatter does not flush this file, and a node cannot start once a power cut has emptied it.
  if [ -f "$rackspan_metadata/bootstrap.checkpoint" ]; then
    sync "$rackspan_metadata/bootstrap.checkpoint" "$rackspan_metadata"
  fi
  rackspan_is_dynamic_controller || return 0
  if [ -z "$(find "$rackspan_metadata/__cluster_metadata-0" -size +0 \( -name '*.log' -o -name '*.checkpoint' \) \
    2> /dev/null)" ]; then
    echo "This controller has no metadata, so it starts as an observer and joins the quorum."
    touch "$rackspan_joining"
    sync "$rackspan_metadata"
    rackspan_observer_settings > "$rackspan_settings.new"
    mv "$rackspan_settings.new" "$rackspan_settings"
  fi
  if [ -f "$rackspan_joining" ]; then
    printf '\ncontroller.quorum.auto.join.enable=true\n' >> "$rackspan_settings"
  fi
}

# Fails until a broker is back in its ISRs, and a controller is a voter.
rackspan_check_ready() {
  "$KAFKA_HOME/docker/readiness.sh"
  rm -f "$rackspan_joining"
}
