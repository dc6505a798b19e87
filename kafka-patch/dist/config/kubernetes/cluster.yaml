# Generated from the defaults of the Helm chart in config/kubernetes/chart.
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
# The settings of all nodes.
apiVersion: v1
kind: ConfigMap
metadata: {name: kafka-node}
data:
  RACKSPAN_CONTROLLERS: 0@kafka-controller-0.kafka-controllers:9093,1@kafka-controller-1.kafka-controllers:9093,2@kafka-controller-2.kafka-controllers:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_LOG_DIRS: /var/lib/kafka/data/log
  # The two minimums become cluster defaults at the first start. Later, change them with kafka-configs.sh and also here.
  KAFKA_MIN_INSYNC_RACKS: "2"
  KAFKA_MIN_INSYNC_REPLICAS: "2"
  KAFKA_DEFAULT_REPLICATION_FACTOR: "3"
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "3"
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "3"
  KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: "3"
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "2"
  KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: "2"
  # Unlike KAFKA_OPTS, these options do not reach tools that you run in the pod. A restarted pod has a new address, so the
  # JVM keeps addresses for only 5 s.
  EXTRA_ARGS: -name kafkaServer -loggc -Dsun.net.inetaddr.ttl=5 -javaagent:/opt/kafka/libs/jmx_prometheus_javaagent-1.0.1.jar=7071:/opt/kafka/config/jmx-exporter.yml
  KAFKA_SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS: "2000"
  KAFKA_SOCKET_CONNECTION_SETUP_TIMEOUT_MS: "1000"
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
