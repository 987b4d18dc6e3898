all:
  children:
    cluster: {hosts: {node1: {ansible_host: node1}, node2: {ansible_host: node2}}}
    qnetd: {hosts: {node3: {ansible_host: node3}}}
  vars:
    ansible_python_interpreter: /usr/bin/python3
    # ha_cluster has package lists only for Red Hat and SUSE. These are Debian's.
    __ha_cluster_role_essential_packages: [pcs, openssl]
    __ha_cluster_fullstack_node_packages: [pacemaker, corosync, resource-agents]
    __ha_cluster_qdevice_node_packages: [corosync-qdevice, libnss3-tools, curl]
    __ha_cluster_qnet_node_packages: [corosync-qnetd]
    __ha_cluster_sbd_packages: [sbd]
    __ha_cluster_cloud_agents_packages: {}
    __ha_cluster_fence_agent_packages_default: [fence-agents-ipmilan, fence-virt]
    __ha_cluster_services: [pacemaker, corosync, corosync-qdevice]
