# Prometheus alert rules for Sotto; see docs/operate/monitoring.md.
# critical: users are affected or data is at risk. warning: act within a day. info: no action may be needed.
groups:
  - name: sotto-critical
    rules:
      - alert: SottoDown
        expr: up{job=~"sotto.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The admin listener does not answer."
          description: "Check the process, its log and server.admin_allow."
      - alert: SottoFault
        expr: sotto_fault{fault=~"crash_loop|database_lost|database_rewound|disk_full|certificate_invalid"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The node has the fault {{ $labels.fault }}."
          description: "/readyz and sotto doctor name the remedy."
      - alert: SottoOverloaded
        expr: sotto_sfu_overload_stage > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The node is overloaded and refuses new meetings."
          description: "/readyz names the resource that is short, and says whether the node also reduces video and refuses joins."
      - alert: SottoDatabaseUnavailable
        expr: sotto_store_available == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The database is unavailable; new meetings and messages are refused."
          description: "Check that PostgreSQL has a primary."
      - alert: SottoServiceNotReady
        expr: sotto_service_ready == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.service }} service is not ready."
          description: "/readyz and sotto doctor name the cause."
      - alert: SottoBackupTooOld
        expr: time() - max by (job, service, place) (sotto_backup_made_timestamp_seconds) > 2 * 86400
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The last backup of {{ $labels.service }} is more than two days old."
          description: "The log has the cause."
      - alert: SottoNodeFailed
        expr: max by (job) (sotto_cluster_nodes_failed) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A node of the cluster does not respond."
          description: "sotto ctl node list names it."
      - alert: SottoMeetingsUnprotected
        expr: |
          sum by (job) (sotto_cluster_owned_meetings - sotto_cluster_immovable_meetings) > 0
            and min by (job) (sotto_cluster_redundant) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Running meetings would not survive the loss of a node."
          description: "sotto ctl cluster status says why. Kubernetes does not replace the pod of a dead machine: see docs/operate/kubernetes.md."
      - alert: SottoSIPFraud
        expr: increase(sotto_sip_fraud_blocks_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A fraud rule has blocked dial-out."
          description: "Review sotto ctl sip blocks and the call records."
  - name: sotto-warning
    rules:
      - alert: SottoDiskLow
        expr: sotto_disk_free_bytes < 2 * 1024^3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Less than 2 GiB is free in the data directory."
          description: "Free space: backups stop at 512 MiB."
      - alert: SottoMemoryHigh
        expr: process_resident_memory_bytes / sotto_memory_limit_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The server uses more than 80 % of its memory."
          description: "Add memory or raise its limit, or lower media.max_sessions and turn.allocations."
      - alert: SottoTURNDraining
        expr: sotto_turn_draining == 1
        for: 12h
        labels: {severity: warning}
        annotations:
          summary: "TURN has accepted no new allocations for twelve hours."
          description: "Finish the maintenance, or run ctl turn drain --cancel."
      - alert: SottoServiceRestarting
        expr: increase(sotto_service_starts_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.service }} service keeps restarting."
          description: "Read the log lines of that process."
      - alert: SottoBackupsFailing
        expr: sotto_backup_failures > 2
        labels: {severity: warning}
        annotations:
          summary: "Backups of {{ $labels.service }} are failing."
          description: "place is the position in backup.to; the log has the cause."
      - alert: SottoBackupUnverified
        expr: time() - max by (job, service, place) (sotto_backup_proved_timestamp_seconds) > 32 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "No test restore of {{ $labels.service }} has succeeded for a month."
          description: "The log has the cause."
      - alert: SottoShardSaturated
        expr: rate(sotto_sfu_shards_busy_seconds_total[5m]) / rate(sotto_sfu_shards_lifetime_seconds_total[5m]) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Media shard {{ $labels.shard }} uses more than 80 % of its core."
          description: "Add cores or nodes."
      - alert: SottoPacketsDropped
        expr: |
          rate(sotto_sfu_socket_receive_drops_total[5m])
            + rate(sotto_sfu_socket_send_drops_total[5m])
            + rate(sotto_sfu_transport_no_buffer_total[5m])
            + sum without (shard) (rate(sotto_sfu_shards_link_drops_total[5m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The node drops media packets."
          description: "Raise net.core.rmem_max and wmem_max, or reduce the load."
      - alert: SottoPoorMediaQuality
        expr: |
          sum without (kind, le) (rate(sotto_sfu_quality_score_bucket{way="slot",le=~"3|3.0"}[5m])) / sum without (kind) (rate(sotto_sfu_quality_score_count{way="slot"}[5m])) > 0.1
          and sum without (kind) (rate(sotto_sfu_quality_score_count{way="slot"}[5m])) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than a tenth of the received tracks have a poor quality score."
          description: "Check the uplink of the node, and the drop and shard alerts."
      - alert: SottoClusterNotRedundant
        expr: min by (job) (sotto_cluster_redundant) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Meetings would not survive the loss of a node."
          description: "sotto doctor names what is missing."
      - alert: SottoNodeUnreachableForClients
        expr: max_over_time(sotto_cluster_stranded_clients[2m]) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Clients cannot reach the media port of a node, although they reach other nodes."
          description: "Meetings avoid the node. Check its public address, uplink and firewall."
      - alert: SottoNodeCertificateExpiring
        expr: sotto_cluster_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The node certificate expires within two weeks."
          description: "Its renewal is failing; the log has the cause."
      - alert: SottoConnectionFlood
        expr: rate(sotto_http_connections_refused_total[5m]) + rate(sotto_port_refused_total[5m]) > 10 or rate(sotto_unauthenticated_evicted_total[5m]) > 10
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Connection limits are refusing clients."
          description: "The log names the sources; filter them upstream."
      - alert: SottoPacketFlood
        expr: |
          rate(sotto_sfu_transport_unknown_address_total[5m])
            + rate(sotto_sfu_transport_bad_ufrag_total[5m])
            + rate(sotto_sfu_transport_auth_failed_total[5m])
            + rate(sotto_sfu_transport_plain_limited_total[5m]) > 1000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The media port receives a flood of unauthenticated packets."
          description: "They are dropped; filter upstream if the link fills."
      - alert: SottoTURNAbuse
        expr: |
          rate(sotto_turn_dropped_rate_limited_total[5m]) / 100
            + rate(sotto_turn_auth_wrong_password_total[5m])
            + rate(sotto_turn_auth_unknown_user_total[5m]) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "TURN is being flooded, or its credentials guessed."
          description: "Enable turn.guard, and add the sources to turn.deny_sources."
      - alert: SottoAdminAccessRefused
        expr: increase(sotto_http_admin_refused_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An address outside server.admin_allow reached the admin listener."
          description: "The log names it; check the firewall."
      - alert: SottoClusterIntrusion
        expr: |
          increase(sotto_cluster_join_refused_token_total[10m])
            + increase(sotto_cluster_links_refused_certificate_total[10m])
            + increase(sotto_cluster_gossip_malformed_total[10m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "Invalid traffic reaches the cluster port."
          description: "Restrict the port to the nodes."
      - alert: SottoSIPTrunkDown
        expr: sotto_sip_trunks_down > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A SIP trunk is unreachable or not registered."
          description: "sotto ctl sip gateways shows the error."
      - alert: SottoMessagingErrors
        expr: rate(sotto_messaging_failed_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Messaging requests are failing."
          description: "The log has the cause."
      - alert: SottoDLPBacklog
        expr: sotto_messaging_dlp_pending_changes > 100
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Messages are waiting for a DLP check."
          description: "Check the providers and the content process."
      - alert: SottoActivityLost
        expr: increase(sotto_activity_lost_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Entries of the activity log were dropped."
          description: "Check the database, and look for a flood of joins."
      - alert: SottoWebhooksDropped
        expr: increase(sotto_webhooks_given_up_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Webhook events were given up."
          description: "sotto ctl webhooks shows the receiver."
  - name: sotto-info
    rules:
      - alert: SottoMeetingsTakenOver
        expr: increase(sotto_cluster_takeovers_total[10m]) > 0
        labels: {severity: info}
        annotations:
          summary: "This node has taken over meetings from a failed node."
          description: "Find out why that node failed."
  - name: sotto-findings
    rules:
      - alert: SottoFeatureBroken
        expr: sotto_fault{fault=~"connector_not_approved|service_missing|service_failing|dependency_failing|dlp_without_provider|kms_domain_wrong|settings_not_applied|local_copy_unusable|storage_full|allocations_not_saved"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A feature that is turned on does not work: {{ $labels.fault }}."
          description: "/readyz and sotto doctor name the service and the remedy."
      - alert: SottoBackupMissing
        expr: sotto_fault{fault="backup_missing"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A service has missed three backups in a row."
          description: "Run sotto backup, and correct the error that it reports."
      - alert: SottoBackupLinesOverlap
        expr: sotto_fault{fault="backup_lines_overlap"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Another copy of this installation backs up to the same destination."
          description: "Stop the copy that your users do not work on."
      - alert: SottoClockWrong
        expr: sotto_fault{fault="clock_wrong"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The node's clock differs from the database's."
          description: "Synchronize all nodes and the database server with NTP."
      - alert: SottoMediaAddressWrong
        expr: sotto_fault{fault="media_address_wrong"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The node does not offer a public address of its own for media."
          description: "/readyz and sotto doctor name the remedy."
      - alert: SottoRelayAddressMissing
        expr: sotto_fault{fault="relay_address_missing"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The machine lacks an address that TURN should relay from."
          description: "Assign the address, or correct turn.relay_addresses."
      - alert: SottoRelayNotRunning
        expr: sotto_fault{fault="relay_not_running"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The TURN server did not start after an upgrade in place."
          description: "/readyz and sotto doctor name the cause."
      - alert: SottoStandbyUnavailable
        expr: sotto_fault{fault="standby_unavailable"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A relay is unreachable, or not ready to take over calls."
          description: "sotto-turn ctl turn status names the cause and the remedy."
      - alert: SottoMailFailing
        expr: sotto_fault{fault="mail_failing"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Mail is not delivered."
          description: "/readyz and sotto doctor quote the error."
      - alert: SottoBackupNotConfigured
        expr: sotto_advice{advice="backup_not_configured"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "No backups are scheduled."
          description: "Set backup.keys and backup.to, and keep a copy of the seal key elsewhere."
      - alert: SottoNeedsAttention
        expr: sotto_advice{advice=~"audit_archiving_stopped|certificate_warning|dependency_warning|domains_differ|port_collision|recovery_kit_outdated|seal_key_beside_data|storage_low|update_check_failed|upgrade_failed"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The node needs attention: {{ $labels.advice }}."
          description: "/readyz?strict and sotto doctor name the remedy."
      - alert: SottoUpdateAvailable
        expr: sotto_advice{advice="update_available"} == 1
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "A new version is available."
          description: "sotto doctor names it. Read the changelog, and upgrade."
