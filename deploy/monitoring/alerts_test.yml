# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
tests:
  - name: SottoDown
    interval: 1m
    input_series:
      - {series: 'up{job="sotto"}', values: '1 0x40'}
    alert_rule_test:
      - alertname: SottoDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, job: "sotto"}
            exp_annotations: {summary: "The admin listener does not answer.", description: "Check the process, its log and server.admin_allow."}
  - name: SottoDown is quiet
    interval: 1m
    input_series:
      - {series: 'up{job="sotto"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoDown
        eval_time: 30m
  - name: SottoMemoryHigh
    interval: 1m
    input_series:
      - {series: 'process_resident_memory_bytes', values: '900x40'}
      - {series: 'sotto_memory_limit_bytes', values: '1000x40'}
    alert_rule_test:
      - alertname: SottoMemoryHigh
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The server uses more than 80 % of its memory.", description: "Add memory or raise its limit, or lower media.max_sessions and turn.allocations."}
  - name: SottoMemoryHigh is quiet
    interval: 1m
    input_series:
      - {series: 'process_resident_memory_bytes', values: '700x40'}
      - {series: 'sotto_memory_limit_bytes', values: '1000x40'}
    alert_rule_test:
      - alertname: SottoMemoryHigh
        eval_time: 30m
  - name: SottoTURNDraining
    interval: 1m
    input_series:
      - {series: 'sotto_turn_draining', values: '1x800'}
    alert_rule_test:
      - alertname: SottoTURNDraining
        eval_time: 13h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "TURN has accepted no new allocations for twelve hours.", description: "Finish the maintenance, or run ctl turn drain --cancel."}
  - name: SottoTURNDraining is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_turn_draining', values: '0x200 1x600'}
    alert_rule_test:
      - alertname: SottoTURNDraining
        eval_time: 13h
  - name: SottoRelayAddressMissing
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="relay_address_missing"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoRelayAddressMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, fault: "relay_address_missing"}
            exp_annotations: {summary: "The machine lacks an address that TURN should relay from.", description: "Assign the address, or correct turn.relay_addresses."}
  - name: SottoRelayAddressMissing is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="relay_address_missing"}', values: '0x40'}
    alert_rule_test:
      - alertname: SottoRelayAddressMissing
        eval_time: 30m
  - name: SottoRelayNotRunning
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="relay_not_running"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoRelayNotRunning
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, fault: "relay_not_running"}
            exp_annotations: {summary: "The TURN server did not start after an upgrade in place.", description: "/readyz and sotto doctor name the cause."}
  - name: SottoRelayNotRunning is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="relay_not_running"}', values: '0x40'}
    alert_rule_test:
      - alertname: SottoRelayNotRunning
        eval_time: 30m
  - name: SottoStandbyUnavailable
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="standby_unavailable"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoStandbyUnavailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, fault: "standby_unavailable"}
            exp_annotations: {summary: "A relay is unreachable, or not ready to take over calls.", description: "sotto-turn ctl turn status names the cause and the remedy."}
  - name: SottoStandbyUnavailable is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="standby_unavailable"}', values: '1x3 0x37'}
    alert_rule_test:
      - alertname: SottoStandbyUnavailable
        eval_time: 30m
  - name: SottoFault
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="disk_full"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoFault
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, fault: "disk_full"}
            exp_annotations: {summary: "The node has the fault disk_full.", description: "/readyz and sotto doctor name the remedy."}
  - name: SottoFault is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="disk_full"}', values: '0x40'}
    alert_rule_test:
      - alertname: SottoFault
        eval_time: 30m
  - name: SottoOverloaded
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_overload_stage', values: '2x40'}
    alert_rule_test:
      - alertname: SottoOverloaded
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "The node is overloaded and refuses new meetings.", description: "/readyz names the resource that is short, and says whether the node also reduces video and refuses joins."}
  - name: SottoOverloaded is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_overload_stage', values: '0x29 1 0x10'}
    alert_rule_test:
      - alertname: SottoOverloaded
        eval_time: 30m
  - name: SottoDiskLow
    interval: 1m
    input_series:
      - {series: 'sotto_disk_free_bytes', values: '1000000000x40'}
    alert_rule_test:
      - alertname: SottoDiskLow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Less than 2 GiB is free in the data directory.", description: "Free space: backups stop at 512 MiB."}
  - name: SottoDiskLow is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_disk_free_bytes', values: '9000000000x40'}
    alert_rule_test:
      - alertname: SottoDiskLow
        eval_time: 30m
  - name: SottoDatabaseUnavailable
    interval: 1m
    input_series:
      - {series: 'sotto_store_available', values: '0x40'}
    alert_rule_test:
      - alertname: SottoDatabaseUnavailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "The database is unavailable; new meetings and messages are refused.", description: "Check that PostgreSQL has a primary."}
  - name: SottoDatabaseUnavailable is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_store_available', values: '1 0 1x38'}
    alert_rule_test:
      - alertname: SottoDatabaseUnavailable
        eval_time: 30m
  - name: SottoServiceNotReady
    interval: 1m
    input_series:
      - {series: 'sotto_service_ready{service="kms"}', values: '0x40'}
    alert_rule_test:
      - alertname: SottoServiceNotReady
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, service: "kms"}
            exp_annotations: {summary: "The kms service is not ready.", description: "/readyz and sotto doctor name the cause."}
  - name: SottoServiceNotReady is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_service_ready{service="kms"}', values: '0 1x40'}
    alert_rule_test:
      - alertname: SottoServiceNotReady
        eval_time: 30m
  - name: SottoServiceRestarting
    interval: 1m
    input_series:
      - {series: 'sotto_service_starts_total{service="kms"}', values: '1+1x40'}
    alert_rule_test:
      - alertname: SottoServiceRestarting
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, service: "kms"}
            exp_annotations: {summary: "The kms service keeps restarting.", description: "Read the log lines of that process."}
  - name: SottoServiceRestarting is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_service_starts_total{service="kms"}', values: '1x20 2x20'}
    alert_rule_test:
      - alertname: SottoServiceRestarting
        eval_time: 30m
  - name: SottoBackupsFailing
    interval: 1m
    input_series:
      - {series: 'sotto_backup_failures{service="core"}', values: '3x40'}
    alert_rule_test:
      - alertname: SottoBackupsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, service: "core"}
            exp_annotations: {summary: "Backups of core are failing.", description: "place is the position in backup.to; the log has the cause."}
  - name: SottoBackupsFailing is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_backup_failures{service="core"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoBackupsFailing
        eval_time: 30m
  - name: SottoBackupTooOld
    interval: 1m
    input_series:
      - {series: 'sotto_backup_made_timestamp_seconds{service="core"}', values: '-200000x40'}
    alert_rule_test:
      - alertname: SottoBackupTooOld
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, service: "core"}
            exp_annotations: {summary: "The last backup of core is more than two days old.", description: "The log has the cause."}
  - name: SottoBackupTooOld is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_backup_made_timestamp_seconds{service="core"}', values: '-200000x40'}
      - {series: 'sotto_backup_made_timestamp_seconds{service="core",instance="b"}', values: '0x40'}
    alert_rule_test:
      - alertname: SottoBackupTooOld
        eval_time: 30m
  - name: SottoBackupUnverified
    interval: 1m
    input_series:
      - {series: 'sotto_backup_proved_timestamp_seconds{service="core"}', values: '-3000000x40'}
    alert_rule_test:
      - alertname: SottoBackupUnverified
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, service: "core"}
            exp_annotations: {summary: "No test restore of core has succeeded for a month.", description: "The log has the cause."}
  - name: SottoBackupUnverified is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_backup_proved_timestamp_seconds{service="core"}', values: '0x40'}
    alert_rule_test:
      - alertname: SottoBackupUnverified
        eval_time: 30m
  - name: SottoShardSaturated
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_shards_busy_seconds_total{shard="0"}', values: '0+55x40'}
      - {series: 'sotto_sfu_shards_lifetime_seconds_total{shard="0"}', values: '0+60x40'}
    alert_rule_test:
      - alertname: SottoShardSaturated
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, shard: "0"}
            exp_annotations: {summary: "Media shard 0 uses more than 80 % of its core.", description: "Add cores or nodes."}
  - name: SottoShardSaturated is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_shards_busy_seconds_total{shard="0"}', values: '0+40x40'}
      - {series: 'sotto_sfu_shards_lifetime_seconds_total{shard="0"}', values: '0+60x40'}
    alert_rule_test:
      - alertname: SottoShardSaturated
        eval_time: 30m
  - name: SottoPacketsDropped
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_socket_receive_drops_total', values: '0+0x40'}
      - {series: 'sotto_sfu_socket_send_drops_total', values: '0+400x40'}
      - {series: 'sotto_sfu_transport_no_buffer_total', values: '0+0x40'}
      - {series: 'sotto_sfu_shards_link_drops_total{shard="0"}', values: '0+400x40'}
    alert_rule_test:
      - alertname: SottoPacketsDropped
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The node drops media packets.", description: "Raise net.core.rmem_max and wmem_max, or reduce the load."}
  - name: SottoPacketsDropped is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_socket_receive_drops_total', values: '0+0x40'}
      - {series: 'sotto_sfu_socket_send_drops_total', values: '0+400x40'}
      - {series: 'sotto_sfu_transport_no_buffer_total', values: '0+0x40'}
      - {series: 'sotto_sfu_shards_link_drops_total{shard="0"}', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoPacketsDropped
        eval_time: 30m
  - name: SottoPoorMediaQuality
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_quality_score_bucket{way="slot",le="3"}', values: '0+120x40'}
      - {series: 'sotto_sfu_quality_score_count{way="slot"}', values: '0+600x40'}
    alert_rule_test:
      - alertname: SottoPoorMediaQuality
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, way: "slot"}
            exp_annotations: {summary: "More than a tenth of the received tracks have a poor quality score.", description: "Check the uplink of the node, and the drop and shard alerts."}
  - name: SottoPoorMediaQuality is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_quality_score_bucket{way="slot",le="3"}', values: '0+60x40'}
      - {series: 'sotto_sfu_quality_score_count{way="slot"}', values: '0+60x40'}
    alert_rule_test:
      - alertname: SottoPoorMediaQuality
        eval_time: 30m
  - name: SottoNodeFailed
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_nodes_failed', values: '1x40'}
    alert_rule_test:
      - alertname: SottoNodeFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "A node of the cluster does not respond.", description: "sotto ctl node list names it."}
  - name: SottoNodeFailed is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_nodes_failed', values: '0 1 0x38'}
    alert_rule_test:
      - alertname: SottoNodeFailed
        eval_time: 30m
  - name: SottoMeetingsUnprotected
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_redundant', values: '0x40'}
      - {series: 'sotto_cluster_owned_meetings', values: '2x40'}
      - {series: 'sotto_cluster_immovable_meetings', values: '1x40'}
    alert_rule_test:
      - alertname: SottoMeetingsUnprotected
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Running meetings would not survive the loss of a node.", description: "sotto ctl cluster status says why. Kubernetes does not replace the pod of a dead machine: see docs/operate/kubernetes.md."}
  - name: SottoMeetingsUnprotected is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_redundant', values: '1x3 0x36'}
      - {series: 'sotto_cluster_owned_meetings', values: '2x40'}
      - {series: 'sotto_cluster_immovable_meetings', values: '1x40'}
    alert_rule_test:
      - alertname: SottoMeetingsUnprotected
        eval_time: 6m
  - name: SottoMeetingsUnprotected needs a movable meeting
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_redundant', values: '0x40'}
      - {series: 'sotto_cluster_owned_meetings', values: '1x40'}
      - {series: 'sotto_cluster_immovable_meetings', values: '1x40'}
    alert_rule_test:
      - alertname: SottoMeetingsUnprotected
        eval_time: 6m
  - name: SottoClusterNotRedundant
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_redundant', values: '0x40'}
    alert_rule_test:
      - alertname: SottoClusterNotRedundant
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Meetings would not survive the loss of a node.", description: "sotto doctor names what is missing."}
  - name: SottoClusterNotRedundant is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_redundant', values: '1x40'}
    alert_rule_test:
      - alertname: SottoClusterNotRedundant
        eval_time: 30m
  - name: SottoNodeUnreachableForClients
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_stranded_clients', values: '2x40'}
    alert_rule_test:
      - alertname: SottoNodeUnreachableForClients
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Clients cannot reach the media port of a node, although they reach other nodes.", description: "Meetings avoid the node. Check its public address, uplink and firewall."}
  - name: SottoNodeUnreachableForClients is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_stranded_clients', values: '0x40'}
    alert_rule_test:
      - alertname: SottoNodeUnreachableForClients
        eval_time: 30m
  - name: SottoNodeCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_certificate_expiry_timestamp_seconds', values: '86400x40'}
    alert_rule_test:
      - alertname: SottoNodeCertificateExpiring
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The node certificate expires within two weeks.", description: "Its renewal is failing; the log has the cause."}
  - name: SottoNodeCertificateExpiring is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_certificate_expiry_timestamp_seconds', values: '9000000x40'}
    alert_rule_test:
      - alertname: SottoNodeCertificateExpiring
        eval_time: 30m
  - name: SottoConnectionFlood
    interval: 1m
    input_series:
      - {series: 'sotto_http_connections_refused_total', values: '0+6000x40'}
      - {series: 'sotto_port_refused_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoConnectionFlood
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Connection limits are refusing clients.", description: "The log names the sources; filter them upstream."}
  - name: SottoConnectionFlood at a full memory budget
    interval: 1m
    input_series:
      - {series: 'sotto_unauthenticated_evicted_total', values: '0+6000x40'}
    alert_rule_test:
      - alertname: SottoConnectionFlood
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Connection limits are refusing clients.", description: "The log names the sources; filter them upstream."}
  - name: SottoConnectionFlood is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_http_connections_refused_total', values: '0+6x40'}
      - {series: 'sotto_port_refused_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoConnectionFlood
        eval_time: 30m
  - name: SottoPacketFlood
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_transport_unknown_address_total', values: '0+600000x40'}
      - {series: 'sotto_sfu_transport_bad_ufrag_total', values: '0+0x40'}
      - {series: 'sotto_sfu_transport_auth_failed_total', values: '0+0x40'}
      - {series: 'sotto_sfu_transport_plain_limited_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoPacketFlood
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The media port receives a flood of unauthenticated packets.", description: "They are dropped; filter upstream if the link fills."}
  - name: SottoPacketFlood is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_sfu_transport_unknown_address_total', values: '0+600x40'}
      - {series: 'sotto_sfu_transport_bad_ufrag_total', values: '0+0x40'}
      - {series: 'sotto_sfu_transport_auth_failed_total', values: '0+0x40'}
      - {series: 'sotto_sfu_transport_plain_limited_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoPacketFlood
        eval_time: 30m
  - name: SottoTURNAbuse
    interval: 1m
    input_series:
      - {series: 'sotto_turn_dropped_rate_limited_total', values: '0+0x40'}
      - {series: 'sotto_turn_auth_wrong_password_total', values: '0+600x40'}
      - {series: 'sotto_turn_auth_unknown_user_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoTURNAbuse
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "TURN is being flooded, or its credentials guessed.", description: "Enable turn.guard, and add the sources to turn.deny_sources."}
  - name: SottoTURNAbuse is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_turn_dropped_rate_limited_total', values: '0+600x40'}
      - {series: 'sotto_turn_auth_wrong_password_total', values: '0+6x40'}
      - {series: 'sotto_turn_auth_unknown_user_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoTURNAbuse
        eval_time: 30m
  - name: SottoAdminAccessRefused
    interval: 1m
    input_series:
      - {series: 'sotto_http_admin_refused_total', values: '0+1x40'}
    alert_rule_test:
      - alertname: SottoAdminAccessRefused
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "An address outside server.admin_allow reached the admin listener.", description: "The log names it; check the firewall."}
  - name: SottoAdminAccessRefused is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_http_admin_refused_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoAdminAccessRefused
        eval_time: 30m
  - name: SottoClusterIntrusion
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_join_refused_token_total', values: '0+5x40'}
      - {series: 'sotto_cluster_links_refused_certificate_total', values: '0+0x40'}
      - {series: 'sotto_cluster_gossip_malformed_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoClusterIntrusion
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Invalid traffic reaches the cluster port.", description: "Restrict the port to the nodes."}
  - name: SottoClusterIntrusion is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_join_refused_token_total', values: '0+0x40'}
      - {series: 'sotto_cluster_links_refused_certificate_total', values: '0+0x40'}
      - {series: 'sotto_cluster_gossip_malformed_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoClusterIntrusion
        eval_time: 30m
  - name: SottoSIPFraud
    interval: 1m
    input_series:
      - {series: 'sotto_sip_fraud_blocks_total', values: '0+1x40'}
    alert_rule_test:
      - alertname: SottoSIPFraud
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "A fraud rule has blocked dial-out.", description: "Review sotto ctl sip blocks and the call records."}
  - name: SottoSIPFraud is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_sip_fraud_blocks_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoSIPFraud
        eval_time: 30m
  - name: SottoSIPTrunkDown
    interval: 1m
    input_series:
      - {series: 'sotto_sip_trunks_down', values: '1x40'}
    alert_rule_test:
      - alertname: SottoSIPTrunkDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "A SIP trunk is unreachable or not registered.", description: "sotto ctl sip gateways shows the error."}
  - name: SottoSIPTrunkDown is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_sip_trunks_down', values: '0x40'}
    alert_rule_test:
      - alertname: SottoSIPTrunkDown
        eval_time: 30m
  - name: SottoMessagingErrors
    interval: 1m
    input_series:
      - {series: 'sotto_messaging_failed_total', values: '0+60x40'}
    alert_rule_test:
      - alertname: SottoMessagingErrors
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Messaging requests are failing.", description: "The log has the cause."}
  - name: SottoMessagingErrors is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_messaging_failed_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoMessagingErrors
        eval_time: 30m
  - name: SottoDLPBacklog
    interval: 1m
    input_series:
      - {series: 'sotto_messaging_dlp_pending_changes', values: '500x40'}
    alert_rule_test:
      - alertname: SottoDLPBacklog
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Messages are waiting for a DLP check.", description: "Check the providers and the content process."}
  - name: SottoDLPBacklog is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_messaging_dlp_pending_changes', values: '3x40'}
    alert_rule_test:
      - alertname: SottoDLPBacklog
        eval_time: 30m
  - name: SottoActivityLost
    interval: 1m
    input_series:
      - {series: 'sotto_activity_lost_total', values: '0+1x40'}
    alert_rule_test:
      - alertname: SottoActivityLost
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Entries of the activity log were dropped.", description: "Check the database, and look for a flood of joins."}
  - name: SottoActivityLost is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_activity_lost_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoActivityLost
        eval_time: 30m
  - name: SottoWebhooksDropped
    interval: 1m
    input_series:
      - {series: 'sotto_webhooks_given_up_total', values: '0+1x40'}
    alert_rule_test:
      - alertname: SottoWebhooksDropped
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Webhook events were given up.", description: "sotto ctl webhooks shows the receiver."}
  - name: SottoWebhooksDropped is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_webhooks_given_up_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoWebhooksDropped
        eval_time: 30m
  - name: SottoMeetingsTakenOver
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_takeovers_total', values: '0+1x40'}
    alert_rule_test:
      - alertname: SottoMeetingsTakenOver
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: info}
            exp_annotations: {summary: "This node has taken over meetings from a failed node.", description: "Find out why that node failed."}
  - name: SottoMeetingsTakenOver is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_cluster_takeovers_total', values: '0+0x40'}
    alert_rule_test:
      - alertname: SottoMeetingsTakenOver
        eval_time: 30m
  - name: SottoFeatureBroken
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="connector_not_approved"}', values: '1x40'}
      - {series: 'sotto_fault{fault="service_missing"}', values: '1x40'}
      - {series: 'sotto_fault{fault="service_failing"}', values: '1x40'}
      - {series: 'sotto_fault{fault="dlp_without_provider"}', values: '1x40'}
      - {series: 'sotto_fault{fault="kms_domain_wrong"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoFeatureBroken
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, fault: "connector_not_approved"}
            exp_annotations: {summary: "A feature that is turned on does not work: connector_not_approved.", description: "/readyz and sotto doctor name the service and the remedy."}
          - exp_labels: {severity: critical, fault: "service_missing"}
            exp_annotations: {summary: "A feature that is turned on does not work: service_missing.", description: "/readyz and sotto doctor name the service and the remedy."}
          - exp_labels: {severity: critical, fault: "service_failing"}
            exp_annotations: {summary: "A feature that is turned on does not work: service_failing.", description: "/readyz and sotto doctor name the service and the remedy."}
          - exp_labels: {severity: critical, fault: "dlp_without_provider"}
            exp_annotations: {summary: "A feature that is turned on does not work: dlp_without_provider.", description: "/readyz and sotto doctor name the service and the remedy."}
          - exp_labels: {severity: critical, fault: "kms_domain_wrong"}
            exp_annotations: {summary: "A feature that is turned on does not work: kms_domain_wrong.", description: "/readyz and sotto doctor name the service and the remedy."}
  - name: SottoFeatureBroken is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="connector_not_approved"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoFeatureBroken
        eval_time: 30m
  - name: SottoBackupMissing
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="backup_missing"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoBackupMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, fault: "backup_missing"}
            exp_annotations: {summary: "A service has missed three backups in a row.", description: "Run sotto backup, and correct the error that it reports."}
  - name: SottoBackupMissing is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="backup_missing"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoBackupMissing
        eval_time: 30m
  - name: SottoBackupLinesOverlap
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="backup_lines_overlap"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoBackupLinesOverlap
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, fault: "backup_lines_overlap"}
            exp_annotations: {summary: "Another copy of this installation backs up to the same destination.", description: "Stop the copy that your users do not work on."}
  - name: SottoBackupLinesOverlap is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="backup_lines_overlap"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoBackupLinesOverlap
        eval_time: 30m
  - name: SottoClockWrong
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="clock_wrong"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoClockWrong
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, fault: "clock_wrong"}
            exp_annotations: {summary: "The node's clock differs from the database's.", description: "Synchronize all nodes and the database server with NTP."}
  - name: SottoClockWrong is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="clock_wrong"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoClockWrong
        eval_time: 30m
  - name: SottoMediaAddressWrong
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="media_address_wrong"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoMediaAddressWrong
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, fault: "media_address_wrong"}
            exp_annotations: {summary: "The node does not offer a public address of its own for media.", description: "/readyz and sotto doctor name the remedy."}
  - name: SottoMediaAddressWrong is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="media_address_wrong"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoMediaAddressWrong
        eval_time: 30m
  - name: SottoMailFailing
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="mail_failing"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoMailFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, fault: "mail_failing"}
            exp_annotations: {summary: "Mail is not delivered.", description: "/readyz and sotto doctor quote the error."}
  - name: SottoMailFailing is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_fault{fault="mail_failing"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoMailFailing
        eval_time: 30m
  - name: SottoBackupNotConfigured
    interval: 1m
    input_series:
      - {series: 'sotto_advice{advice="backup_not_configured"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoBackupNotConfigured
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, advice: "backup_not_configured"}
            exp_annotations: {summary: "No backups are scheduled.", description: "Set backup.keys and backup.to, and keep a copy of the seal key elsewhere."}
  - name: SottoBackupNotConfigured is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_advice{advice="backup_not_configured"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoBackupNotConfigured
        eval_time: 30m
  - name: SottoNeedsAttention
    interval: 1m
    input_series:
      - {series: 'sotto_advice{advice="certificate_warning"}', values: '1x40'}
      - {series: 'sotto_advice{advice="domains_differ"}', values: '1x40'}
      - {series: 'sotto_advice{advice="port_collision"}', values: '1x40'}
      - {series: 'sotto_advice{advice="seal_key_beside_data"}', values: '1x40'}
      - {series: 'sotto_advice{advice="upgrade_failed"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoNeedsAttention
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, advice: "certificate_warning"}
            exp_annotations: {summary: "The node needs attention: certificate_warning.", description: "/readyz?strict and sotto doctor name the remedy."}
          - exp_labels: {severity: warning, advice: "domains_differ"}
            exp_annotations: {summary: "The node needs attention: domains_differ.", description: "/readyz?strict and sotto doctor name the remedy."}
          - exp_labels: {severity: warning, advice: "port_collision"}
            exp_annotations: {summary: "The node needs attention: port_collision.", description: "/readyz?strict and sotto doctor name the remedy."}
          - exp_labels: {severity: warning, advice: "seal_key_beside_data"}
            exp_annotations: {summary: "The node needs attention: seal_key_beside_data.", description: "/readyz?strict and sotto doctor name the remedy."}
          - exp_labels: {severity: warning, advice: "upgrade_failed"}
            exp_annotations: {summary: "The node needs attention: upgrade_failed.", description: "/readyz?strict and sotto doctor name the remedy."}
  - name: SottoNeedsAttention is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_advice{advice="certificate_warning"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoNeedsAttention
        eval_time: 30m
  - name: SottoUpdateAvailable
    interval: 1m
    input_series:
      - {series: 'sotto_advice{advice="update_available"}', values: '1x40'}
    alert_rule_test:
      - alertname: SottoUpdateAvailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: info, advice: "update_available"}
            exp_annotations: {summary: "A new version is available.", description: "sotto doctor names it. Read the changelog, and upgrade."}
  - name: SottoUpdateAvailable is quiet
    interval: 1m
    input_series:
      - {series: 'sotto_advice{advice="update_available"}', values: '0x28 1 1 0x10'}
    alert_rule_test:
      - alertname: SottoUpdateAvailable
        eval_time: 30m
