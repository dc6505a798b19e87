{{- range .Values.zones }}
{{- $labels := printf "app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker, zone: %q" .zone }}
{{- $node := dict "root" $ "own" $.Values.brokers "port" "kafka" "name" (print "kafka-" .name) }}
---
# The brokers of one zone, which is their rack.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka-{{ .name }}
  labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}
  annotations: {rackspan.io/revision: {{ include "rackspan.revision" $ }}, rackspan.io/defaults: "6"}
spec:
  serviceName: kafka-brokers
  replicas: {{ int .brokers }}
  ordinals: {start: {{ int .firstId }}}  # the number in a pod's name is its node id
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}  # rolling updates would restart a broker in every zone at once, so the roller does it
  selector: {matchLabels: { {{- $labels -}} }}
  template:
    metadata:
      labels: { {{- $labels }}, rackspan.io/defaults: "6"{{ include "rackspan.podLabels" (list $.Values $.Values.brokers) -}} }
      {{- include "rackspan.nodeAnnotations" $ | nindent 6 }}
    spec:
      terminationGracePeriodSeconds: 420  # a broker waits up to 5 minutes for a controller, then flushes its logs
      {{- include "rackspan.nodePod" $node }}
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
          {{- if ($.Values.external).enabled }}{{ include "rackspan.slotArguments" $ }}{{ end }}
          ports: [{{ include "rackspan.brokerPorts" $ }}]
          env:
            - {name: CLUSTER_ID, valueFrom: {configMapKeyRef: {name: kafka-cluster-id, key: CLUSTER_ID}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: KAFKA_PROCESS_ROLES, value: broker}
            - {name: KAFKA_BROKER_RACK, value: {{ quote .zone }}}
{{- include "rackspan.listenerVariables" (dict "root" $ "zone" .zone) }}
{{- include "rackspan.node" $node }}
{{- end }}
