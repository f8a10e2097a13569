services:
  web:
    build: { args: [TAG, UNSET, MODE=test] }
    environment: [LEVEL=warn, ADDED=a=b]
    ports: ['22:22', '23:23']
    volumes: ['./other:/srv']
    depends_on: { db: { condition: service_healthy } }
    dns_search: [b.test]
    cap_add: !reset null
  db:
    ports: !override ['15432:5432']
    labels: { b: d }
    healthcheck: { test: new }
