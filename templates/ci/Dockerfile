# A cluster in a container: one node with the standard ports at the container's address. From the folder of the unpacked
# or installed package:
#
#   docker build -f templates/ci/Dockerfile -t devcluster .
#   docker run --rm --init -p 127.0.0.1:8080:8080 -p 127.0.0.1:5050:5050 -p 127.0.0.1:2181:2181 devcluster
#
# Everybody who reaches these ports can run commands in the container.
# It is healthy when Marathon leads, and its log says then `ready: MARATHON_URL=…`. SIGTERM shuts it down gracefully.
# Each start creates an empty cluster, also after `docker kill`.
ARG BASE=node:26-slim
FROM ${BASE}
COPY package.json LICENSE /opt/devcluster/
COPY bin /opt/devcluster/bin
COPY dist /opt/devcluster/dist
COPY templates /opt/devcluster/templates
ENV XDG_STATE_HOME=/var/lib/devcluster \
    DEVCLUSTER_CONFIG=/opt/devcluster/templates/ci/devcluster.yml
EXPOSE 2181 5050 5051 8080 53/udp 53/tcp 8123
HEALTHCHECK --interval=2s --timeout=5s --start-period=30s --retries=3 \
  CMD ["node", "/opt/devcluster/templates/ci/healthcheck.mjs"]
ENTRYPOINT ["node", "/opt/devcluster/bin/devcluster.js", "run", "--cluster", "ci"]
