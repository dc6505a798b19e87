{{- /* The value `external` as JSON, with the defaults that reused values lack. */}}
{{- define "rackspan.external" -}}
{{- $external := dict "type" "NodePort" "host" "" "port" 9094 "annotations" dict "bootstrapAnnotations" dict }}
{{- $external = mergeOverwrite $external (deepCopy .Values.external) }}
{{- if and (eq $external.type "NodePort") (not $external.nodePort) }}{{ $_ := set $external "nodePort" "30{id}" }}{{ end }}
{{- toJson $external }}
{{- end }}

{{- /* The address that a broker advertises outside, with the variables of its pod. Takes `root` and its `zone`. */}}
{{- define "rackspan.externalAddress" -}}
{{- $external := include "rackspan.external" .root | fromJson }}
{{- $port := ternary $external.nodePort (int $external.port) (eq $external.type "NodePort") }}
{{- printf "%s:%v" $external.host $port | replace "{id}" "$(KAFKA_NODE_ID)" | replace "{zone}" .zone | replace "{hostIP}" "$(HOST_IP)" }}
{{- end }}

{{- define "rackspan.checkExternal" -}}
{{- $external := include "rackspan.external" . | fromJson }}
{{- if not (or .Values.sasl.secretName .Values.tls.clientAuth $external.allowUnauthenticated) }}
  {{- fail "external.enabled would let anyone who reaches its services read, write and delete all topics. Set up sasl or tls.clientAuth, or set external.allowUnauthenticated." }}
{{- end }}
{{- if not $external.host }}
  {{- fail "external.host is empty. Set it to the name by which clients reach each broker, such as kafka-{id}.example.com." }}
{{- end }}
{{- if and (eq $external.type "LoadBalancer") (or (not (contains "{id}" $external.host)) (contains "{hostIP}" $external.host)) }}
  {{- fail (printf "external.host is %s, but each broker's load balancer needs a name of its own. Use {id}, as in kafka-{id}.example.com." $external.host) }}
{{- end }}
{{- if $external.nodePort }}
  {{- range $zone := .Values.zones }}
    {{- range until (int .brokers) }}
      {{- $id := add $zone.firstId . | toString }}
      {{- $port := replace "{id}" $id $external.nodePort | atoi }}
      {{- if gt $port 65535 }}
        {{- fail (printf "external.nodePort is %s, which gives broker %s the port %d. Choose a pattern whose ports are in the cluster's range, usually 30000 to 32767." $external.nodePort $id $port) }}
      {{- end }}
      {{- if eq $port (int $external.bootstrapNodePort) }}
        {{- fail (printf "external.bootstrapNodePort is %d, which is the port of broker %s. Choose another one." $port $id) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
