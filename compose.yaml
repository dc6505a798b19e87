# Three racks with a broker each, only to try it: brokers are controllers too, and clients on this machine find them at
# localhost:19092, :29092 and :39092.
#
#     docker build -t rackspan -f Dockerfile build/dist/rackspan-kafka_2.13-4.3.1-6
#     docker compose up --wait
#     docker compose exec a kafka-topics.sh --bootstrap-server a:9092 --create --topic t --replication-factor 3 \
#       --config min.insync.replicas=2 --config min.insync.racks=3
#     docker compose kill c
#     docker compose exec a kafka-topics.sh --bootstrap-server a:9092 --describe --under-min-rack-isr-partitions
#     docker compose down --volumes --timeout 1  # discards the data, so it need not wait for a clean shutdown
#
# Where there is no registry: `./rackspan image`, and IMAGE=<what it prints> docker compose up --wait
x-service: &service
  image: ${IMAGE:-rackspan}
  stop_grace_period: 7m  # a broker waits up to 5 minutes for a controller, then flushes its logs
x-node: &node
  CLUSTER_ID: rackspan-compose-try-0
  KAFKA_HEAP_OPTS: -Xmx512m
  KAFKA_PROCESS_ROLES: broker,controller
  RACKSPAN_CONTROLLERS: 1@a:9093,2@b:9093,3@c:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_LISTENERS: INSIDE://:9092,CONTROLLER://:9093,OUTSIDE://:19092
services:
  a:
    <<: *service
    hostname: a
    environment: {<<: *node, KAFKA_NODE_ID: 1, KAFKA_BROKER_RACK: a, KAFKA_ADVERTISED_LISTENERS: "INSIDE://a:9092,CONTROLLER://a:9093,OUTSIDE://localhost:19092"}
    ports: ["127.0.0.1:19092:19092"]
    volumes: ["data-a:/var/lib/kafka/data"]
  b:
    <<: *service
    hostname: b
    environment: {<<: *node, KAFKA_NODE_ID: 2, KAFKA_BROKER_RACK: b, KAFKA_ADVERTISED_LISTENERS: "INSIDE://b:9092,CONTROLLER://b:9093,OUTSIDE://localhost:29092"}
    ports: ["127.0.0.1:29092:19092"]
    volumes: ["data-b:/var/lib/kafka/data"]
  c:
    <<: *service
    hostname: c
    environment: {<<: *node, KAFKA_NODE_ID: 3, KAFKA_BROKER_RACK: c, KAFKA_ADVERTISED_LISTENERS: "INSIDE://c:9092,CONTROLLER://c:9093,OUTSIDE://localhost:39092"}
    ports: ["127.0.0.1:39092:19092"]
    volumes: ["data-c:/var/lib/kafka/data"]
volumes: {data-a: {}, data-b: {}, data-c: {}}
