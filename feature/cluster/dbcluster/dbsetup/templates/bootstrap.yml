bootstrap:
  initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums]
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
    # Only a standby that has every acknowledged write is promoted. The script require-standby adds strict mode.
    synchronous_mode: true
    # A primary that has crashed hands its role over, because its restart may fail too.
    primary_start_timeout: 0
    postgresql:
      use_pg_rewind: true
      remove_data_directory_on_rewind_failure: true
      parameters:
        synchronous_commit: "on"
        max_connections: 400
        # Commits wait this long for a lost standby, until Patroni selects the other.
        wal_sender_timeout: 4s
        wal_receiver_timeout: 10s
        # A standby that is down can catch up from this much log, and none can fill the primary's disk.
        wal_keep_size: 1GB
        max_slot_wal_keep_size: 2GB
        jit: "off"
