# An image for Strimzi's Kafka pods. Build it in the unpacked distribution, with BuildKit or Buildah:
#
#     docker build -t rackspan-strimzi:4.3.1-6 --build-arg BASE=IMAGE -f config/strimzi/Dockerfile .
#
# BASE has no default, because it must be the Kafka image of your operator's release. See docs/operations/strimzi.md.
ARG BASE
FROM ${BASE}
USER root
RUN --mount=type=bind,target=/tmp/rackspan bash /tmp/rackspan/config/strimzi/install.bash /opt/kafka
USER 1001
