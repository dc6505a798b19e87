{{- /* The names of a node's data volumes, separated by spaces. Takes the values `brokers` or `controllers`. */}}
{{- define "rackspan.claims" -}}
data{{ range untilStep 1 (.storage.volumes | default 1 | int) 1 }} data-{{ . }}{{ end }}
{{- end }}

{{- /*
The quoted storage class of a StatefulSet, if it has one. Takes `root`, `own` values and its `name`. The global class
applies only to a new StatefulSet, because 4.3.1-4 ignored it and Kubernetes cannot change it.
*/}}
{{- define "rackspan.storageClass" -}}
{{- $global := (.root.Values.global).storageClass | default (.root.Values.global).defaultStorageClass }}
{{- if .own.storage.className }}
  {{- quote .own.storage.className }}
{{- else if $global }}
  {{- with lookup "apps/v1" "StatefulSet" .root.Release.Namespace .name }}
    {{- with (first .spec.volumeClaimTemplates).spec }}{{ if hasKey . "storageClassName" }}{{ quote .storageClassName }}{{ end }}{{ end }}
  {{- else }}
    {{- ternary "" $global (eq $global "-") | quote }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* The value of a Kubernetes quantity, rounded up to a whole number. */}}
{{- define "rackspan.bytes" -}}
{{- $text := toString . }}
{{- $suffix := regexFind "[A-Za-z]+$" $text }}
{{- $value := trimSuffix $suffix $text | float64 }}
{{- $powers := dict "n" -3 "u" -2 "m" -1 "" 0 "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6 }}
{{- $power := get $powers (trimSuffix "i" $suffix) }}
{{- range until $power }}
  {{- if lt $power 0 }}{{ $value = divf $value 1000 }}{{ else }}{{ $value = mulf $value (ternary 1024 1000 (hasSuffix "i" $suffix)) }}{{ end }}
{{- end }}
{{- ceil $value | printf "%.0f" }}
{{- end }}
