{{- include "rackspan.checkValues" . }}
{{- include "rackspan.checkChanges" . -}}
# The settings of all nodes.
apiVersion: v1
kind: ConfigMap
metadata: {name: kafka-node}
data:
  {{- include "rackspan.settings" . | nindent 2 }}
  {{- with include "rackspan.ownSettings" . }}{{ trim . | nindent 2 }}{{ end }}
{{- if .Values.tls.secretName }}
---
# The settings of tools that run in the pods. They name the files of the Secrets.
apiVersion: v1
kind: ConfigMap
metadata: {name: kafka-client}
data:
  client.properties: |
    security.protocol={{ include "rackspan.protocol" . }}
    ssl.truststore.type=PEM
    ssl.truststore.location=/etc/kafka/secrets/tls/ca.crt
{{- if .Values.tls.clientAuth }}
    config.providers=dir
    config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
    ssl.keystore.type=PEM
    ssl.keystore.key=${dir:/etc/kafka/secrets/tls:tls.key}
    ssl.keystore.certificate.chain=${dir:/etc/kafka/secrets/tls:tls.crt}
{{- end }}
{{- if .Values.sasl.secretName }}
    sasl.mechanism=PLAIN
{{- end }}
{{- end }}
{{- if (.Values.serviceAccount).create }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ include "rackspan.serviceAccount" . | quote }}, annotations: {{ .Values.serviceAccount.annotations | default dict | toJson }}}
{{- end }}
---
# Nodes log only to the console, which Kubernetes rotates. Log files could fill their volume and get the pod evicted.
apiVersion: v1
kind: ConfigMap
metadata: {name: kafka-logging}
data:
  log4j2.yaml: |
    Configuration:
      Appenders:
        Console:
          name: console
          PatternLayout: {pattern: "[%d] %p %m (%c)%n"}
      Loggers:
        Root:
          level: info
          AppenderRef: [{ref: console}]
---
apiVersion: v1
kind: Service
metadata: {name: kafka, labels: {app.kubernetes.io/name: kafka}}
spec:  # the bootstrap address
  selector: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}
  ports: [{name: kafka, port: 9092, targetPort: kafka}]
---
apiVersion: v1
kind: Service
metadata: {name: kafka-brokers, labels: {app.kubernetes.io/name: kafka}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # brokers reach each other before they are ready
  selector: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}
  ports: [{name: kafka, port: 9092, targetPort: kafka}]
---
apiVersion: v1
kind: Service
metadata: {name: kafka-controllers, labels: {app.kubernetes.io/name: kafka}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # a quorum has to form before a controller is ready
  selector: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}
  ports: [{name: controller, port: 9093, targetPort: controller}]
---
# Node drains and the roller evict one broker at a time across all zones, and one controller.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kafka-brokers, labels: {app.kubernetes.io/name: kafka}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kafka-controllers, labels: {app.kubernetes.io/name: kafka}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}
---
# Only Kafka pods can reach the controller listener.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: kafka-controllers, labels: {app.kubernetes.io/name: kafka}}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}
  policyTypes: [Ingress]
  ingress:
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: kafka}}}]
      ports: [{port: controller}]
{{- if and .Values.monitoring.enabled (not (include "rackspan.limitsMetrics" .)) }}
    - ports: [{port: metrics}]
{{- end }}
