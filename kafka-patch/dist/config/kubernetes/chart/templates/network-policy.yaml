{{- $limitsClients := include "rackspan.limitsNamespaces" . }}
{{- $limitsMetrics := include "rackspan.limitsMetrics" . }}
{{- /* A pod that any policy selects is closed on all other ports, so kafka-metrics needs this one. */}}
{{- if or $limitsClients $limitsMetrics -}}
# Who reaches the brokers. To admit clients of another namespace, add a namespaceSelector to the first rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: kafka-brokers, labels: {app.kubernetes.io/name: kafka}}
spec:
  # The last label leaves out pods of 4.3.1-5 and earlier, so that applying this file cuts off no running client.
  podSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker, rackspan.io/defaults: "6"}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: kafka}]
{{- if $limitsClients }}{{ include "rackspan.fromNamespaces" .Values.allowedNamespaces }}{{ end }}
{{- if (.Values.external).enabled }}
    - ports: [{port: external}]
{{- end }}
{{- if and .Values.monitoring.enabled (not $limitsMetrics) }}
    - ports: [{port: metrics}]
{{- end }}
    # A named port matches only pods that have it, so this also covers outdated ones while the listener is removed.
    - ports: [{port: replication}]
      from: [{podSelector: {}}]
{{- end }}
{{- if $limitsMetrics }}
---
# The metrics name all topics, without authentication. Add a namespaceSelector for the namespace of Prometheus.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: kafka-metrics, labels: {app.kubernetes.io/name: kafka}}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: kafka, rackspan.io/defaults: "6"}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: metrics}]
{{- include "rackspan.fromNamespaces" .Values.monitoring.allowedNamespaces }}
---
# Controllers of 4.3.1-5 and earlier keep their open metrics until they restart, as such brokers do.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: kafka-earlier-metrics, labels: {app.kubernetes.io/name: kafka}}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}
    matchExpressions: [{key: rackspan.io/defaults, operator: DoesNotExist}]
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: metrics}]
{{- end }}
