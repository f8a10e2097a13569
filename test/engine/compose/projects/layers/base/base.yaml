services:
  root: { build: ., volumes: ['./logs:/logs'], environment: [FROM_BASE=1] }
  server: { extends: root, command: replaced, shm_size: 1.5gb }
