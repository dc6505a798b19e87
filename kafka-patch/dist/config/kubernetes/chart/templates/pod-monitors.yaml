{{- if .Values.monitoring.podMonitor.enabled }}
{{- range $name := ternary (list "kafka" "kafka-autopilot") (list "kafka") .Values.autopilot.enabled }}
---
# Sets the labels that the alerts need, as config/monitoring/kubernetes/prometheus.yml does.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: {{ $name }}, labels: {{ toJson $.Values.monitoring.podMonitor.labels }}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
  jobLabel: app.kubernetes.io/name
{{- if eq $name "kafka" }}
  attachMetadata: {node: true}
{{- end }}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: node}
{{- if eq $name "kafka" }}
        - {sourceLabels: [__meta_kubernetes_node_label_topology_kubernetes_io_zone], targetLabel: rack}
{{- end }}
{{- end }}
{{- end }}
