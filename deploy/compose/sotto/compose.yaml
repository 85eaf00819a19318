# docs/operate/containers.md shows how to write .env and start this file.
services:
  sotto:
    image: ${IMAGE:?set it in .env}
    container_name: sotto
    command: [serve]
    restart: unless-stopped
    # The server sizes its budgets by this limit.
    mem_limit: ${MEMORY_LIMIT:-8g}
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
      SOTTO_SERVER_LISTEN: ":443"
      SOTTO_MEDIA_PORT: "443"
      SOTTO_IDENTITY_DOMAIN: ${EMAIL_DOMAIN:?set it in .env}
      SOTTO_KMS_DOMAIN: ${EMAIL_DOMAIN}
      SOTTO_BACKUP_KEYS: ${BACKUP_KEY:?set it in .env}
      SOTTO_BACKUP_TO: /backups
      SOTTO_BACKUP_RECORDINGS: "true"
    volumes:
      - data:/var/lib/sotto
      - ./backups:/backups
    logging:
      driver: json-file
      options:
        max-size: 50m
        max-file: "4"
    healthcheck:
      test: [CMD, sotto, ctl, ready]
      start_period: 2m
    stop_grace_period: 1m

volumes:
  data:
