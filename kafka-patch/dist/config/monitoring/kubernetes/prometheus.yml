# A Prometheus scrape job for the pods of config/kubernetes, in every namespace. It needs Prometheus 2.35 or later, with
# permission to list and watch pods and nodes.
scrape_configs:
  - job_name: kafka
    kubernetes_sd_configs:
      - role: pod
        attach_metadata: {node: true}
        selectors:
          - {role: pod, label: "app.kubernetes.io/name=kafka,app.kubernetes.io/component in (broker,controller)"}
    relabel_configs:
      - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics, action: keep}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: node}
      # A controller's pod does not name its zone, so the rack comes from the machine.
      - {source_labels: [__meta_kubernetes_node_label_topology_kubernetes_io_zone], target_label: rack}
  # The pods of config/autopilot. In the brokers' job, a running autopilot would hide the loss of its rack.
  - job_name: kafka-autopilot
    kubernetes_sd_configs:
      - role: pod
        selectors:
          - {role: pod, label: "app.kubernetes.io/name=kafka-autopilot"}
    relabel_configs:
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: node}
