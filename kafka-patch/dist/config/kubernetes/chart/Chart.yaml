apiVersion: v2
name: rackspan
description: Apache Kafka whose acknowledgement means that a record is in several zones
version: 4.3.1-6
appVersion: 4.3.1-6
kubeVersion: ">=1.32.0-0"
