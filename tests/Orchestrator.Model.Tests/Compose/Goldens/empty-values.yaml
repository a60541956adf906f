# Each of these is as good as not written.
services:
  shop:
    image: shop:5
    command: ${UNSET_ARGUMENTS:-}
    platform: ${UNSET_PLATFORM:-}
    hostname: ${UNSET_NAME:-}
    container_name: "${EMPTY}"
    restart: ${UNSET_RESTART:-}
    dns_search: ""
    dns: ["${UNSET_RESOLVER:-}"]
    healthcheck: { test: [], retries: 0 }
    deploy: { replicas: "${UNSET_COUNT:-}", resources: { limits: "${EMPTY}" } }
    volumes: ["pages:/pages"]
    environment: { STAYS: "${EMPTY}" }
volumes:
  pages:
