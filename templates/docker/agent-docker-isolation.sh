# This part of agent-docker.sh only exists in an isolated cluster. Any network with its own way out could become the task's
# default route, past the cluster's router. servers/mesos/src/agent/docker/isolation.ts has the same rule.
refuse_network() {
  say "$1, which an isolated cluster forbids"
  exit 125
}

case $joins in
  "$network" | none | "container:$holder") ;;
  container:*)
    owner=$("$real" inspect --type=container \
      --format '{{index .Config.Labels "devcluster.cluster"}} {{index .Config.Labels "devcluster.kind"}}' -- "${joins#*:}")
    case $owner in
      "$cluster node" | "$cluster holder" | "$cluster service" | "$cluster task") ;;
      *) refuse_network "the network '$joins' isn't that of a node or a task of this cluster" ;;
    esac
    ;;
  *)
    traits=$("$real" network inspect --format '{{.Driver}} {{.Internal}}' -- "$joins") || exit 125
    if [ "$traits" != 'bridge true' ]; then refuse_network "the Docker network '$joins' has its own way out"; fi
    ;;
esac

