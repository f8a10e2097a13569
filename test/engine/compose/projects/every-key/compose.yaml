# Has every key that Nestor honours, with a value that is not its default.
version: '3.9'
name: every-key-project
include:
  - path: shared/included.yaml
    project_directory: ./
    env_file: shared/variables.txt
services:
  web:
    image: example/web:1
    build:
      context: shared
      dockerfile: web.Dockerfile
      args: { MODE: production }
      labels: { team: shop }
      target: final
      tags: [example/web:stable]
      network: host
      no_cache: true
      pull: true
      cache_from: [example/web:0]
      extra_hosts: { mirror: 192.0.2.7 }
      shm_size: 128m
      secrets:
        - { source: token, target: npm, mode: 0400 }
        - { source: password, target: by-user, uid: '1' }
        - { source: password, target: by-group, gid: '1' }
      additional_contexts: { base: 'docker-image://alpine', assets: ./shared }
    pull_policy: always
    platform: linux/arm64
    logging: { driver: none }
    entrypoint: /start --now
    command: [serve, '$$(hostname)']
    working_dir: /srv
    environment: { PORT: 80, DEBUG: false }
    env_file:
      - { path: shared/variables.txt, format: raw }
      - { path: missing.txt, required: false }
    init: true
    stdin_open: true
    tty: true
    labels: { tier: front, rule: 'Host(`shop`)' }
    label_file: shared/variables.txt
    annotations: [owner=shop]
    depends_on:
      db: { condition: service_healthy, restart: true, required: false }
    healthcheck: { test: exit 0, interval: 10s, timeout: 2s, retries: 5, start_period: 1m, start_interval: 1s }
    restart: always
    pre_start:
      - command: migrate
        image: example/tools
        working_dir: /migrations
        environment: { STEP: all }
        user: '5'
        privileged: true
        per_replica: false
    post_start: [{ command: warm-up, user: root, working_dir: /cache, environment: { LEVEL: full } }]
    pre_stop: [{ command: drain, user: root, working_dir: /run, environment: { WAIT: '5' } }]
    stop_signal: SIGINT
    stop_grace_period: 1m
    container_name: shop_web
    hostname: front
    links: ['db:database']
    networks:
      front: { aliases: [www] }
      back:
      outside:
    ports:
      - { target: 53, published: '5353', host_ip: 127.0.0.1, protocol: udp, name: dns, app_protocol: dns }
      - { target: 7000, published: '7000', app_protocol: grpc }
    expose: [9000]
    extra_hosts: ['legacy:192.0.2.9']
    dns_search: example.test
    dns_opt: ['timeout:1']
    volumes:
      - { type: volume, source: data, target: /data, read_only: true, volume: { nocopy: true } }
      - { type: volume, source: old, target: /old, volume: { subpath: part } }
      - { type: bind, source: ./absent, target: /host, bind: { create_host_path: true, propagation: rslave } }
      - { type: bind, source: ./shared, target: /shared, bind: { create_host_path: false } }
      - { type: tmpfs, target: /cache, tmpfs: { size: 10m } }
      - { type: image, source: example/assets, target: /assets, image: { subpath: public } }
      - exported:/exported
      - plain:/plain
    configs:
      - { source: page, target: /index.html, mode: 0440 }
      - { source: from-file, uid: '1' }
      - { source: from-variable, gid: '1' }
      - theirs
    secrets:
      [{ source: token, target: api-token, mode: 0400 }, { source: password, uid: '1' }, { source: vault, gid: '1' }]
    tmpfs: /run/lock
    shm_size: 1g
    read_only: true
    user: '1000:1000'
    group_add: [44]
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    sysctls: { net.ipv4.tcp_syncookies: 0 }
    ipc: host
    cpus: 0.5
    mem_limit: 512m
    mem_reservation: 64m
  db:
    extends: { file: shared/included.yaml, service: cache }
    healthcheck: { test: [CMD, 'true'] }
    networks: [back]
    volumes_from: [cache]
    privileged: true
    pid: host
    cpu_quota: 25000
    cpu_period: 50000
    pids_limit: 100
  worker:
    image: example/worker
    build: { dockerfile_inline: FROM scratch }
    healthcheck: { test: 'true', disable: true }
    ports: [{ target: 80, published: '8080', mode: host, x-nestor: { public: true } }]
    deploy:
      replicas: 3
      labels: { cost: high }
      endpoint_mode: vip
      resources: { limits: { cpus: '2', memory: 1g, pids: 50 }, reservations: { cpus: '0.25', memory: 32m } }
      placement:
        constraints: [node.labels.disk == ssd]
        preferences: [{ spread: node.labels.zone }]
        max_replicas_per_node: 1
      restart_policy: { condition: on-failure, max_attempts: 2 }
      update_config: { parallelism: 2, delay: 5s, order: start-first, failure_action: rollback }
  agent: { image: example/agent, network_mode: host, deploy: { mode: global }, x-nestor: { public: true } }
  batch: { image: example/batch, scale: 2, restart: 'on-failure:2' }
  debug: { image: example/debug, profiles: [debug] }
networks:
  front: { name: public, labels: { zone: dmz }, driver: bridge, driver_opts: { com.docker.network.driver.mtu: '1400' } }
  back: { internal: true, attachable: true }
  outside: { external: { name: proxy } }
volumes:
  data: { name: shop-data, labels: { backup: daily } }
  old: { external: { name: older } }
  exported: { driver_opts: { type: nfs, o: addr=192.0.2.3, device: ':/export' } }
  plain: { driver: local }
configs:
  page: { content: Hello, name: front-page, labels: { kind: page } }
  from-file: { file: shared/variables.txt }
  from-variable: { environment: TOKEN }
  theirs: { external: { name: their-config } }
secrets:
  token: { environment: TOKEN, name: api-token, labels: { kind: token } }
  password: { file: shared/variables.txt }
  vault: { external: { name: their-secret } }
