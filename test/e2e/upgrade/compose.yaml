name: notes
services:
  app:
    image: nestor.local/node
    command: [node, -e, 'setInterval(Date, 1e6)']
    stop_grace_period: 1s
    volumes: ['data:/data']
volumes:
  data:
