{{- /* Who reaches the brokers and the metrics, and the upgrades that would change that. */}}

{{- define "rackspan.authenticates" -}}
{{ if or .Values.sasl.secretName .Values.tls.clientAuth }}true{{ end }}
{{- end }}

{{- define "rackspan.limitsNamespaces" -}}
{{- if kindIs "slice" .Values.allowedNamespaces }}
  {{- if not (has "*" .Values.allowedNamespaces) }}true{{ end }}
{{- else if not (include "rackspan.authenticates" .) }}true{{ end }}
{{- end }}

{{- define "rackspan.limitsMetrics" -}}
{{ if and .Values.monitoring.enabled (not (has "*" (.Values.monitoring.allowedNamespaces | default list))) }}true{{ end }}
{{- end }}

{{- /* The sources of a NetworkPolicy's rule: the own namespace, and those in this list. */}}
{{- define "rackspan.fromNamespaces" }}
      from:
        - podSelector: {}  # the cluster's own namespace
{{- with . }}
        - namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}]}
{{- end }}
{{- end }}

{{- /* What to decide before a cluster whose StatefulSets lack the annotation rackspan.io/defaults gets these values. */}}
{{- define "rackspan.changedDefaults" -}}
{{- $choices := list }}
{{- if and (include "rackspan.limitsNamespaces" .) (not (kindIs "slice" .Values.allowedNamespaces)) }}
  {{- $choices = append $choices `This upgrade would cut off clients in other namespaces, because the brokers do not authenticate them. Set allowedNamespaces to their namespaces, to [] if there are none, or to ["*"] to stay open to all.` }}
{{- end }}
{{- if and .Values.monitoring.enabled (not (kindIs "slice" .Values.monitoring.allowedNamespaces)) }}
  {{- $choices = append $choices `This upgrade would cut off a Prometheus in another namespace, because the metrics name all topics. Set monitoring.allowedNamespaces to its namespace, to [] if there is none, or to ["*"] to stay open to all.` }}
{{- end }}
{{- with .Values.external }}
  {{- if and .enabled (ne (.type | default "") "LoadBalancer") (not .nodePort) (not .previousPort) }}
    {{- $choices = append $choices `This upgrade would move the brokers' node ports to 30000-30085. Set external.nodePort to "30{id}" to keep them, or external.previousPort to "30{id}" to move them.` }}
  {{- end }}
{{- end }}
{{- join " " $choices }}
{{- end }}

{{- define "rackspan.checkDefaults" -}}
{{- with $choices := include "rackspan.changedDefaults" . }}
  {{- range (lookup "apps/v1" "StatefulSet" $.Release.Namespace "").items }}
    {{- $labels := .spec.selector.matchLabels | default dict }}
    {{- if and (eq (get $labels "app.kubernetes.io/name") "kafka") (eq (get $labels "app.kubernetes.io/component") "broker") }}
      {{- if not (dig "annotations" "rackspan.io/defaults" "" .metadata) }}{{ fail $choices }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
