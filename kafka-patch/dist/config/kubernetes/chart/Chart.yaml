apiVersion: v2
name: rackspan
description: Apache Kafka whose acknowledgement means that a record is in several zones
version: 4.3.1-5
appVersion: 4.3.1-5
kubeVersion: ">=1.32.0-0"
