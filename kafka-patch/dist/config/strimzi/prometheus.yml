# A Prometheus scrape job for the brokers and controllers of Strimzi, in every namespace. It sets the labels that the
# alerts in ../monitoring need. It needs Prometheus 2.35 or later, with permission to list and watch pods and nodes.
scrape_configs:
  - job_name: kafka-strimzi
    kubernetes_sd_configs:
      - role: pod
        attach_metadata: {node: true}
        selectors:
          - {role: pod, label: "strimzi.io/kind=Kafka,strimzi.io/component-type=kafka"}
    relabel_configs:
      - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: tcp-prometheus, action: keep}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_label_strimzi_io_cluster], target_label: cluster}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: node}
      - {source_labels: [__meta_kubernetes_node_label_topology_kubernetes_io_zone], target_label: rack}
