# docs/operate/containers.md shows how to write .env and start this file.
services:
  sotto-turn:
    image: ${IMAGE:?set it in .env}
    container_name: sotto-turn
    command: [serve, --admin]
    restart: unless-stopped
    # The server sizes its budgets by this limit.
    mem_limit: ${MEMORY_LIMIT:-2g}
    # Media avoids the engine's NAT, and the admin interface is on the host's loopback, port 8444.
    network_mode: host
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    env_file: .env
    environment:
      SOTTO_SERVER_URL: https://${PUBLIC_NAME:?set it in .env}
      SOTTO_ACME_MODE: "on"
      # Use the public IP address if the name resolves to another one on this machine.
      SOTTO_MEDIA_PUBLIC_ADDRESSES: ${PUBLIC_NAME}
      SOTTO_TURN_SECRETS: ${TURN_SECRET:?set it in .env}
      # Nextcloud Talk allocates once for each participant, URL and network interface.
      SOTTO_TURN_USER_ALLOCATIONS: ${SOTTO_TURN_USER_ALLOCATIONS:-500}
    volumes:
      - data:/var/lib/sotto
    logging:
      driver: json-file
      options:
        max-size: 50m
        max-file: "4"
    healthcheck:
      test: [CMD, sotto-turn, ctl, ready]
      start_period: 2m
    stop_grace_period: 1m

volumes:
  data:
