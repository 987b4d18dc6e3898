class { 'corosync':
  cluster_name         => 'site',
  quorum_members       => ['node1', 'node2'],
  quorum_members_names => ['node1', 'node2'],
  authkey_source       => 'string',
  authkey              => base64('encode', sprintf('%0256d', 1), 'strict'),
  crypto_hash          => 'sha256',
  token                => 5000,
  manage_pcsd_service  => true,
}

# One node configures the cluster.
if $facts['networking']['hostname'] == 'node1' {
  cs_property { 'stonith-enabled': value => 'false' }
  cs_rsc_defaults { 'resource-stickiness': value => '100' }
  cs_primitive { 'address':
    primitive_class => 'ocf',
    provided_by     => 'heartbeat',
    primitive_type  => 'IPaddr2',
    parameters      => { 'ip' => '192.168.1.100', 'cidr_netmask' => '24' },
    operations      => { 'monitor' => { 'interval' => '10s' } },
  }
  cs_primitive { 'web':
    primitive_class => 'systemd',
    primitive_type  => 'nginx',
    operations      => { 'monitor' => { 'interval' => '10s' } },
  }
  cs_primitive { ['first', 'second', 'everywhere']:
    ensure          => present,
    primitive_class => 'ocf',
    provided_by     => 'pacemaker',
    primitive_type  => 'Dummy',
    operations      => { 'monitor' => { 'interval' => '10s' } },
  }
  cs_group { 'pair': primitives => ['first', 'second'] }
  cs_clone { 'everywhere-clone': primitive => 'everywhere', clone_max => '2' }
  cs_colocation { 'web-with-address': primitives => ['address', 'web'] }
  cs_order { 'address-then-web': first => 'address', second => 'web' }
  cs_location { 'address-on-node1': primitive => 'address', node_name => 'node1', score => '50' }
}
