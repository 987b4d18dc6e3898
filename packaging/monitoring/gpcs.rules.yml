# Prometheus alert rules for gpcs. See /usr/share/doc/gpcs/docs/operate/alerts.md.
#
# Each target needs the labels job="gpcs" and cluster="NAME". Every node reports the whole cluster, so the rules about
# the cluster aggregate by the cluster label, and one fault raises one alert.
groups:
  - name: gpcs
    rules:
      - alert: GpcsScrapeFailing
        expr: up{job="gpcs"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: "Check that the node and gpcsd are running, and that the token has not expired."

      - alert: GpcsClusterServicesStopped
        expr: gpcs_cluster_running == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster services are stopped on {{ $labels.instance }}."
          description: "Run 'pcs cluster start' on the node."

      - alert: GpcsNoQuorum
        expr: max by (cluster) (ha_cluster_corosync_quorate) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of cluster {{ $labels.cluster }} has quorum."
          description: "Run 'pcs doctor' to find out why the nodes cannot reach each other."

      - alert: GpcsNodeOffline
        expr: min by (cluster, node) (ha_cluster_pacemaker_nodes{status="online"}) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is offline."
          description: "Run 'pcs why' with the name of the node."

      - alert: GpcsNodeUnclean
        expr: max by (cluster, node) (ha_cluster_pacemaker_nodes{status="unclean"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} has not been fenced, so its resources cannot be recovered."
          description: "Run 'pcs stonith history'."

      - alert: GpcsResourceFailed
        expr: max by (cluster, resource) (ha_cluster_pacemaker_resources{status=~"failed|blocked"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Resource {{ $labels.resource }} has failed or is blocked."
          description: "Run 'pcs why' with the name of the resource."

      - alert: GpcsResourceBannedByFailures
        expr: >-
          max by (cluster, node, resource)
          (ha_cluster_pacemaker_fail_count >= (ha_cluster_pacemaker_migration_threshold > 0))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Resource {{ $labels.resource }} has failed too often to run on {{ $labels.node }}."
          description: "Run 'pcs resource failure show', fix the cause, then run 'pcs resource cleanup'."

      - alert: GpcsFencingDisabled
        expr: max by (cluster) (ha_cluster_pacemaker_stonith_enabled) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Fencing is disabled in cluster {{ $labels.cluster }}."
          description: "Configure a fence device, then run 'pcs property set stonith-enabled=true'."

      - alert: GpcsFenceDeviceFailing
        expr: min by (cluster, device, node) (gpcs_fence_device_works) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Fence device {{ $labels.device }} does not work from {{ $labels.node }}."
          description: "Run 'pcs stonith status'."

      - alert: GpcsQuorumDeviceDisconnected
        expr: gpcs_arbiter_connected == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not connected to the qnetd server {{ $labels.host }}."
          description: "Run 'pcs quorum device status' on the node."

      # A peer that is down on all links raises GpcsNodeOffline instead.
      - alert: GpcsLinkDown
        expr: gpcs_link_up == 0 and on (instance, peer) gpcs_link_up == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} from {{ $labels.instance }} to {{ $labels.peer }} is down."
          description: "Run 'pcs status --full' on the node to see the cause."

      - alert: GpcsLinkLosesPackets
        expr: >-
          rate(gpcs_link_packets_lost_total[5m])
          / (rate(gpcs_link_packets_lost_total[5m]) + rate(gpcs_link_packets_received_total[5m])) > 0.02
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} from {{ $labels.peer }} to {{ $labels.instance }} loses over 2% of its packets."
          description: "Check the interfaces and switches. Heavy loss causes needless failovers."

      - alert: GpcsFailover
        expr: time() - max by (cluster, cause) (gpcs_last_failover_timestamp_seconds) < 600
        labels: {severity: info}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has recovered from a {{ $labels.cause }} failure."
          description: "Run 'pcs history'."

      - alert: GpcsServiceOutage
        expr: max by (cluster, service) (gpcs_service_state{state="down"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Service {{ $labels.service }} is down."
          description: "Run 'pcs why'."

      # The checks run every 5 minutes, so an error must appear in two consecutive runs.
      - alert: GpcsDoctorError
        expr: max by (cluster, code) (gpcs_doctor_findings{severity="error"}) > 0
        for: 7m
        labels: {severity: critical}
        annotations:
          summary: "pcs doctor reports the error {{ $labels.code }}."
          description: "Run 'pcs doctor' to see the evidence and the fix."

      - alert: GpcsDoctorWarning
        expr: max by (cluster, code) (gpcs_doctor_findings{severity="warning"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "pcs doctor reports the warning {{ $labels.code }}."
          description: "Run 'pcs doctor' to see the evidence and the fix."

      - alert: GpcsDoctorNotRunning
        expr: gpcs_doctor_success == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The checks of pcs doctor cannot run on {{ $labels.instance }}."
          description: "Run 'pcs doctor' on the node to see the error."

      - alert: GpcsPostgreSQLNoPrimary
        expr: max by (cluster, resource) (gpcs_postgresql_has_primary) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The database {{ $labels.resource }} has no primary."
          description: "Run 'pcs why {{ $labels.resource }}' to see the cause and the next step."

      - alert: GpcsPostgreSQLCommitsBlocked
        expr: max by (cluster, resource) (gpcs_postgresql_commits_blocked) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Commits of {{ $labels.resource }} are waiting for a standby."
          description: "Run 'pcs why {{ $labels.resource }}' to see the cause and the next step."

      - alert: GpcsPostgreSQLCannotFailOver
        expr: max by (cluster, resource) (gpcs_postgresql_can_fail_over) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "No node could take over the database {{ $labels.resource }}."
          description: "Run 'pcs why {{ $labels.resource }}' to see the cause and the next step."

      - alert: GpcsPostgreSQLStandbyLagging
        expr: >-
          max by (cluster, resource, node) (gpcs_postgresql_instance_lag_bytes >= ignoring (node) group_left gpcs_postgresql_max_lag_bytes)
          unless on (cluster, resource, node) gpcs_postgresql_instance_reporting == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The standby of {{ $labels.resource }} on {{ $labels.node }} is lagging."
          description: "Run 'pcs why {{ $labels.resource }}' to see the cause and the next step."

      - alert: GpcsStatusWarning
        expr: gpcs_warnings > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "pcs status shows a warning on {{ $labels.instance }}."
          description: "Run 'pcs status' on the node."

      - alert: GpcsCertificateExpiring
        expr: gpcs_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in less than 30 days."
          description: "Install a new certificate with 'pcs pcsd certkey'."
