include: [team/team.yaml]
x-defaults: &defaults
  restart: unless-stopped
  environment: &variables { LEVEL: info, RATIO: 1.10, MASK: 022, BIG: 100000000.0, 'ON': yes, FLAG: True, INHERITED }
services:
  web:
    <<: *defaults
    extends: { file: base/base.yaml, service: server }
    command: sh -c "echo $$HOME 'a  b'" \"quoted\" ""
    environment:
      <<: [{ LEVEL: debug }, *variables]
      NESTED: ${UNSET:-${TAG}-{x}} ${EMPTY-unused}${EMPTY:-empty} ${TAG:+set} $TAG $ $$ ${COMPOSE_PROJECT_NAME}
    env_file: variables.txt
    ports: [80, '8000-8001:80-81/udp', '127.0.0.1::90', '9000-9005:91', '[::1]:70:70', 22:22]
    volumes: ['./site:/srv/:ro', /anonymous, 'data:/data:nocopy', ~/notes:/notes]
    depends_on: [db]
    dns_search: a.test
    cap_add: [NET_ADMIN]
    x-note: an extension
  db:
    image: db:${TAG}
    ports: ['5432:5432']
    labels: [a, b=c]
    healthcheck: { test: [CMD, old], interval: 90s }
    secrets: [key, { source: key, target: copy, mode: '440' }]
  tools: { extends: db, profiles: [tools], ports: !reset [] }
volumes:
  data:
secrets:
  key: { file: variables.txt }
