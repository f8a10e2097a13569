#!/bin/sh
# Writes a root file system with this machine's PostgreSQL, Redis and nginx to the tar archive $1. Needs root.
set -eu
umask 022

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
"$(dirname "$0")/../../../examples/postgres/image.sh" | tar -C "$root" -x
mkdir -p "$root/var/lib/nginx" "$root/var/lib/postgresql"
printf 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n' >"$root/etc/passwd"
printf 'root:x:0:\npostgres:x:999:\n' >"$root/etc/group"
for program in redis-server nginx busybox cp; do cp -L "$(command -v "$program")" "$root/bin"; done
ldd "$root"/bin/* 2>/dev/null | sed -n 's/^[^/]*\(\/[^ ]*\) (0x.*/\1/p' | sort -u | xargs cp -L --parents -t "$root"

# The script is in the directory of the volume, so the server starts only if the volume gets the image's files and owner.
cat >"$root/var/lib/postgresql/start" <<'SCRIPT'
#!/bin/sh
set -e
export PGDATA=/var/lib/postgresql/data
if [ ! -d $PGDATA ]; then
  initdb --auth=trust --no-sync
  echo 'host all all all trust' >>$PGDATA/pg_hba.conf
fi
exec postgres -h '*' -k /tmp
SCRIPT
chmod 700 "$root/var/lib/postgresql" "$root/var/lib/postgresql/start"
chown -R 999:999 "$root/var/lib/postgresql"
tar -C "$root" --numeric-owner -cf "$1" .
