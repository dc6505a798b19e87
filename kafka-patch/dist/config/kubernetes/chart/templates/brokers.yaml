{{- range .Values.zones }}
{{- $labels := printf "app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker, zone: %q" .zone }}
{{- $listener := include "rackspan.listener" $ }}
---
# The brokers of one zone, which is their rack.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka-{{ .name }}
  labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}
  annotations: {rackspan.io/revision: {{ include "rackspan.revision" $ }}}
spec:
  serviceName: kafka-brokers
  replicas: {{ int .brokers }}
  ordinals: {start: {{ int .firstId }}}  # the number in a pod's name is its node id
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}  # rolling updates would restart a broker in every zone at once, so the roller does it
  selector: {matchLabels: { {{- $labels -}} }}
  template:
    metadata:
      labels: { {{- $labels -}} }
      {{- include "rackspan.nodeAnnotations" $ | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 420  # a broker waits up to 5 minutes for a controller, then flushes its logs
      {{- include "rackspan.pod" $ | nindent 6 }}
      {{- include "rackspan.machines" $.Values.brokers }}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [{{ quote .zone }}]}]}]
        podAntiAffinity:  # at most one per machine
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}}}
      containers:
        - name: kafka
          {{- include "rackspan.image" $ | nindent 10 }}
          ports: [{name: kafka, containerPort: 9092}{{ if $.Values.monitoring.enabled }}, {name: metrics, containerPort: 7071}{{ end }}]
          env:
            - {name: CLUSTER_ID, valueFrom: {configMapKeyRef: {name: kafka-cluster-id, key: CLUSTER_ID}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: KAFKA_PROCESS_ROLES, value: broker}
            - {name: KAFKA_BROKER_RACK, value: {{ quote .zone }}}
            - {name: KAFKA_LISTENERS, value: "{{ $listener }}://:9092"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "{{ $listener }}://$(POD_NAME).kafka-brokers.$(POD_NAMESPACE).svc:9092"}
{{- include "rackspan.node" (dict "root" $ "own" $.Values.brokers "port" "kafka") }}
{{- end }}
