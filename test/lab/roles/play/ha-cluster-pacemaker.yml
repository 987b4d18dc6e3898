# With pcs 0.12, the role's modules report a change in every run for a node attribute, for an operation with a role, and
# for a rule with one expression. This playbook therefore has none of those.
- hosts: cluster
  roles: [ha-cluster-pacemaker]
  vars:
    cluster_name: site
    cluster_user_pass: Secret.123
    cluster_net_iface: host0
    enable_pcsd_gui: true
    cluster_fence_config:
      kdump: {fence_type: fence_kdump, fence_options: 'pcmk_host_list="node1 node2"'}
    cluster_property:
      - {name: no-quorum-policy, value: stop}
    cluster_resource_defaults:
      - {name: resource-stickiness, value: 100}
      - {name: timeout, value: 60s, defaults_type: op}
    cluster_resource:
      - {name: address, resource_type: "ocf:heartbeat:IPaddr2", options: ip=192.168.1.100 cidr_netmask=24}
      - {name: web, resource_class: systemd, resource_type: "systemd:nginx", options: op monitor interval=10s}
      - {name: first, resource_type: "ocf:pacemaker:Dummy", options: --group pair}
      - {name: second, resource_type: "ocf:pacemaker:Dummy", options: --group pair}
      - name: replicated
        resource_class: promotable
        resource_type: ocf:pacemaker:Stateful
        options: --no-default-ops op monitor interval=10s promotable
    cluster_constraint_order: [{resource1: address, resource2: web}]
    cluster_constraint_colocation: [{resource1: web, resource2: address}]
    cluster_constraint_location:
      - {resource: address, node_name: node1, score: 50}
      - {resource: pair, constraint_id: in-rack-a, rule: rack eq a and room eq b, score: 20}
