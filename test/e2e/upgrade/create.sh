#!/usr/bin/env bash
# Creates the data directory and the list of objects of an old version. README.md has the usage.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
[ -v INSIDE ] || INSIDE=1 exec unshare --uts --net "$0" "$@"
old=$(realpath "$1") target=$(realpath -m "$2")

# A machine of its own, so that neither a real host name nor a real address is recorded.
hostname old-node
ip link set lo up
ip link add eth0 type veth peer name eth1
ip address add 192.0.2.10/24 dev eth0
ip link set eth0 up
ip link set eth1 up
ip route add default via 192.0.2.1

NESTOR_HOME=$(mktemp -d)
export NESTOR_HOME KUBECONFIG=$NESTOR_HOME/kubeconfig
up() { KUBECONFIG=/dev/null node "$old/bin/nestor" up --runtime fake --detach; }
down() { node "$old/bin/nestor" down; }
mkdir -p "$target"

# A local volume, history and logs need a real pod.
if node "$old/bin/nestor" up --help | grep -q -- --dashboard; then
  KUBECONFIG=/dev/null node "$old/bin/nestor" up --runtime native --dashboard --logs --detach
  sleep 5
  kubectl apply --server-side -f "$here/with-data.yaml"
  kubectl wait --for=condition=Ready pod/writer --timeout=60s
  kubectl annotate secret copied example.com/password='not a secret either'
  kubectl label secret copied team=office --overwrite
  # Until the pod's usage is stored.
  sleep 90
  kubectl delete pod/writer secret/copied
  sleep 10
  pg_dump --host "$NESTOR_HOME/postgres/socket" --username nestor --schema dashboard --schema logs --inserts --no-owner postgres |
    grep -vE '^($|--|\\|SET |SELECT pg_catalog.set_config)' >"$target/postgres.sql"
  down
  # PostgreSQL's files suit only one major version. The runtime creates the others again.
  rm -r "$NESTOR_HOME"/{postgres,images,native}
  # The next start saves settings without the dashboard.
  rm -f "$NESTOR_HOME"/{cluster.yaml,nestor.last}
fi

up
kubectl apply --server-side -f "$here/objects.yaml"
kubectl -n shop create configmap large --from-literal=text="$(node -p "'Größe ✓ '.repeat(10_000)")"
kubectl -n shop rollout status deployment/web --timeout=30s
kubectl -n shop set image deployment/web web=example.com/web:2
kubectl -n shop rollout status deployment/web --timeout=30s
kubectl -n shop label configmap unicode changed=once
kubectl -n shop delete configmap deleted
kubectl -n shop delete configmap being-deleted --wait=false
down

# Compaction, and a snapshot in place of the log's beginning.
STORE_DATA_DIR=$NESTOR_HOME/store STORE_SNAPSHOT_BYTES=1000000 LISTEN_ADDRESS=127.0.0.1:2379 node "$old/dist/apps/store/main.js" &
store=$!
export ETCDCTL_API=3
until etcdctl get x >/dev/null 2>&1; do sleep 0.2; done
for _ in 1 2 3; do etcdctl put filler "$(node -p "'x'.repeat(100_000)")"; done
etcdctl del filler
etcdctl compact "$(etcdctl get x --write-out=fields | awk -F: '/Revision/ { print $2 + 0 }')"
sleep 2
kill $store
wait $store || true

# Then a log behind the snapshot.
up
kubectl -n shop label configmap unicode changed=twice --overwrite
kubectl -n shop create configmap late --from-literal=a=b
kubectl -n shop wait --for=condition=Ready pod --all --timeout=30s
sleep 5
node "$here/list-objects.mjs" >"$target/objects.json"
down
ls -lR "$NESTOR_HOME"
tar --create --sort=name --owner=0 --group=0 --numeric-owner --exclude='nestor.*' --directory "$NESTOR_HOME" . | gzip -9 >"$target/data.tar.gz"
rm -r "$NESTOR_HOME"
