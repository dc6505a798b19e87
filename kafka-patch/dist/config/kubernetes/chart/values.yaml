# The defaults give three controllers and six brokers in three zones. docs/operations/kubernetes.md describes each value.
enabled: true  # for the `condition` of a chart that depends on this one

image:
  repository: rackspan
  tag: ""  # the chart's version by default
  pullPolicy: IfNotPresent
  pullSecrets: []

# Each zone is a rack, with the StatefulSet kafka-NAME. `zone` is the label topology.kubernetes.io/zone of its machines.
# Its brokers have the node ids from firstId on. Only `brokers` can change later.
zones:
  - {name: a, zone: zone-a, firstId: 100, brokers: 2}
  - {name: b, zone: zone-b, firstId: 200, brokers: 2}
  - {name: c, zone: zone-c, firstId: 300, brokers: 2}
# Set this for an upgrade that removes brokers or a zone, after you have moved their replicas.
allowBrokerRemoval: false
removalCheck: {enabled: true}  # a hook that rejects an upgrade or rollback that removes a broker with replicas

# The two minimums become cluster defaults at the first start. Later, change them with kafka-configs.sh and also here.
minInsyncRacks: 2
minInsyncReplicas: 2
replicationFactor: 3  # of internal topics, and the default of other topics
settings:  # more settings of all nodes, such as log.retention.hours: 24
  # A replaced pod's former address never answers, and Kafka would wait 10 to 30 s before it tries the new one.
  socket.connection.setup.timeout.ms: 1000
  socket.connection.setup.timeout.max.ms: 2000
settingsSecretName: ""  # a Secret with KAFKA_ variables, for settings that are secret

brokers:
  heap: 1g
  resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 2Gi}}
  storage: {size: 100Gi, className: "", volumes: 1}
  nodeSelector: {}
  tolerations: []

controllers:
  replicas: 3
  zones: []  # where they may run, each in a zone of its own; any zone by default
  heap: 512m
  resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 1Gi}}
  storage: {size: 10Gi, className: ""}
  nodeSelector: {}
  tolerations: []

openShift: false  # leaves the user and group ids of all pods to the platform
# Of all pods. Set a field to null to remove it.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}

# Of all pods. The sections `brokers` and `controllers` also take these two, and the four lists below.
podLabels: {}
priorityClassName: ""

# Of brokers and controllers. A change restarts them.
podAnnotations: {}
serviceAccount: {create: false, name: "", annotations: {}, automount: false}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []

# A listener that only brokers use. A running cluster first needs an upgrade with `used: false`.
replicationListener: {enabled: false, used: true}
dnsCacheSeconds: 30  # how long the cluster's DNS caches a pod's address

# The other namespaces whose pods may reach the brokers, or ["*"]. By default all with sasl or tls.clientAuth, else none.
allowedNamespaces: null

tls:
  secretName: ""  # a Secret with tls.crt, tls.key (PKCS #8) and ca.crt
  clientAuth: false  # require certificates of clients and nodes

sasl:
  secretName: ""  # a Secret with jaas.conf
  superUsers: [admin]

# A listener for clients outside Kubernetes, with the TLS and SASL above and a Service for each broker.
external:
  enabled: false
  type: NodePort  # or LoadBalancer
  host: ""  # the name that each broker advertises, with {id}, {zone} or {hostIP}, such as kafka-{id}.example.com
  port: 9094  # of the Services
  nodePort: ""  # of each broker; "300{slot}" for the type NodePort by default, which gives broker 100 the port 30014
  previousPort: ""  # the former nodePort or port, which stays open while the roller applies a change of it
  bootstrapNodePort: 0  # of the Service kafka-external; Kubernetes chooses it by default
  annotations: {}  # of each broker's Service, with {id} or {zone}
  bootstrapAnnotations: {}
  serviceSpec: {}  # more fields of all these Services, such as loadBalancerSourceRanges
  allowUnauthenticated: false

monitoring:
  enabled: true  # the JMX exporter
  allowedNamespaces: null  # the other namespaces that may read the metrics, such as that of Prometheus, or ["*"]
  podMonitor: {enabled: false, labels: {}}  # for the Prometheus Operator

roller:
  enabled: true
  acceptTopics: []  # topics that may be unavailable while a broker restarts
  resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {memory: 512Mi}}

autopilot:
  enabled: false
  policy: {}  # as in config/autopilot/policy.yaml
  saslSecretName: ""  # a jaas.conf with a user of its own; sasl.secretName by default
  resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 512Mi}}
