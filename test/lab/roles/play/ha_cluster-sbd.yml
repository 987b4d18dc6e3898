ha_cluster_sbd_enabled: true
ha_cluster_sbd_options: [{name: watchdog-timeout, value: 10}]
ha_cluster:
  sbd_watchdog_modules: [softdog]
  sbd_devices: ["{{ disk }}"]
fence_devices:
  - id: disk
    agent: stonith:fence_sbd
    instance_attrs: [{attrs: [{name: devices, value: "{{ disk }}"}]}]
