# For each alert, one time at which it is silent and one at which it fires.
rule_files: [../gpcs.rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{cluster="c",instance="n1",job="gpcs"}', values: '0x90'}
      - {series: 'up{cluster="c",instance="n2",job="gpcs"}', values: '1x90'}
      - {series: 'up{cluster="c",instance="n2",job="other"}', values: '0x90'}
    alert_rule_test:
      - {alertname: GpcsScrapeFailing, eval_time: 1m}
      - alertname: GpcsScrapeFailing
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", job: "gpcs", severity: "warning"}
            exp_annotations:
              summary: "Prometheus cannot scrape n1."
              description: "Check that the node and gpcsd are running, and that the token has not expired."

  - interval: 1m
    input_series:
      - {series: 'gpcs_cluster_running{cluster="c",instance="n1"}', values: '0x90'}
      - {series: 'gpcs_cluster_running{cluster="c",instance="n2"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsClusterServicesStopped, eval_time: 14m}
      - alertname: GpcsClusterServicesStopped
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", severity: "warning"}
            exp_annotations:
              summary: "Cluster services are stopped on n1."
              description: "Run 'pcs cluster start' on the node."

  - interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_quorate{cluster="c",instance="n1"}', values: '0x90'}
      - {series: 'ha_cluster_corosync_quorate{cluster="c",instance="n2"}', values: '1x4 0x90'}
    alert_rule_test:
      - {alertname: GpcsNoQuorum, eval_time: 4m}
      - alertname: GpcsNoQuorum
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "critical"}
            exp_annotations:
              summary: "No node of cluster c has quorum."
              description: "Run 'pcs doctor' to find out why the nodes cannot reach each other."

  - interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_nodes{cluster="c",instance="n1",node="a",status="online"}', values: '0x90'}
      - {series: 'ha_cluster_pacemaker_nodes{cluster="c",instance="n2",node="a",status="online"}', values: '0x90'}
      - {series: 'ha_cluster_pacemaker_nodes{cluster="c",instance="n1",node="b",status="online"}', values: '1x90'}
      - {series: 'ha_cluster_pacemaker_nodes{cluster="c",instance="n1",node="b",status="standby"}', values: '0x90'}
    alert_rule_test:
      - {alertname: GpcsNodeOffline, eval_time: 1m}
      - alertname: GpcsNodeOffline
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "c", node: "a", severity: "warning"}
            exp_annotations:
              summary: "Node a is offline."
              description: "Run 'pcs why' with the name of the node."

  - interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_nodes{cluster="c",instance="n1",node="a",status="unclean"}', values: '1x90'}
      - {series: 'ha_cluster_pacemaker_nodes{cluster="c",instance="n1",node="b",status="unclean"}', values: '0x90'}
      - {series: 'ha_cluster_pacemaker_nodes{cluster="c",instance="n1",node="b",status="online"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsNodeUnclean, eval_time: 1m}
      - alertname: GpcsNodeUnclean
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "c", node: "a", severity: "critical"}
            exp_annotations:
              summary: "Node a has not been fenced, so its resources cannot be recovered."
              description: "Run 'pcs stonith history'."

  - interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_resources{cluster="c",instance="n1",resource="db",status="failed"}', values: '1x90'}
      - {series: 'ha_cluster_pacemaker_resources{cluster="c",instance="n1",resource="web",status="failed"}', values: '0x90'}
      - {series: 'ha_cluster_pacemaker_resources{cluster="c",instance="n1",resource="web",status="failure_ignored"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsResourceFailed, eval_time: 0m}
      - alertname: GpcsResourceFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: "c", resource: "db", severity: "critical"}
            exp_annotations:
              summary: "Resource db has failed or is blocked."
              description: "Run 'pcs why' with the name of the resource."

  - interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_fail_count{cluster="c",instance="n1",node="a",resource="db"}', values: '0 1 2 3x90'}
      - {series: 'ha_cluster_pacemaker_migration_threshold{cluster="c",instance="n1",node="a",resource="db"}', values: '3x90'}
      - {series: 'ha_cluster_pacemaker_fail_count{cluster="c",instance="n1",node="a",resource="web"}', values: '5x90'}
      - {series: 'ha_cluster_pacemaker_migration_threshold{cluster="c",instance="n1",node="a",resource="web"}', values: '0x90'}
    alert_rule_test:
      - {alertname: GpcsResourceBannedByFailures, eval_time: 2m}
      - alertname: GpcsResourceBannedByFailures
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: "c", node: "a", resource: "db", severity: "warning"}
            exp_annotations:
              summary: "Resource db has failed too often to run on a."
              description: "Run 'pcs resource failure show', fix the cause, then run 'pcs resource cleanup'."

  - interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_stonith_enabled{cluster="c",instance="n1"}', values: '0x90'}
      - {series: 'ha_cluster_pacemaker_stonith_enabled{cluster="d",instance="n3"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsFencingDisabled, eval_time: 14m}
      - alertname: GpcsFencingDisabled
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "Fencing is disabled in cluster c."
              description: "Configure a fence device, then run 'pcs property set stonith-enabled=true'."

  - interval: 1m
    input_series:
      - {series: 'gpcs_fence_device_works{cluster="c",instance="n1",device="f",node="a"}', values: '0x90'}
      - {series: 'gpcs_fence_device_works{cluster="c",instance="n1",device="f",node="b"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsFenceDeviceFailing, eval_time: 4m}
      - alertname: GpcsFenceDeviceFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "c", device: "f", node: "a", severity: "critical"}
            exp_annotations:
              summary: "Fence device f does not work from a."
              description: "Run 'pcs stonith status'."

  - interval: 1m
    input_series:
      - {series: 'gpcs_arbiter_connected{cluster="c",instance="n1",host="q"}', values: '0x90'}
      - {series: 'gpcs_arbiter_connected{cluster="c",instance="n2",host="q"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsQuorumDeviceDisconnected, eval_time: 1m}
      - alertname: GpcsQuorumDeviceDisconnected
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", host: "q", severity: "warning"}
            exp_annotations:
              summary: "n1 is not connected to the qnetd server q."
              description: "Run 'pcs quorum device status' on the node."

  - interval: 1m
    input_series:
      - {series: 'gpcs_link_up{cluster="c",instance="n1",peer="b",link="0"}', values: '1x90'}
      - {series: 'gpcs_link_up{cluster="c",instance="n1",peer="b",link="1"}', values: '0x90'}
      - {series: 'gpcs_link_up{cluster="c",instance="n1",peer="c",link="0"}', values: '0x90'}
      - {series: 'gpcs_link_up{cluster="c",instance="n1",peer="c",link="1"}', values: '0x90'}
    alert_rule_test:
      - {alertname: GpcsLinkDown, eval_time: 1m}
      - alertname: GpcsLinkDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", peer: "b", link: "1", severity: "warning"}
            exp_annotations:
              summary: "Link 1 from n1 to b is down."
              description: "Run 'pcs status --full' on the node to see the cause."

  - interval: 1m
    input_series:
      - {series: 'gpcs_link_packets_lost_total{cluster="c",instance="n1",peer="b",link="0"}', values: '0+30x90'}
      - {series: 'gpcs_link_packets_received_total{cluster="c",instance="n1",peer="b",link="0"}', values: '0+570x90'}
      - {series: 'gpcs_link_packets_lost_total{cluster="c",instance="n1",peer="b",link="1"}', values: '0+6x90'}
      - {series: 'gpcs_link_packets_received_total{cluster="c",instance="n1",peer="b",link="1"}', values: '0+594x90'}
    alert_rule_test:
      - {alertname: GpcsLinkLosesPackets, eval_time: 9m}
      - alertname: GpcsLinkLosesPackets
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", peer: "b", link: "0", severity: "warning"}
            exp_annotations:
              summary: "Link 0 from b to n1 loses over 2% of its packets."
              description: "Check the interfaces and switches. Heavy loss causes needless failovers."

  - interval: 1m
    input_series:
      - {series: 'gpcs_last_failover_timestamp_seconds{cluster="c",instance="n1",cause="node"}', values: '60x90'}
      - {series: 'gpcs_last_failover_timestamp_seconds{cluster="c",instance="n2",cause="node"}', values: '60x90'}
    alert_rule_test:
      - {alertname: GpcsFailover, eval_time: 12m}
      - alertname: GpcsFailover
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: "c", cause: "node", severity: "info"}
            exp_annotations:
              summary: "Cluster c has recovered from a node failure."
              description: "Run 'pcs history'."

  - interval: 1m
    input_series:
      - {series: 'gpcs_doctor_findings{cluster="c",instance="n1",code="udp-blocked",severity="error"}', values: '2x90'}
      - {series: 'gpcs_doctor_findings{cluster="c",instance="n1",code="node-standby",severity="warning"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsDoctorError, eval_time: 6m}
      - alertname: GpcsDoctorError
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "c", code: "udp-blocked", severity: "critical"}
            exp_annotations:
              summary: "pcs doctor reports the error udp-blocked."
              description: "Run 'pcs doctor' to see the evidence and the fix."

  - interval: 1m
    input_series:
      - {series: 'gpcs_doctor_findings{cluster="c",instance="n1",code="check-incomplete",severity="note"}', values: '1x90'}
      - {series: 'gpcs_doctor_findings{cluster="c",instance="n1",code="node-standby",severity="warning"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsDoctorWarning, eval_time: 59m}
      - alertname: GpcsDoctorWarning
        eval_time: 61m
        exp_alerts:
          - exp_labels: {cluster: "c", code: "node-standby", severity: "warning"}
            exp_annotations:
              summary: "pcs doctor reports the warning node-standby."
              description: "Run 'pcs doctor' to see the evidence and the fix."

  - interval: 1m
    input_series:
      - {series: 'gpcs_doctor_success{cluster="c",instance="n1"}', values: '0x90'}
      - {series: 'gpcs_doctor_success{cluster="c",instance="n2"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsDoctorNotRunning, eval_time: 29m}
      - alertname: GpcsDoctorNotRunning
        eval_time: 31m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", severity: "warning"}
            exp_annotations:
              summary: "The checks of pcs doctor cannot run on n1."
              description: "Run 'pcs doctor' on the node to see the error."

  - interval: 1m
    input_series:
      - {series: 'gpcs_warnings{cluster="c",instance="n1"}', values: '1x90'}
      - {series: 'gpcs_warnings{cluster="c",instance="n2"}', values: '0x90'}
    alert_rule_test:
      - {alertname: GpcsStatusWarning, eval_time: 9m}
      - alertname: GpcsStatusWarning
        eval_time: 11m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", severity: "warning"}
            exp_annotations:
              summary: "pcs status shows a warning on n1."
              description: "Run 'pcs status' on the node."

  - interval: 1m
    input_series:
      - {series: 'gpcs_certificate_expiry_timestamp_seconds{cluster="c",instance="n1"}', values: '2592300x90'}
    alert_rule_test:
      - {alertname: GpcsCertificateExpiring, eval_time: 4m}
      - alertname: GpcsCertificateExpiring
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "n1", severity: "warning"}
            exp_annotations:
              summary: "The TLS certificate of n1 expires in less than 30 days."
              description: "Install a new certificate with 'pcs pcsd certkey'."

  - interval: 1m
    input_series:
      - {series: 'gpcs_postgresql_has_primary{cluster="c",instance="n1",resource="db"}', values: '0x90'}
      - {series: 'gpcs_postgresql_has_primary{cluster="c",instance="n1",resource="other"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsPostgreSQLNoPrimary, eval_time: 1m}
      - alertname: GpcsPostgreSQLNoPrimary
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "c", resource: "db", severity: "critical"}
            exp_annotations:
              summary: "The database db has no primary."
              description: "Run 'pcs why db' to see the cause and the next step."

  - interval: 1m
    input_series:
      - {series: 'gpcs_postgresql_commits_blocked{cluster="c",instance="n1",resource="db"}', values: '1x90'}
      - {series: 'gpcs_postgresql_commits_blocked{cluster="c",instance="n1",resource="other"}', values: '0x90'}
    alert_rule_test:
      - {alertname: GpcsPostgreSQLCommitsBlocked, eval_time: 0m}
      - alertname: GpcsPostgreSQLCommitsBlocked
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: "c", resource: "db", severity: "critical"}
            exp_annotations:
              summary: "Commits of db are waiting for a standby."
              description: "Run 'pcs why db' to see the cause and the next step."

  - interval: 1m
    input_series:
      - {series: 'gpcs_postgresql_can_fail_over{cluster="c",instance="n1",resource="db"}', values: '0x90'}
      - {series: 'gpcs_postgresql_can_fail_over{cluster="c",instance="n1",resource="other"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsPostgreSQLCannotFailOver, eval_time: 14m}
      - alertname: GpcsPostgreSQLCannotFailOver
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "c", resource: "db", severity: "warning"}
            exp_annotations:
              summary: "No node could take over the database db."
              description: "Run 'pcs why db' to see the cause and the next step."

  - interval: 1m
    input_series:
      - {series: 'gpcs_postgresql_max_lag_bytes{cluster="c",instance="n1",resource="db"}', values: '16x90'}
      - {series: 'gpcs_postgresql_instance_lag_bytes{cluster="c",instance="n1",node="a",resource="db"}', values: '8x90'}
      - {series: 'gpcs_postgresql_instance_lag_bytes{cluster="c",instance="n1",node="b",resource="db"}', values: '16x90'}
      - {series: 'gpcs_postgresql_instance_lag_bytes{cluster="c",instance="n1",node="delayed",resource="db"}', values: '64x90'}
      - {series: 'gpcs_postgresql_instance_reporting{cluster="c",instance="n1",node="delayed",resource="db"}', values: '1x90'}
    alert_rule_test:
      - {alertname: GpcsPostgreSQLStandbyLagging, eval_time: 9m}
      - alertname: GpcsPostgreSQLStandbyLagging
        eval_time: 11m
        exp_alerts:
          - exp_labels: {cluster: "c", node: "b", resource: "db", severity: "warning"}
            exp_annotations:
              summary: "The standby of db on b is lagging."
              description: "Run 'pcs why db' to see the cause and the next step."

  - interval: 1m
    input_series:
      - {series: 'gpcs_service_state{cluster="c",instance="n1",service="web",state="down"}', values: '0x4 1x10'}
      - {series: 'gpcs_service_state{cluster="c",instance="n1",service="web",state="up"}', values: '1x4 0x10'}
    alert_rule_test:
      - {alertname: GpcsServiceOutage, eval_time: 4m}
      - alertname: GpcsServiceOutage
        eval_time: 7m
        exp_alerts:
          - exp_labels: {cluster: "c", service: "web", severity: "critical"}
            exp_annotations:
              summary: "Service web is down."
              description: "Run 'pcs why'."
