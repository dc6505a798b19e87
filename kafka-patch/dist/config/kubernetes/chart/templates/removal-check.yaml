{{- if dig "removalCheck" "enabled" true .Values.AsMap -}}
{{- $pods := list }}
{{- $counts := dict }}
{{- range $zone := .Values.zones }}
  {{- $_ := set $counts (print "kafka-" .name) .brokers }}
  {{- range until (int .brokers) }}{{ $pods = append $pods (printf "kafka-%s-%d" $zone.name (add $zone.firstId .)) }}{{ end }}
{{- end }}
{{- /* An upgrade needs no Job if Helm itself sees that all brokers stay. A rollback runs the hooks of its target. */}}
{{- $stay := list }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $labels := .spec.selector.matchLabels | default dict }}
  {{- if and (eq (get $labels "app.kubernetes.io/name") "kafka") (eq (get $labels "app.kubernetes.io/component") "broker") }}
    {{- $stay = append $stay (ge (get $counts .metadata.name | int) (int .spec.replicas)) }}
  {{- end }}
{{- end }}
{{- $events := ternary "pre-upgrade,pre-rollback" "pre-rollback" (or (not $stay) (has false $stay)) }}
{{- $hook := printf "helm.sh/hook: %q, helm.sh/hook-delete-policy: %q" $events "before-hook-creation,hook-succeeded" -}}
# Rejects an upgrade or a rollback that removes a broker with replicas. Argo CD also runs this Job before the first
# sync, so it needs no other object of the chart. Its name changes with the values, because a Job is immutable.
apiVersion: batch/v1
kind: Job
metadata:
  name: kafka-removal-check-{{ include "rackspan.revision" . | trimAll "\"" }}
  labels: {app.kubernetes.io/name: kafka-removal-check}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation  # its log may have a warning
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 280  # Helm waits 5 minutes by default
  ttlSecondsAfterFinished: 86400
  template:
    metadata: {labels: {app.kubernetes.io/name: kafka-removal-check{{ include "rackspan.podLabels" (list .Values) }}}}
    spec:
      restartPolicy: Never
      serviceAccountName: kafka-removal-check
      {{- include "rackspan.pod" . | nindent 6 }}
      {{- include "rackspan.priority" .Values.priorityClassName }}
      {{- include "rackspan.machines" .Values.brokers }}
      containers:
        - name: check
          {{- include "rackspan.image" . | nindent 10 }}
          args: [sh, -c, {{ include "rackspan.removalScript" . | quote }}, sh, {{ include "rackspan.connect" . }}]
          env:
            - {name: RACKSPAN_BROKER_PODS, value: {{ join "," $pods | quote }}}
            {{- with include "rackspan.changedDefaults" . }}
            - {name: RACKSPAN_CHANGED_DEFAULTS, value: {{ quote . }}}
            {{- end }}
            {{- include "rackspan.toolVariables" . }}
          resources: {{ toJson .Values.roller.resources }}
          {{ include "rackspan.containerSecurity" . }}
          volumeMounts:
            - {name: temporary, mountPath: /tmp}
{{- include "rackspan.secretMounts" . }}
      volumes:
        - {name: temporary, emptyDir: {}}
{{- include "rackspan.secretVolumes" (dict "tls" .Values.tls.secretName "sasl" .Values.sasl.secretName "optional" true) }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: kafka-removal-check, annotations: { {{- $hook -}} }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kafka-removal-check, annotations: { {{- $hook -}} }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kafka-removal-check, annotations: { {{- $hook -}} }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kafka-removal-check}
subjects: [{kind: ServiceAccount, name: kafka-removal-check}]
{{- end }}

{{- define "rackspan.removalScript" -}}
if grep -q kubernetes/RemovalCheck /opt/kafka/libs/kafka-tools-*.jar; then
  exec kafka-run-class.sh io.rackspan.tools.kubernetes.RemovalCheck "$@"
fi
echo "Warning: this image is older than 4.3.1-5, so it cannot check the change for removed brokers."
{{- end }}
