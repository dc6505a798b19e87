{{- /* `helm upgrade --reuse-values` omits the defaults of values that are newer than 4.3.1-4, so those may be missing. */}}

{{- define "rackspan.image" -}}
{{- $repository := .Values.image.repository }}
{{- with (.Values.global).imageRegistry }}
  {{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $repository "") }}
{{- end -}}
image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{- /* The roller acts only when every StatefulSet has its revision, and so never on a half-applied change. */}}
{{- define "rackspan.revision" -}}
{{ list .Chart.Version .Values | toJson | sha256sum | trunc 12 | quote }}
{{- end }}

{{- define "rackspan.protocol" -}}
{{ if .Values.sasl.secretName }}SASL_SSL{{ else if .Values.tls.secretName }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- define "rackspan.listener" -}}
{{ if .Values.tls.secretName }}BROKER{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- define "rackspan.protocolMap" -}}
{{ include "rackspan.listener" . }}:{{ include "rackspan.protocol" . }},CONTROLLER:{{ include "rackspan.protocol" . }}
{{- end }}

{{- define "rackspan.controllers" -}}
{{ range $id := until (int .Values.controllers.replicas) }}{{ if $id }},{{ end }}{{ $id }}@kafka-controller-{{ $id }}.kafka-controllers:9093{{ end }}
{{- end }}

{{- /* The option that starts the JMX exporter on this port. */}}
{{- define "rackspan.exporter" -}}
-javaagent:/opt/kafka/libs/jmx_prometheus_javaagent-1.0.1.jar={{ . }}:/opt/kafka/config/jmx-exporter.yml
{{- end }}

{{- define "rackspan.jaas" -}}
-Djava.security.auth.login.config=/etc/kafka/secrets/sasl/jaas.conf
{{- end }}

{{- /* The image's variable for a setting. */}}
{{- define "rackspan.variable" -}}
KAFKA_{{ . | upper | replace "_" "__" | replace "-" "___" | replace "." "_" }}
{{- end }}

{{- /* Fields of every pod. */}}
{{- define "rackspan.pod" -}}
enableServiceLinks: false  # the service `kafka` would set KAFKA_PORT, which the image reads as a setting
securityContext: {{ include "rackspan.security" (list .Values "podSecurityContext") }}
{{- $secrets := .Values.image.pullSecrets }}
{{- range (.Values.global).imagePullSecrets }}
  {{- if kindIs "string" . }}{{ $secrets = append $secrets . }}{{ else }}{{ $secrets = append $secrets .name }}{{ end }}
{{- end }}
{{- with $secrets }}
imagePullSecrets:
{{- range uniq . }}
  - {name: {{ quote . }}}
{{- end }}
{{- end }}
{{- end }}

{{- /* A security context. Takes the values and its name. Values without `enabled` are reused ones of 4.3.1-4. */}}
{{- define "rackspan.security" -}}
{{- $context := get (first .) (last .) | default dict }}
{{- if not (hasKey (first .) "enabled") }}
  {{- $context = mergeOverwrite (get (include "rackspan.formerSecurity" . | fromYaml) (last .)) $context }}
{{- end }}
{{- if (first .).openShift }}{{ $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}{{ end }}
{{- $set := dict }}
{{- range $name, $value := $context }}{{ if not (kindIs "invalid" $value) }}{{ $_ := set $set $name $value }}{{ end }}{{ end }}
{{- toJson $set }}
{{- end }}

{{- define "rackspan.formerSecurity" -}}
podSecurityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{- /* The user's labels, to continue a mapping. Takes the sections of values that have them; the last one wins. */}}
{{- define "rackspan.podLabels" -}}
{{- $labels := dict }}
{{- range . }}{{ range $name, $value := .podLabels }}{{ $_ := set $labels $name $value }}{{ end }}{{ end }}
{{- range $name, $value := $labels }}, {{ quote $name }}: {{ quote $value }}{{ end }}
{{- end }}

{{- define "rackspan.priority" -}}
{{- with . }}
      priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{- /* The machines of a pod, from the values `brokers` or `controllers`. */}}
{{- define "rackspan.machines" -}}
{{- with .nodeSelector }}
      nodeSelector: {{ toJson . }}
{{- end }}
{{- with .tolerations }}
      tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "rackspan.containerSecurity" -}}
securityContext: {{ include "rackspan.security" (list .Values "securityContext") }}
{{- end }}

{{- define "rackspan.secretMounts" -}}
{{- if .Values.tls.secretName }}
            - {name: client, mountPath: /etc/kafka/client, readOnly: true}
            - {name: tls, mountPath: /etc/kafka/secrets/tls, readOnly: true}
{{- end }}
{{- if .Values.sasl.secretName }}
            - {name: sasl, mountPath: /etc/kafka/secrets/sasl, readOnly: true}
{{- end }}
{{- end }}

{{- /* Takes the names of the Secrets `tls` and `sasl`, and whether they are `optional`. */}}
{{- define "rackspan.secretVolumes" -}}
{{- $optional := ternary ", optional: true" "" (eq .optional true) }}
{{- if .tls }}
        - {name: client, configMap: {name: kafka-client{{ $optional }}}}
        - name: tls
          secret: {secretName: {{ quote .tls }}{{ $optional }}, defaultMode: 288, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]}
{{- end }}
{{- if .sasl }}
        - name: sasl
          secret: {secretName: {{ quote .sasl }}{{ $optional }}, defaultMode: 288, items: [{key: jaas.conf, path: jaas.conf}]}
{{- end }}
{{- end }}

{{- /* The variables of the roller and of the removal check. */}}
{{- define "rackspan.toolVariables" }}
            - {name: LOG_DIR, value: /tmp}
            - {name: KAFKA_HEAP_OPTS, value: "-XX:MaxRAMPercentage=60"}
            - {name: KAFKA_JVM_PERFORMANCE_OPTS, value: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:+ExitOnOutOfMemoryError -Dsun.net.inetaddr.ttl=5"}
{{- if .Values.sasl.secretName }}
            - {name: KAFKA_OPTS, value: {{ include "rackspan.jaas" . | quote }}}
{{- end }}
{{- end }}

{{- /* The arguments with which a tool reaches the brokers. */}}
{{- define "rackspan.connect" -}}
{{ if .Values.tls.secretName }}--command-config, /etc/kafka/client/client.properties, {{ end }}--bootstrap-server, "kafka-brokers:9092"
{{- end }}
