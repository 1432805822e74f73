# DistributedLog in a container: the two programs, the libraries they need and nothing else; no shell, not root.
#
#   docker build -t dlog -f deploy/docker/Dockerfile .
#   docker run -p 9092:9092 -p 127.0.0.1:9644:9644 -e DLOG_CONSOLE_ACCESS=all -v dlog:/data dlog
#   docker exec CONTAINER dlog topic list
#
# Settings are environment variables: DLOG_LOG_RETENTION_MS is log.retention.ms.
#
# The target `kafka` is a second image, with a shell, that stands in for apache/kafka, confluentinc/cp-kafka and
# bitnami/kafka (docs/containers.md):
#
#   docker build -t dlog-kafka --target kafka -f deploy/docker/Dockerfile .
ARG BASE=debian:12-slim
FROM ${BASE} AS build
COPY tools/deps.sh /
RUN /deps.sh build
COPY . /source
WORKDIR /source
RUN deploy/docker/build.sh /image

FROM build AS build-kafka
RUN tools/deps.sh image && deploy/kafka/build.sh /image

FROM scratch AS kafka
COPY --from=build-kafka /image /
ENV PATH=/usr/bin:/opt/kafka/bin
USER 1000:0
WORKDIR /home/appuser
VOLUME /var/lib/kafka/data
EXPOSE 9092
HEALTHCHECK --interval=2s --timeout=5s --start-period=10m --retries=15 CMD ["dlog-health"]
CMD ["/etc/kafka/docker/run"]

FROM scratch AS dlog
COPY --from=build /image /
# Other containers reach the broker, and so does the machine that runs it if 9092 is published as 9092. For other clients
# set DLOG_ADVERTISED_LISTENERS to what they connect to, such as PLAINTEXT://broker.example.com:9092.
ENV DLOG_LOG_DIRS=/data \
    DLOG_LISTENERS=PLAINTEXT://0.0.0.0:9092 \
    DLOG_HTTP_LISTENERS=0.0.0.0:9644 \
    DLOG_GRPC_LISTENERS=0.0.0.0:9095
USER 65532:65532
VOLUME /data
EXPOSE 9092 9093 9095 9644
ENTRYPOINT ["/usr/bin/dlogd"]
