# HEARSAY_SECRET=$(openssl rand -base64 32) docker compose -f examples/chat/compose.yaml up
services:
  chat:
    build: { context: ../.., dockerfile: examples/chat/Containerfile }
    deploy: { replicas: 3 }
    ports: ["3000"]
    environment:
      # The name of a service has an address for each of its containers.
      HEARSAY_DISCOVERY: dns:chat
      HEARSAY_SECRET: ${HEARSAY_SECRET:?make one with openssl rand -base64 32}
