{{- if (.Values.external).enabled }}
{{- $external := include "rackspan.external" . | fromJson }}
{{- $selector := "app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker" }}
# The bootstrap address for clients outside Kubernetes.
apiVersion: v1
kind: Service
metadata: {name: kafka-external, labels: {app.kubernetes.io/name: kafka}, annotations: {{ toJson $external.bootstrapAnnotations }}}
spec:
  type: {{ $external.type }}
  selector: { {{- $selector -}} }
  ports: [{name: external, port: {{ int $external.port }}, targetPort: 9094{{ with $external.bootstrapNodePort }}, nodePort: {{ int . }}{{ end }}}{{ include "rackspan.previousPort" (list $external "") }}]
  {{- with $external.serviceSpec }}{{ toYaml . | nindent 2 }}{{ end }}
{{- range $zone := .Values.zones }}
{{- range until (int .brokers) }}
{{- $id := add $zone.firstId . | toString }}
---
apiVersion: v1
kind: Service
metadata:
  name: kafka-{{ $zone.name }}-{{ $id }}-external
  labels: {app.kubernetes.io/name: kafka}
  annotations: {{ toJson $external.annotations | replace "{id}" $id | replace "{zone}" $zone.zone }}
spec:
  type: {{ $external.type }}
  publishNotReadyAddresses: true  # a broker can lead partitions before it is ready, and while it shuts down
  selector: { {{- $selector }}, statefulset.kubernetes.io/pod-name: kafka-{{ $zone.name }}-{{ $id }}}
  ports: [{name: external, port: {{ int $external.port }}, targetPort: 9094{{ with $external.nodePort }}, nodePort: {{ include "rackspan.port" (list . $id) }}{{ end }}}{{ include "rackspan.previousPort" (list $external $id) }}]
  {{- with $external.serviceSpec }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
