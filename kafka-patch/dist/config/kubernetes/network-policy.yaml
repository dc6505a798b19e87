# Generated from the defaults of the Helm chart in config/kubernetes/chart.
# Only these namespaces reach the brokers. To admit clients of another one, add a namespaceSelector to the first rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: kafka-brokers, labels: {app.kubernetes.io/name: kafka}}
spec:
  # The last label leaves out pods of 4.3.1-5 and earlier, so that applying this file cuts off no running client.
  podSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker, rackspan.io/defaults: "6"}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: kafka}]
      from:
        - podSelector: {}  # the brokers' own namespace
    - ports: [{port: metrics}]
    # A named port matches only pods that have it, so this also covers outdated ones while the listener is removed.
    - ports: [{port: replication}]
      from: [{podSelector: {}}]
