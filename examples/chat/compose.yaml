# See docs/deploy.md#docker-compose.
services:
  chat:
    build: { context: ../.., dockerfile: examples/chat/Containerfile }
    deploy: { replicas: 3 }
    ports: ["3000"]
    environment:
      HEARSAY_DISCOVERY: dns:chat
      HEARSAY_SECRET: ${HEARSAY_SECRET:?make one with openssl rand -base64 32}
    healthcheck:
      test:
        [CMD, node, -e, "fetch('http://localhost:3000/ready').then((r) => process.exit(+!r.ok))"]
      interval: 2s
      start_period: 60s
