#!/usr/bin/env bash
# Saves one Compose project in each form that an old version has for it. README.md has the usage.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
[ -v INSIDE ] || INSIDE=1 exec unshare --uts --net --mount "$0" "$@"
old=$(realpath "$1") target=$(realpath "$2")

# The first machine of test/server/servers-lab.ts.
hostname host1
ip link set lo up
ip link add eth0 up type veth peer name eth1
ip link set eth1 up
ip address add 10.0.0.11/24 dev eth0
ip route add default via 10.0.0.1
disk=$(mktemp -d)
trap 'rm -rf "$disk"' EXIT
mount --bind "$disk" /var/lib
cd /var/lib
cp "$here/compose.yaml" .
echo 'the key of the old backup' >backup.key

export NESTOR_HOME=/var/lib/nestor KUBECONFIG=/dev/null
nestor() { node "$old/bin/nestor" "$@"; }
# Leaves out logs, and what the runtime creates again.
pack() {
  tar --create --sort=name --numeric-owner --exclude={'./nestor.*',./images,./native,logs,pods} --directory nestor . | gzip -9 >"$target/$1"
}
serve() {
  : >output
  node "$old/bin/nestor" server "$@" --address 10.0.0.11 --foreground >output &
  until grep 'is ready' output; do kill -0 $!; sleep 1; done
}

nestor up --detach --runtime native
nestor compose up
nestor compose exec -T app node -e "fs.writeFileSync('/data/note', 'Füße, 店')" </dev/null
nestor snapshot save --images none ./snapshot.tar
gzip -9 <snapshot.tar >"$target/snapshot.tar.gz"
nestor down
pack compose.tar.gz

echo 'backupKeyFile: /var/lib/backup.key' >>nestor/cluster.yaml
serve init
nestor server backup
cp nestor-backups/*.enc "$target/backup.tar.enc"
nestor server leave --force --delete-volumes
wait

serve restore nestor-backups/*.enc --key-file backup.key
kill $!
wait
pack server.tar.gz
nestor server leave --force --delete-volumes
