{{- /*
The brokers' listeners. Their variables are in the pod template and not in the ConfigMap, which an outdated pod reads
again when its container restarts.
*/}}

{{- /* The variables that listeners other than the first need. */}}
{{- define "rackspan.listenerSettings" -}}
{{- $names := list }}
{{- if (.Values.replicationListener).enabled }}
{{- $names = append $names "REPLICATION" }}
{{- if dig "used" true .Values.replicationListener }}
KAFKA_INTER_BROKER_LISTENER_NAME: REPLICATION
{{- end }}
{{- end }}
{{- if (.Values.external).enabled }}
{{- $names = append $names "EXTERNAL" }}
{{- if and .Values.sasl.secretName (not (hasKey .Values.settings "listener.name.external.sasl.enabled.mechanisms")) }}
KAFKA_LISTENER_NAME_EXTERNAL_SASL_ENABLED_MECHANISMS: PLAIN,SCRAM-SHA-512
{{- end }}
{{- end }}
{{- if $names }}
KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: {{ include "rackspan.protocolMap" . }}{{ range $names }},{{ . }}:{{ include "rackspan.protocol" $ }}{{ end }}
{{- end }}
{{- if .Values.tls.secretName }}
{{- range $names }}
KAFKA_LISTENER_NAME_{{ . }}_SSL_CLIENT_AUTH: {{ ternary "required" "none" $.Values.tls.clientAuth }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Takes `root` and the `zone`. */}}
{{- define "rackspan.listenerVariables" -}}
{{- $host := "$(POD_NAME).kafka-brokers.$(POD_NAMESPACE).svc" }}
{{- $bound := printf "%s://:9092" (include "rackspan.listener" .root) }}
{{- $advertised := printf "%s://%s:9092" (include "rackspan.listener" .root) $host }}
{{- if (.root.Values.replicationListener).enabled }}
  {{- $bound = print $bound ",REPLICATION://:9091" }}
  {{- $advertised = printf "%s,REPLICATION://%s:9091" $advertised $host }}
{{- end }}
{{- if (.root.Values.external).enabled }}
  {{- $bound = print $bound ",EXTERNAL://:9094" }}
  {{- $advertised = print $advertised ",EXTERNAL://" (include "rackspan.externalAddress" .) }}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
{{- end }}
            - {name: KAFKA_LISTENERS, value: {{ quote $bound }}}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: {{ quote $advertised }}}
{{- range $name, $value := include "rackspan.listenerSettings" .root | fromYaml }}
            - {name: {{ $name }}, value: {{ quote $value }}}
{{- end }}
{{- end }}

{{- define "rackspan.brokerPorts" -}}
{name: kafka, containerPort: 9092}
{{- if (.Values.replicationListener).enabled }}, {name: replication, containerPort: 9091}{{ end }}
{{- if (.Values.external).enabled }}, {name: external, containerPort: 9094}{{ end }}
{{- if .Values.monitoring.enabled }}, {name: metrics, containerPort: 7071}{{ end }}
{{- end }}

{{- /* A broker can replicate only from brokers that have its inter-broker listener, also during a rolling restart. */}}
{{- define "rackspan.checkReplicationChange" -}}
{{- $isOpen := (.Values.replicationListener).enabled }}
{{- $isUsed := contains "KAFKA_INTER_BROKER_LISTENER_NAME" (include "rackspan.listenerSettings" .) }}
{{- $wasOpen := contains "REPLICATION://" (lookup "apps/v1" "StatefulSet" .Release.Namespace (print "kafka-" (first .Values.zones).name) | toJson) }}
{{- if or $isUsed (and $wasOpen (not $isOpen)) }}
  {{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
    {{- $labels := .metadata.labels | default dict }}
    {{- if and (eq (get $labels "app.kubernetes.io/name") "kafka") (eq (get $labels "app.kubernetes.io/component") "broker") }}
      {{- $variables := dict }}
      {{- range .spec.containers }}{{ range .env }}{{ $_ := set $variables .name (.value | default "") }}{{ end }}{{ end }}
      {{- $lacksIt := and $isUsed (not (contains "REPLICATION://" (get $variables "KAFKA_LISTENERS"))) }}
      {{- $needsIt := and (not $isOpen) (eq (get $variables "KAFKA_INTER_BROKER_LISTENER_NAME") "REPLICATION") }}
      {{- if or $lacksIt $needsIt }}
        {{- fail (printf "%s %s the replication listener, so restarted brokers could not replicate with it. First upgrade with replicationListener.enabled=true and replicationListener.used=false, and wait for the roller." .metadata.name (ternary "lacks" "uses" $lacksIt)) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
