# Put your own settings into another file of this directory, whose name sorts after this one.
scope: sotto
name: @NAME@
log: {level: WARNING}
watchdog: {mode: "off"}

# Version 2 of the API. Patroni learns the other members from this one.
etcd:
  hosts: [@ETCD@]
  protocol: https
  cacert: /etc/sotto-database/ca.crt
  cert: @KEY@
  key: @KEY@

restapi:
  listen: @PATRONI@
  connect_address: @PATRONI@
  certfile: @KEY@
  keyfile: @KEY@
  cafile: /etc/sotto-database/patroni-clients.crt
  verify_client: required
  # No client has this address, so the API is read-only.
  allowlist: [0.0.0.0/32]
# The members also call each other with these.
ctl:
  cacert: /etc/sotto-database/ca.crt
  certfile: @KEY@
  keyfile: @KEY@

postgresql:
  listen: @POSTGRES@
  connect_address: @POSTGRES@
  bin_dir: @BIN_DIR@
  data_dir: /var/lib/sotto-postgres/data
  pgpass: /run/sotto-postgres/pgpass
  use_unix_socket: true
  use_unix_socket_repl: true
  pre_promote: sh /etc/sotto-database/check-state
  # Patroni's own method, but with a longer timeout: a copy fills the link and the disk, and no commit waits for it.
  # With a slot, an unfinished copy would count as the standby for which strict mode waits.
  create_replica_methods: [copy]
  copy:
    command: >-
      sh -c 'for arg; do case $arg in --connstring=*) primary=${arg#*=};; esac; done;
      exec @BIN_DIR@/pg_basebackup --pgdata=/var/lib/sotto-postgres/data --checkpoint=fast --no-slot
      --dbname="$primary options=--wal_sender_timeout=120s"' copy
  authentication:
    superuser:
      username: postgres
      sslmode: verify-ca
      sslrootcert: /etc/sotto-database/ca.crt
      sslcert: @KEY@
      sslkey: @KEY@
    replication:
      username: replicator
      sslmode: verify-ca
      sslrootcert: /etc/sotto-database/ca.crt
      sslcert: @KEY@
      sslkey: @KEY@
  parameters:
    unix_socket_directories: /run/sotto-postgres
    # Patroni must notice a crash, and fail over while the synchronous standby still counts.
    restart_after_crash: "off"
    ssl: "on"
    ssl_ca_file: /etc/sotto-database/ca.crt
    ssl_cert_file: @KEY@
    ssl_key_file: @KEY@
  pg_hba:
    - local all postgres peer map=local
    - local replication replicator peer map=local
    - hostssl all postgres all cert map=nodes
    - hostssl replication replicator all cert map=nodes
    - hostssl sameuser all all scram-sha-256
  pg_ident:
    - local root postgres
    - local sotto-postgres postgres
    - local sotto-postgres replicator
    - nodes sotto-database postgres
    - nodes sotto-database replicator
