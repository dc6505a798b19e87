{{- if .Values.roller.enabled -}}
# The roller restarts outdated pods one at a time, when kafka-racks.sh ok-to-stop and the disruption budgets allow it.
# It also creates the ConfigMap kafka-cluster-id for a new cluster. It is ready when all pods are up to date and ready.
apiVersion: apps/v1
kind: Deployment
metadata: {name: kafka-roller, labels: {app.kubernetes.io/name: kafka-roller}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  progressDeadlineSeconds: 86400
  selector: {matchLabels: {app.kubernetes.io/name: kafka-roller}}
  template:
    metadata: {labels: {app.kubernetes.io/name: kafka-roller{{ include "rackspan.podLabels" (list .Values) }}}}
    spec:
      serviceAccountName: kafka-roller
      {{- include "rackspan.pod" . | nindent 6 }}
      {{- include "rackspan.priority" .Values.priorityClassName }}
      {{- include "rackspan.machines" .Values.brokers }}
      containers:
        - name: roller
          {{- include "rackspan.image" . | nindent 10 }}
          args: [kafka-run-class.sh, io.rackspan.tools.kubernetes.Roller, {{ range .Values.roller.acceptTopics }}"--accept-topic={{ . }}", {{ end }}{{ include "rackspan.connect" . }}]
          env:
            - {name: RACKSPAN_REVISION, value: {{ include "rackspan.revision" . }}}
            {{- include "rackspan.toolVariables" . }}
          resources: {{ toJson .Values.roller.resources }}
          {{ include "rackspan.containerSecurity" . }}
          readinessProbe: {exec: {command: [test, -e, /tmp/up-to-date]}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 1}
          volumeMounts:
            - {name: temporary, mountPath: /tmp}
{{- include "rackspan.secretMounts" . }}
      volumes:
        - {name: temporary, emptyDir: {}}
{{- include "rackspan.secretVolumes" (dict "tls" .Values.tls.secretName "sasl" .Values.sasl.secretName) }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: kafka-roller}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kafka-roller}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [pods], verbs: [list, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [kafka-cluster-id]}
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}  # Kubernetes cannot limit this verb to a name
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kafka-roller}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kafka-roller}
subjects: [{kind: ServiceAccount, name: kafka-roller}]
{{- end }}
