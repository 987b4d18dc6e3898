- hosts: qnetd
  roles: [ha_cluster]
  vars:
    ha_cluster_hacluster_password: Secret.123
    ha_cluster_cluster_present: false
    ha_cluster_qnetd: {present: true}

- hosts: cluster
  roles: [ha_cluster]
  vars:
    ha_cluster_hacluster_password: Secret.123
    ha_cluster_cluster_name: site
    ha_cluster_totem: {options: [{name: token, value: 5000}]}
    ha_cluster_quorum: "{{ quorum | default({}) }}"
    ha_cluster_cluster_properties:
      - attrs: [{name: stonith-enabled, value: "{{ 'true' if fence_devices is defined else 'false' }}"}]
    ha_cluster_resource_primitives: "{{ resources + fence_devices | default([]) }}"
    ha_cluster_resource_groups: [{id: site, resource_ids: [address, web]}]
    resources:
      - id: address
        agent: ocf:heartbeat:IPaddr2
        instance_attrs: [{attrs: [{name: ip, value: 192.168.1.100}, {name: cidr_netmask, value: 24}]}]
      - id: web
        agent: systemd:nginx
        operations: [{action: monitor, attrs: [{name: interval, value: 10s}]}]
  post_tasks:
    - name: Wait for the vote of the quorum device
      ansible.builtin.command: pcs quorum status
      register: status
      until: status.stdout | regex_findall('A,V,NMW') | length == 2
      retries: 30
      delay: 1
      changed_when: false
      when: quorum is defined
    - name: Check that SBD runs on both nodes
      ansible.builtin.command: pcs stonith sbd status
      register: status
      failed_when: status.stdout.count('YES | YES | YES') != 2
      changed_when: false
      when: ha_cluster_sbd_enabled | default(false)
