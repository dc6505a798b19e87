{{- if .Values.autopilot.enabled -}}
{{- $options := list }}
{{- if .Values.monitoring.enabled }}{{ $options = append $options (include "rackspan.exporter" 7072) }}{{ end }}
{{- if .Values.sasl.secretName }}{{ $options = append $options (include "rackspan.jaas" .) }}{{ end -}}
# One autopilot in each of two zones that have brokers.
apiVersion: apps/v1
kind: Deployment
metadata: {name: kafka-autopilot, labels: {app.kubernetes.io/name: kafka-autopilot}}
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}  # no zone is free for a third pod
  selector: {matchLabels: {app.kubernetes.io/name: kafka-autopilot}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kafka-autopilot{{ include "rackspan.podLabels" (list .Values) }}}
      annotations: {rackspan.io/policy: {{ toJson .Values.autopilot.policy | sha256sum | trunc 12 | quote }}}  # it reads the policy at its start
    spec:
      automountServiceAccountToken: false
      {{- include "rackspan.pod" . | nindent 6 }}
      {{- include "rackspan.priority" .Values.priorityClassName }}
      {{- include "rackspan.machines" .Values.brokers }}
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}}}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka-autopilot}}}
      containers:
        - name: autopilot
          {{- include "rackspan.image" . | nindent 10 }}
          args: [kafka-racks.sh, autopilot, --policy, /etc/autopilot/policy.yaml, {{ include "rackspan.connect" . }}]
          env:
            - {name: LOG_DIR, value: /tmp}
            - {name: KAFKA_HEAP_OPTS, value: "-XX:MaxRAMPercentage=60"}
            - {name: KAFKA_OPTS, value: {{ join " " $options | quote }}}
{{- if .Values.monitoring.enabled }}
          ports: [{name: metrics, containerPort: 7072}]
{{- end }}
          resources: {{ toJson .Values.autopilot.resources }}
          {{ include "rackspan.containerSecurity" . }}
          volumeMounts:
            - {name: policy, mountPath: /etc/autopilot, readOnly: true}
            - {name: temporary, mountPath: /tmp}
{{- include "rackspan.secretMounts" . }}
      volumes:
        - {name: policy, configMap: {name: kafka-autopilot}}
        - {name: temporary, emptyDir: {}}
{{- include "rackspan.secretVolumes" (dict "tls" .Values.tls.secretName "sasl" (.Values.autopilot.saslSecretName | default .Values.sasl.secretName)) }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: kafka-autopilot}
data:
  policy.yaml: {{ toYaml .Values.autopilot.policy | quote }}
{{- end }}
