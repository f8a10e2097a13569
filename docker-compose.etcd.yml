# Runs etcd as the services store-0 to store-2 of docker-compose.yml. See docs/internals/etcd.md.
#
#   echo COMPOSE_FILE=docker-compose.yml:docker-compose.etcd.yml >> .env
#   docker compose up --detach --wait

x-etcd: &etcd
  image: ${ETCD_IMAGE:-gcr.io/etcd-development/etcd:v3.6.8}
  pull_policy: missing
  command: [etcd]
  depends_on:
    etcd-volumes: { condition: service_completed_successfully }
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 10s
    timeout: 5s
  mem_limit: ${NESTOR_ETCD_MEMORY:-4g}

x-etcd-environment: &etcd-environment
  ETCD_DATA_DIR: /data/etcd
  ETCD_LOGGER: zap
  ETCD_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: https://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: store-0=https://store-0:2380,store-1=https://store-1:2380,store-2=https://store-2:2380
  ETCD_INITIAL_CLUSTER_STATE: ${NESTOR_ETCD_CLUSTER_STATE:-new}
  # A member that returns does not depose the leader. The default since etcd 3.5.
  ETCD_PRE_VOTE: 'true'
  # For the largest objects that the API accepts.
  ETCD_MAX_REQUEST_BYTES: '4194304'
  ETCD_QUOTA_BACKEND_BYTES: ${NESTOR_ETCD_QUOTA_BYTES:-2147483648}
  ETCD_ENABLE_GRPC_GATEWAY: 'false'
  ETCD_CERT_FILE: /run/identity/tls.crt
  ETCD_KEY_FILE: /run/identity/tls.key
  ETCD_TRUSTED_CA_FILE: /run/identity/ca.crt
  ETCD_CLIENT_CERT_AUTH: 'true'
  # All components and nodes have certificates of the same CA. Only the certificates of gateways and members have this name.
  ETCD_CLIENT_CERT_ALLOWED_HOSTNAME: store-client.nestor.invalid
  ETCD_PEER_CERT_FILE: /run/identity/tls.crt
  ETCD_PEER_KEY_FILE: /run/identity/tls.key
  ETCD_PEER_TRUSTED_CA_FILE: /run/identity/ca.crt
  ETCD_PEER_CLIENT_CERT_AUTH: 'true'
  ETCD_PEER_CERT_ALLOWED_CN: nestor:store
  # For the health check, and for `docker compose exec store-0 etcdctl`.
  ETCDCTL_ENDPOINTS: https://127.0.0.1:2379
  ETCDCTL_CACERT: /run/identity/ca.crt
  ETCDCTL_CERT: /run/identity/tls.crt
  ETCDCTL_KEY: /run/identity/tls.key

services:
  # Keeps a change of the variant from starting an empty cluster, and exits. etcd cannot write to its volumes until this
  # service has changed their owner. Nestor's store does not start in a directory that has etcd's folder `member`.
  etcd-volumes:
    image: ${NESTOR_IMAGE:-nestor:local}
    pull_policy: never
    user: '0:0'
    read_only: true
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE]
    security_opt: ['no-new-privileges:true']
    network_mode: none
    volumes:
      - state-0:/state/0
      - state-1:/state/1
      - state-2:/state/2
      - etcd-0:/etcd/0
      - etcd-1:/etcd/1
      - etcd-2:/etcd/2
    environment:
      OWNER: '${NESTOR_UID:-1000}:${NESTOR_UID:-1000}'
    entrypoint: [sh, -ec]
    command:
      - |
        for n in 0 1 2; do
          if [ -e /state/$$n/wal ]; then
            echo "The volume state-$$n has the data of Nestor's store, which etcd cannot read. Start without docker-compose.etcd.yml." >&2
            exit 1
          fi
        done
        mkdir -p /state/0/member /state/1/member /state/2/member
        chown "$$OWNER" /etcd/0 /etcd/1 /etcd/2

  store-0:
    <<: *etcd
    volumes: ['etcd-0:/data']
    environment:
      <<: *etcd-environment
      ETCD_NAME: store-0
      ETCD_ADVERTISE_CLIENT_URLS: https://store-0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://store-0:2380

  store-1:
    <<: *etcd
    volumes: ['etcd-1:/data']
    environment:
      <<: *etcd-environment
      ETCD_NAME: store-1
      ETCD_ADVERTISE_CLIENT_URLS: https://store-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://store-1:2380

  store-2:
    <<: *etcd
    volumes: ['etcd-2:/data']
    environment:
      <<: *etcd-environment
      ETCD_NAME: store-2
      ETCD_ADVERTISE_CLIENT_URLS: https://store-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://store-2:2380

volumes:
  etcd-0:
  etcd-1:
  etcd-2:
