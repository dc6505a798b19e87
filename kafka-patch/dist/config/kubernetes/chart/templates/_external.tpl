{{- /* The value `external` as JSON, with the defaults that reused values lack. */}}
{{- define "rackspan.external" -}}
{{- $external := dict "type" "NodePort" "host" "" "port" 9094 "annotations" dict "bootstrapAnnotations" dict }}
{{- $external = mergeOverwrite $external (deepCopy .Values.external) }}
{{- if and (eq $external.type "NodePort") (not $external.nodePort) }}{{ $_ := set $external "nodePort" "300{slot}" }}{{ end }}
{{- toJson $external }}
{{- end }}

{{- /* The address that a broker advertises outside, with the variables of its pod. Takes `root` and its `zone`. */}}
{{- define "rackspan.externalAddress" -}}
{{- $external := include "rackspan.external" .root | fromJson }}
{{- $port := ternary $external.nodePort (int $external.port) (eq $external.type "NodePort") }}
{{- printf "%s:%v" $external.host $port | replace "{id}" "$(KAFKA_NODE_ID)" | replace "{zone}" .zone | replace "{hostIP}" "$(HOST_IP)" }}
{{- end }}

{{- /*
A broker's port. Takes a pattern and the node id. With the usual range of node ports, Kubernetes allocates the first 86
only when all others are taken, so {slot} is the id modulo 86.
*/}}
{{- define "rackspan.port" -}}
{{ first . | toString | replace "{id}" (last .) | replace "{slot}" (mod (atoi (last .)) 86 | printf "%02d") }}
{{- end }}

{{- /* Kubernetes cannot compute with a pod's variables, so a shell fills in the slot. */}}
{{- define "rackspan.slotArguments" -}}
{{- if contains "{slot}" ((include "rackspan.external" . | fromJson).nodePort | default "") }}
          args: [bash, -c, 'printf -v slot %02d $((KAFKA_NODE_ID % 86)); KAFKA_ADVERTISED_LISTENERS=${KAFKA_ADVERTISED_LISTENERS/"{slot}"/$slot} exec /opt/kafka/docker/entrypoint.sh']
{{- end }}
{{- end }}

{{- /* The entry for `previousPort` in a Service, if it has one. Takes `external` and the node id, or "" for bootstrapping. */}}
{{- define "rackspan.previousPort" -}}
{{- $external := first . }}
{{- with $external.previousPort }}
  {{- if not (kindIs "string" .) }}, {name: previous, port: {{ int . }}, targetPort: 9094}
  {{- else if last $ }}, {name: previous, port: {{ ternary 9096 9095 (eq (int $external.port) 9095) }}, targetPort: 9094, nodePort: {{ include "rackspan.port" (list . (last $)) }}}
  {{- end }}
{{- end }}
{{- end }}

{{- /* A Service changes at once, but a broker advertises its former port until the roller has restarted it. */}}
{{- define "rackspan.checkPortChange" -}}
{{- $external := include "rackspan.external" . | fromJson }}
{{- $open := list (ternary "" (int $external.port) (eq $external.type "NodePort")) $external.nodePort $external.previousPort }}
{{- range $pod := (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- $labels := .metadata.labels | default dict }}
  {{- if and (eq (get $labels "app.kubernetes.io/name") "kafka") (eq (get $labels "app.kubernetes.io/component") "broker") }}
    {{- range .spec.containers }}{{ range .env }}
      {{- if and (eq .name "KAFKA_ADVERTISED_LISTENERS") (contains "EXTERNAL://" (.value | default "")) }}
        {{- $pattern := splitList ":" .value | last | replace "$(KAFKA_NODE_ID)" "{id}" }}
        {{- if not (has $pattern (toStrings (compact $open))) }}
          {{- fail (printf "%s advertises a port that this upgrade would close, so its clients would be cut off until it restarts. Set external.previousPort to %s until the roller has finished." $pod.metadata.name (ternary (quote $pattern) $pattern (contains "{" $pattern))) }}
        {{- end }}
      {{- end }}
    {{- end }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "rackspan.checkExternal" -}}
{{- $external := include "rackspan.external" . | fromJson }}
{{- if not (or (include "rackspan.authenticates" .) $external.allowUnauthenticated) }}
  {{- fail "external.enabled would let anyone who reaches its services read, write and delete all topics. Set up sasl or tls.clientAuth, or set external.allowUnauthenticated." }}
{{- end }}
{{- if not $external.host }}
  {{- fail "external.host is empty. Set it to the name by which clients reach each broker, such as kafka-{id}.example.com." }}
{{- end }}
{{- if and (eq $external.type "LoadBalancer") (or (not (contains "{id}" $external.host)) (contains "{hostIP}" $external.host)) }}
  {{- fail (printf "external.host is %s, but each broker's load balancer needs a name of its own. Use {id}, as in kafka-{id}.example.com." $external.host) }}
{{- end }}
{{- $previous := $external.previousPort | default "" }}
{{- if and $previous (has (toString $previous) (toStrings (list $external.nodePort $external.port))) }}
  {{- fail (printf "external.previousPort is %v, which is also the present port. Remove it." $previous) }}
{{- end }}
{{- $brokers := dict }}
{{- range $key := list "nodePort" "previousPort" }}
  {{- $pattern := get $external $key }}
  {{- if and $pattern (kindIs "string" $pattern) }}
    {{- range $zone := $.Values.zones }}
      {{- range until (int .brokers) }}
        {{- $id := add $zone.firstId . | toString }}
        {{- $port := include "rackspan.port" (list $pattern $id) }}
        {{- if gt (atoi $port) 65535 }}
          {{- fail (printf "external.%s is %s, which gives broker %s the port %s. Choose a pattern whose ports are in the cluster's range, usually 30000 to 32767." $key $pattern $id $port) }}
        {{- end }}
        {{- if eq (atoi $port) (int $external.bootstrapNodePort) }}
          {{- fail (printf "external.bootstrapNodePort is %s, which is the port of broker %s. Choose another one." $port $id) }}
        {{- end }}
        {{- with get $brokers $port }}
          {{- fail (printf "external.%s is %s, which gives the brokers %s and %s the port %s. Choose another pattern, such as 31{id}." $key $pattern . $id $port) }}
        {{- end }}
        {{- $_ := set $brokers $port $id }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
