{{- /* Rejects combinations of values that the schema cannot see. */}}
{{- define "rackspan.checkValues" -}}
{{- if not (dig "enabled" true .Values.AsMap) }}
  {{- fail (printf "enabled is false, which only the chart that depends on this one can act on. Add `condition: %s.enabled` to its dependency." .Chart.Name) }}
{{- end }}
{{- include "rackspan.checkZones" .Values }}
{{- include "rackspan.checkMinimums" .Values }}
{{- include "rackspan.checkSettings" . }}
{{- include "rackspan.checkAutopilot" .Values }}
{{- if (.Values.external).enabled }}{{ include "rackspan.checkExternal" . }}{{ end }}
{{- range $name := list "brokers" "controllers" }}
  {{- $own := get $.Values $name }}
  {{- $limit := ($own.resources.limits).memory | default 0 }}
  {{- $bytes := include "rackspan.bytes" $limit | float64 }}
  {{- if and $bytes (ge (include "rackspan.bytes" (print (upper $own.heap) "i") | float64) $bytes) }}
    {{- fail (printf "%s.heap is %s, which does not fit the memory limit of %v. Raise %s.resources.limits.memory." $name $own.heap $limit $name) }}
  {{- end }}
  {{- if eq (include "rackspan.bytes" $own.storage.size) "0" }}
    {{- fail (printf "%s.storage.size is 0. Set the size of each volume, such as 100Gi." $name) }}
  {{- end }}
  {{- include "rackspan.checkAdditions" (dict "root" $ "own" $own) }}
{{- end }}
{{- if gt (.Values.controllers.storage.volumes | default 1 | int) 1 }}
  {{- fail "controllers.storage.volumes is above 1, but a controller has only one log. Remove that value." }}
{{- end }}
{{- with .Values.serviceAccount }}
  {{- if and .annotations (not .create) }}
    {{- fail "serviceAccount.annotations apply only to an account that the chart creates. Set serviceAccount.create." }}
  {{- end }}
  {{- if eq (.name | default "") "kafka-roller" }}
    {{- fail "serviceAccount.name is kafka-roller, which may delete pods. Choose another name for the nodes." }}
  {{- end }}
{{- end }}
{{- if and .Values.sasl.secretName (not .Values.tls.secretName) }}
  {{- fail "sasl.secretName is set without TLS, which would send passwords in the clear. Set tls.secretName." }}
{{- end }}
{{- if and .Values.tls.clientAuth (not .Values.tls.secretName) }}
  {{- fail "tls.clientAuth needs TLS. Set tls.secretName." }}
{{- end }}
{{- if and (not .Values.sasl.secretName) (or .Values.autopilot.saslSecretName (ne (join "," .Values.sasl.superUsers) "admin")) }}
  {{- fail "sasl.superUsers and autopilot.saslSecretName need SASL. Set sasl.secretName." }}
{{- end }}
{{- if and .Values.monitoring.podMonitor.enabled (not .Values.monitoring.enabled) }}
  {{- fail "monitoring.podMonitor has nothing to scrape. Set monitoring.enabled." }}
{{- end }}
{{- end }}

{{- /* A node's labels, variables and volumes must not replace those of the chart. Takes `root` and `own` values. */}}
{{- define "rackspan.checkAdditions" -}}
{{- $variables := print (include "rackspan.settings" .root) (include "rackspan.listenerSettings" .root) (include "rackspan.ownSettings" .root) | fromYaml | keys }}
{{- $variables = concat $variables (splitList " " "CLUSTER_ID POD_NAME POD_NAMESPACE KAFKA_NODE_ID KAFKA_PROCESS_ROLES KAFKA_BROKER_RACK KAFKA_LISTENERS KAFKA_ADVERTISED_LISTENERS KAFKA_HEAP_OPTS") }}
{{- if (.root.Values.external).enabled }}{{ $variables = append $variables "HOST_IP" }}{{ end }}
{{- $volumes := print (include "rackspan.claims" .own) " temporary logs logging client tls sasl" | splitList " " }}
{{- range list .root.Values .own }}
  {{- range $name, $_ := .podLabels }}
    {{- if has $name (list "app.kubernetes.io/name" "app.kubernetes.io/component" "zone" "rackspan.io/defaults") }}
      {{- fail (printf "podLabels has %s, by which the chart selects pods. Remove it." $name) }}
    {{- end }}
  {{- end }}
  {{- range .extraEnv }}
    {{- if has .name $variables }}
      {{- fail (printf "extraEnv has %s, which is already set. Remove it, and use the chart's own value for it if there is one." .name) }}
    {{- end }}
    {{- $variables = append $variables .name }}
  {{- end }}
  {{- range .extraVolumes }}
    {{- if has .name $volumes }}
      {{- fail (printf "extraVolumes has %s, which is the name of another volume. Choose another name." .name) }}
    {{- end }}
    {{- $volumes = append $volumes .name }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "rackspan.checkZones" -}}
{{- range $index, $zone := .zones }}
  {{- if eq .name "controller" }}
    {{- fail "A zone has the name 'controller', which the controllers' StatefulSet uses. Choose another name." }}
  {{- end }}
  {{- range slice $.zones 0 $index }}
    {{- if or (eq .name $zone.name) (eq .zone $zone.zone) }}
      {{- fail (printf "The zones %s (%s) and %s (%s) have the same name or zone. List each zone once." .name .zone $zone.name $zone.zone) }}
    {{- end }}
    {{- if and (lt (int .firstId) (add $zone.firstId $zone.brokers)) (lt (int $zone.firstId) (add .firstId .brokers)) }}
      {{- fail (printf "The node ids of the zones %s and %s overlap. Leave room for all brokers between their values of firstId." .name $zone.name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $places := len (.controllers.zones | default .zones) }}
{{- if lt $places (int .controllers.replicas) }}
  {{- fail (printf "Each of the %d controllers needs a zone of its own, but the values name %d. List enough zones in controllers.zones, as two-sites.yaml does." (int .controllers.replicas) $places) }}
{{- end }}
{{- end }}

{{- /* The minimums must hold while any one broker restarts. Kafka spreads the replicas evenly over the racks. */}}
{{- define "rackspan.checkMinimums" -}}
{{- $racks := int .minInsyncRacks }}
{{- $replicas := int .replicationFactor }}
{{- $brokers := 0 }}
{{- $fewest := 1000 }}
{{- range .zones }}
  {{- $brokers = add $brokers .brokers }}
  {{- $fewest = min $fewest .brokers }}
{{- end }}
{{- if gt $racks (len .zones) }}
  {{- fail (printf "minInsyncRacks is %d, but there are %d zones, so every write would be rejected. Add zones, or lower it." $racks (len .zones)) }}
{{- end }}
{{- if gt $replicas $brokers }}
  {{- fail (printf "replicationFactor is %d, but there are %d brokers. Add brokers, or lower it." $replicas $brokers) }}
{{- end }}
{{- if le $replicas (max $racks .minInsyncReplicas) }}
  {{- fail (printf "replicationFactor is %d, so every restart would stop writes. Raise it above minInsyncRacks and minInsyncReplicas." $replicas) }}
{{- end }}
{{- if and (eq $racks (len .zones)) (or (lt $fewest 2) (lt $replicas (mul 2 $racks))) }}
  {{- fail (printf "minInsyncRacks requires all %d zones, so every restart would stop writes. Give each zone at least 2 brokers, and set replicationFactor to at least %d." $racks (mul 2 $racks)) }}
{{- end }}
{{- end }}

{{- define "rackspan.checkSettings" -}}
{{- $taken := print (include "rackspan.settings" .) (include "rackspan.listenerSettings" .) | fromYaml }}
{{- range $name, $value := .Values.settings }}
  {{- $ofPods := "^(node.id|broker.(id|rack)|process.roles|(advertised.)?listeners|(metadata.)?log.dir|controller.quorum.(voters|bootstrap.servers)|(.*[.])?opts)$" }}
  {{- if or (hasKey $taken (include "rackspan.variable" $name)) (regexMatch $ofPods $name) }}
    {{- fail (printf "settings has %s, which the chart sets. Remove it, and use the chart's own value for it if there is one." $name) }}
  {{- end }}
  {{- if regexMatch "(password|secret|secret[.]key|jaas[.]config|keystore[.]key)$" $name }}
    {{- fail (printf "settings has %s, which a ConfigMap would expose. Put it as %s into the Secret that settingsSecretName names." $name (include "rackspan.variable" $name)) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "rackspan.checkAutopilot" -}}
{{- $rules := concat (.autopilot.policy.degrade | default list) (.autopilot.policy.leaders | default list) }}
{{- if and .autopilot.enabled (not $rules) }}
  {{- fail "autopilot.enabled is set, but autopilot.policy has no rule. See config/autopilot/policy.yaml." }}
{{- end }}
{{- if and .autopilot.enabled (lt (len .zones) 2) }}
  {{- fail "The autopilot runs in two zones, but there is one. Add a zone, or unset autopilot.enabled." }}
{{- end }}
{{- $zones := list }}
{{- range .zones }}{{ $zones = append $zones .zone }}{{ end }}
{{- range $rules }}
  {{- range .racks | default (compact (list .site)) }}
    {{- if not (has . $zones) }}
      {{- fail (printf "autopilot.policy names the rack '%s', but the racks are %s. Use one of those." . (join ", " $zones)) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Rejects changes that the running cluster cannot follow, before any object changes. `helm template` sees no cluster. */}}
{{- define "rackspan.checkChanges" -}}
{{- with (lookup "v1" "ConfigMap" .Release.Namespace "kafka-node").data }}
  {{- if ne (toString .KAFKA_LISTENER_SECURITY_PROTOCOL_MAP) (include "rackspan.protocolMap" $) }}
    {{- fail (printf "The cluster runs with %s, and restarted nodes could not reach it with %s. Keep the values of tls and sasl, or stop the cluster and install it again on its volumes." .KAFKA_LISTENER_SECURITY_PROTOCOL_MAP (include "rackspan.protocol" $)) }}
  {{- end }}
  {{- if ne (toString .RACKSPAN_CONTROLLERS) (include "rackspan.controllers" $) }}
    {{- fail (printf "The cluster has the controllers '%v', which the chart cannot change. Keep controllers.replicas." .RACKSPAN_CONTROLLERS) }}
  {{- end }}
{{- end }}
{{- include "rackspan.checkReplicationChange" . }}
{{- include "rackspan.checkDefaults" . }}
{{- if (.Values.external).enabled }}{{ include "rackspan.checkPortChange" . }}{{ end }}
{{- $zones := dict }}
{{- range .Values.zones }}{{ $_ := set $zones (print "kafka-" .name) . }}{{ end }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $labels := .spec.selector.matchLabels | default dict }}
  {{- $component := get $labels "app.kubernetes.io/component" }}
  {{- if and (eq (get $labels "app.kubernetes.io/name") "kafka") (has $component (list "broker" "controller")) }}
    {{- $name := .metadata.name }}
    {{- $claim := (first .spec.volumeClaimTemplates).spec }}
    {{- $own := get $.Values (print $component "s") }}
    {{- $class := include "rackspan.storageClass" (dict "root" $ "own" $own "name" $name) | trimAll "\"" }}
    {{- $present := list (len .spec.volumeClaimTemplates) (include "rackspan.bytes" $claim.resources.requests.storage) ($claim.storageClassName | default "") }}
    {{- $wanted := list ($own.storage.volumes | default 1 | int) (include "rackspan.bytes" $own.storage.size) $class }}
    {{- if not (deepEqual $present $wanted) }}
      {{- fail (printf "%s has volumes of %s and the class '%s', %d for each pod, which Kubernetes cannot change in a StatefulSet. Set %ss.storage to those values." $name $claim.resources.requests.storage (last $present) (first $present) $component) }}
    {{- end }}
    {{- if eq $component "broker" }}
      {{- $zone := get $zones $name | default dict }}
      {{- $first := dig "ordinals" "start" 0 .spec | int }}
      {{- if and $zone (or (ne $zone.zone (get $labels "zone")) (ne (int $zone.firstId) $first)) }}
        {{- fail (printf "%s has the zone %s and the firstId %d, which cannot change. Put those values into zones." $name (get $labels "zone") $first) }}
      {{- end }}
      {{- if and (lt (int $zone.brokers) (int .spec.replicas)) (not $.Values.allowBrokerRemoval) }}
        {{- fail (printf "%s has %d brokers, and these values leave %d. Correct zones, or move the replicas away with kafka-racks.sh rebalance and set allowBrokerRemoval." $name (int .spec.replicas) (int $zone.brokers)) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
