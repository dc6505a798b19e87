{{- $node := dict "root" . "own" .Values.controllers "port" "controller" "name" "kafka-controller" -}}
# Each controller runs in a zone of its own. RACKSPAN_CONTROLLERS in the ConfigMap kafka-node lists them.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka-controller
  labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}
  annotations: {rackspan.io/revision: {{ include "rackspan.revision" . }}, rackspan.io/defaults: "6"}
spec:
  serviceName: kafka-controllers
  replicas: {{ int .Values.controllers.replicas }}
  podManagementPolicy: Parallel  # the controllers need each other to become ready
  # A rolling update of a Parallel set can stop one controller while another is down, which loses the quorum.
  updateStrategy: {type: OnDelete, rollingUpdate: null}  # null lets kubectl apply convert an existing set
  selector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller, rackspan.io/defaults: "6"{{ include "rackspan.podLabels" (list .Values .Values.controllers) }}}
      {{- include "rackspan.nodeAnnotations" . | nindent 6 }}
    spec:
      terminationGracePeriodSeconds: 120
      {{- include "rackspan.nodePod" $node }}
      affinity:
{{- with .Values.controllers.zones }}
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: {{ toJson . }}}]}]
{{- end }}
        podAntiAffinity:  # at most one per machine
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}}
      topologySpreadConstraints:  # one per zone; without minDomains, two share a zone whenever only two zones have machines
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, minDomains: {{ int .Values.controllers.replicas }}, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}}
      containers:
        - name: kafka
          {{- include "rackspan.image" . | nindent 10 }}
          ports: [{name: controller, containerPort: 9093}{{ if .Values.monitoring.enabled }}, {name: metrics, containerPort: 7071}{{ end }}]
          env:
            - {name: CLUSTER_ID, valueFrom: {configMapKeyRef: {name: kafka-cluster-id, key: CLUSTER_ID}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            # Kubernetes sets this label from 1.35. Without it the rack is empty, which counts as unknown.
            - {name: KAFKA_BROKER_RACK, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: KAFKA_PROCESS_ROLES, value: controller}
            - {name: KAFKA_LISTENERS, value: "CONTROLLER://:9093"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "CONTROLLER://$(POD_NAME).kafka-controllers:9093"}
{{- include "rackspan.node" $node }}
