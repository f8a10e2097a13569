services:
  search: { image: 'search:${TAG}', volumes: ['./index:/index'], links: ['db:sql'] }
