{{- /* Parts that the StatefulSets of brokers and controllers share. */}}

{{- /* The variables of all nodes. */}}
{{- define "rackspan.settings" -}}
RACKSPAN_CONTROLLERS: {{ include "rackspan.controllers" . }}
KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: {{ include "rackspan.protocolMap" . }}
KAFKA_LOG_DIRS: /var/lib/kafka/data/log
# The two minimums become cluster defaults at the first start. Later, change them with kafka-configs.sh and also here.
KAFKA_MIN_INSYNC_RACKS: {{ quote .Values.minInsyncRacks }}
KAFKA_MIN_INSYNC_REPLICAS: {{ quote .Values.minInsyncReplicas }}
{{- range list "DEFAULT" "OFFSETS_TOPIC" "TRANSACTION_STATE_LOG" "SHARE_COORDINATOR_STATE_TOPIC" }}
KAFKA_{{ . }}_REPLICATION_FACTOR: {{ quote $.Values.replicationFactor }}
{{- end }}
{{- range list "TRANSACTION_STATE_LOG" "SHARE_COORDINATOR_STATE_TOPIC" }}
KAFKA_{{ . }}_MIN_ISR: {{ quote $.Values.minInsyncReplicas }}
{{- end }}
# Unlike KAFKA_OPTS, these options do not reach tools that you run in the pod. A restarted pod has a new address, so the
# JVM keeps addresses for only 5 s.
EXTRA_ARGS: -name kafkaServer -loggc -Dsun.net.inetaddr.ttl=5{{ if .Values.monitoring.enabled }} {{ include "rackspan.exporter" 7071 }}{{ end }}
{{- if .Values.tls.secretName }}
KAFKA_INTER_BROKER_LISTENER_NAME: BROKER
KAFKA_CONFIG_PROVIDERS: dir
KAFKA_CONFIG_PROVIDERS_DIR_CLASS: org.apache.kafka.common.config.provider.DirectoryConfigProvider
KAFKA_CONFIG_PROVIDERS_DIR_PARAM_ALLOWED_PATHS: /etc/kafka/secrets/tls
KAFKA_SSL_KEYSTORE_TYPE: PEM
KAFKA_SSL_KEYSTORE_KEY: "${dir:/etc/kafka/secrets/tls:tls.key}"
KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN: "${dir:/etc/kafka/secrets/tls:tls.crt}"
KAFKA_SSL_TRUSTSTORE_TYPE: PEM
KAFKA_SSL_TRUSTSTORE_LOCATION: /etc/kafka/secrets/tls/ca.crt
{{- range list "BROKER" "CONTROLLER" }}
KAFKA_LISTENER_NAME_{{ . }}_SSL_CLIENT_AUTH: {{ ternary "required" "none" $.Values.tls.clientAuth }}
{{- end }}
{{- end }}
{{- if .Values.sasl.secretName }}
KAFKA_OPTS: {{ include "rackspan.jaas" . }}
KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
KAFKA_LISTENER_NAME_BROKER_SASL_ENABLED_MECHANISMS: PLAIN,SCRAM-SHA-512
KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
KAFKA_SUPER_USERS: "User:{{ join ";User:" .Values.sasl.superUsers }}"
{{- end }}
{{- end }}

{{- /* The variables for the value `settings`. The image copies them into a properties file, where \ is an escape. */}}
{{- define "rackspan.ownSettings" -}}
{{- range $name, $value := .Values.settings }}
{{ include "rackspan.variable" $name }}: {{ ternary (toString $value) (toJson $value) (kindIs "string" $value) | replace "\\" "\\\\" | quote }}
{{- end }}
{{- end }}

{{- define "rackspan.nodeAnnotations" -}}
{{- $settings := print (include "rackspan.settings" . | fromYaml | toJson) (include "rackspan.ownSettings" .) -}}
annotations:
  rackspan.io/settings: {{ sha256sum $settings | trunc 12 | quote }}  # changes with the ConfigMap kafka-node
{{- range $name, $value := .Values.podAnnotations }}
  {{ quote $name }}: {{ quote $value }}
{{- end }}
{{- end }}

{{- /* The service account of the nodes, if they have one. */}}
{{- define "rackspan.serviceAccount" -}}
{{ with .Values.serviceAccount }}{{ .name | default (ternary "kafka" "" (eq .create true)) }}{{ end }}
{{- end }}

{{- /* Fields of a node's pod. Takes `root` and `own` values. */}}
{{- define "rackspan.nodePod" -}}
{{- $values := .root.Values }}
      automountServiceAccountToken: {{ ($values.serviceAccount).automount | default false }}
{{- with include "rackspan.serviceAccount" .root }}
      serviceAccountName: {{ quote . }}
{{- end }}
      {{- include "rackspan.pod" .root | nindent 6 }}
      {{- include "rackspan.priority" (.own.priorityClassName | default $values.priorityClassName) }}
      {{- include "rackspan.machines" .own }}
{{- with concat ($values.initContainers | default list) (.own.initContainers | default list) }}
      initContainers:
{{- range . }}
        - {{ merge (dict) . (ternary (dict) (include "rackspan.containerSecurity" $.root | fromYaml) (hasKey . "securityContext")) | toJson }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The rest of a StatefulSet, from the container's last variable on. Takes `root`, `own` values, a `port` and its `name`. */}}
{{- define "rackspan.node" -}}
{{- $values := .root.Values }}
{{- $claims := include "rackspan.claims" .own | splitList " " }}
{{- if gt (len $claims) 1 }}
            - {name: KAFKA_LOG_DIRS, value: "/var/lib/kafka/{{ join "/log,/var/lib/kafka/" $claims }}/log"}
{{- end }}
            - {name: KAFKA_HEAP_OPTS, value: "-Xms{{ .own.heap }} -Xmx{{ .own.heap }}"}
{{- range concat ($values.extraEnv | default list) (.own.extraEnv | default list) }}
            - {{ toJson . }}
{{- end }}
          envFrom:
            - {configMapRef: {name: kafka-node}}
{{- with $values.settingsSecretName }}
            - {secretRef: {name: {{ quote . }}}}
{{- end }}
          resources: {{ toJson .own.resources }}
          {{ include "rackspan.containerSecurity" .root }}
          startupProbe: {exec: {command: [/opt/kafka/docker/healthcheck.sh]}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 180}  # allows 30 minutes for log recovery
          # Ready means that the next pod can stop. The delay lets DNS caches forget this pod's previous address first.
          readinessProbe: {exec: {command: [/opt/kafka/docker/readiness.sh]}, initialDelaySeconds: {{ add $values.dnsCacheSeconds 15 }}, periodSeconds: 10, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: {{ .port }}}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}  # only the port, so that a slow node is not killed
          volumeMounts:
{{- range $claims }}
            - {name: {{ . }}, mountPath: /var/lib/kafka/{{ . }}}
{{- end }}
            - {name: temporary, mountPath: /tmp}
            - {name: logs, mountPath: /opt/kafka/logs}
            - {name: logging, mountPath: /mnt/shared/config, readOnly: true}
{{- include "rackspan.secretMounts" .root }}
{{- range concat ($values.extraVolumeMounts | default list) (.own.extraVolumeMounts | default list) }}
            - {{ toJson . }}
{{- end }}
      volumes:
        - {name: temporary, emptyDir: {}}
        - {name: logs, emptyDir: {sizeLimit: 2Gi}}  # holds only the GC log
        - {name: logging, configMap: {name: kafka-logging}}
{{- include "rackspan.secretVolumes" (dict "tls" $values.tls.secretName "sasl" $values.sasl.secretName) }}
{{- range concat ($values.extraVolumes | default list) (.own.extraVolumes | default list) }}
        - {{ toJson . }}
{{- end }}
{{- $class := include "rackspan.storageClass" . }}
  volumeClaimTemplates:
{{- range $claims }}
    - metadata: {name: {{ . }}}
      spec: {accessModes: [ReadWriteOnce], {{ with $class }}storageClassName: {{ . }}, {{ end }}resources: {requests: {storage: {{ toJson $.own.storage.size }}}}}
{{- end }}
{{- end }}
