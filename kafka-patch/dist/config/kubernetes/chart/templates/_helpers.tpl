{{- define "rackspan.image" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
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
securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - {name: {{ quote . }}}
{{- end }}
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
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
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

{{- /* Takes the names of the Secrets `tls` and `sasl`. */}}
{{- define "rackspan.secretVolumes" -}}
{{- if .tls }}
        - {name: client, configMap: {name: kafka-client}}
        - name: tls
          secret: {secretName: {{ quote .tls }}, defaultMode: 288, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]}
{{- end }}
{{- if .sasl }}
        - name: sasl
          secret: {secretName: {{ quote .sasl }}, defaultMode: 288, items: [{key: jaas.conf, path: jaas.conf}]}
{{- end }}
{{- end }}

{{- /* The arguments with which a tool reaches the brokers. */}}
{{- define "rackspan.connect" -}}
{{ if .Values.tls.secretName }}--command-config, /etc/kafka/client/client.properties, {{ end }}--bootstrap-server, "kafka-brokers:9092"
{{- end }}
