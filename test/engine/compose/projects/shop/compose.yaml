x-quick: &quick { interval: 1s, timeout: 10s, retries: 90 }

services:
  proxy:
    image: nestor-test/servers
    command: nginx -c /etc/shop.conf -e stderr
    restart: unless-stopped
    ports: ['127.0.0.1:28080:80']
    configs: [{ source: nginx, target: /etc/shop.conf }]
    networks: [front]
    depends_on:
      node_app: { condition: service_healthy }

  node_app:
    image: nestor.local/node
    command: [node, /app/server.js]
    init: true
    environment:
      GREETING: ${GREETING:-Hello} $$(HOSTNAME) $$$$
    secrets: [key]
    volumes: ['./app:/app:ro']
    networks: [front, back]
    ports: ['28081:3000']
    healthcheck: { <<: *quick, test: cat /tmp/listening }
    deploy: { replicas: 2 }
    depends_on:
      migrate: { condition: service_completed_successfully }
      redis: { condition: service_started }

  migrate:
    image: nestor-test/servers
    command: psql -h db -U postgres -c 'create table if not exists visits (at timestamp)'
    networks: [back]
    depends_on:
      db: { condition: service_healthy }

  db:
    image: nestor-test/servers
    container_name: Shop_DB
    user: postgres
    stop_grace_period: 30s
    entrypoint: /var/lib/postgresql/start
    shm_size: 128m
    volumes: ['db_data:/var/lib/postgresql']
    networks: [back]
    healthcheck: { <<: *quick, test: [CMD, pg_isready, -h, 127.0.0.1] }

  redis:
    image: nestor-test/servers
    command: redis-server --protected-mode no --save ''
    restart: always
    networks:
      back: { aliases: [cache.internal] }

  built:
    build: app
    image: nestor-test/built
    command: cat /version
    profiles: [built]

networks:
  front:
  back: { internal: true }
volumes:
  db_data:
secrets:
  key: { environment: SHOP_KEY }
configs:
  nginx:
    content: |
      daemon off;
      user root root;
      pid /tmp/nginx.pid;
      events {}
      http {
        access_log /dev/null;
        server { listen 80; location / { proxy_pass http://node_app:3000; } }
      }
