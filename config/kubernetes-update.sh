#!/bin/sh
# Restarts the pods of kubernetes.yaml that are out of date, and never one while another is down.
# Run it after `kubectl apply`, `kubectl set image` or `kubectl rollout restart`:
#
#   sh kubernetes-update.sh [NAMESPACE]
#
# It evicts pods instead of deleting them, so Kubernetes refuses what the disruption budget forbids.
# Once a pod is ready, it records that the cluster exists, in the ConfigMap synod-founded.
# You can stop it and run it again at any time.
set -eu

if [ $# -gt 1 ] || [ "${1:-}" != "${1:+${1#-}}" ]; then
  echo "usage: sh $0 [NAMESPACE]" >&2
  exit 2
fi
namespace=$(kubectl ${1:+--namespace "$1"} get statefulset synod -o 'jsonpath={.metadata.namespace}')
get() { kubectl --namespace "$namespace" get "$@"; }
# Without the PodDisruptionBudget, every eviction would be allowed.
get poddisruptionbudget synod >/dev/null

said=
say() {
  [ "$1" = "$said" ] || echo "$1"
  said=$1
}

evict() {
  echo "{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"$1\"}}" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f - 2>&1
}

while :; do
  state=$(get statefulset synod -o 'jsonpath={.metadata.generation}:{.status.observedGeneration}:{.status.updateRevision}:{.spec.replicas}:{.status.updatedReplicas}:{.status.readyReplicas}')
  IFS=: read -r generation observed revision replicas updated ready <<END
$state
END
  if [ "${ready:-0}" != 0 ] && [ -z "$(get configmap synod-founded --ignore-not-found -o name)" ]; then
    kubectl --namespace "$namespace" create configmap synod-founded --from-literal=mayFound=false
  fi
  if [ "$generation" = "$observed" ]; then
    old=$(get pods -l "app=synod,controller-revision-hash,controller-revision-hash!=$revision" \
      -o 'jsonpath={range .items[*]}{.metadata.name}:{.metadata.deletionTimestamp} {end}')
    [ -n "$old" ] || [ "$updated:$ready" != "$replicas:$replicas" ] || break
    say "${updated:-0} of $replicas pods are up to date, and ${ready:-0} are ready"
    for pod in $old; do
      # The pod is already terminating.
      [ -z "${pod#*:}" ] || continue
      if response=$(evict "${pod%:}"); then
        echo "restarting ${pod%:}"
        break
      fi
      case $response in
        *'disruption budget'* | *NotFound*) ;;
        *) echo "$response" >&2 && exit 1 ;;
      esac
    done
  fi
  sleep 2
done
echo "all $replicas pods are up to date and ready"
