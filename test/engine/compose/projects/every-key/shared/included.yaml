services:
  cache:
    image: example/cache:${CACHE_VERSION:-0}
    volumes: [./dump:/dump]
