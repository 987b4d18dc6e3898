package trait

// The origins of a row.
const (
	gpcs      = "ocf:gpcs"
	heartbeat = "ocf:heartbeat"
	linbit    = "ocf:linbit"
	pacemaker = "ocf:pacemaker"
	// unit is a systemd unit, an instance of it, or an init script.
	unit = "unit"
	// family is each agent whose type has a prefix. Such a row can have only the traits in anyProvider and anyClass.
	family = "family"
	// other is an agent whose provider is irrelevant. Such a row can have only the same traits as a family.
	other = "other"
)

type (
	list   = []string
	values = map[string][]string
)

var (
	mysqlProgram  = Program{"binary", list{"mysqld_safe", "mariadbd-safe", "safe_mysqld"}, false}
	packagedMySQL = values{"config": {"/etc/my.cnf", "/etc/mysql/my.cnf"}, "datadir": {"/var/lib/mysql"}}
	// postgresqlUnits includes the units of the PostgreSQL project's packages, such as postgresql-17.
	postgresqlUnits = list{"postgresql", "postgresql-[0-9]*"}
	apacheFiles     = Files{ServerApache, list{"/etc/apache2", "/etc/httpd"}, "configfile",
		list{"/etc/apache2/httpd.conf", "/etc/apache2/apache2.conf", "/etc/httpd/conf/httpd.conf"},
		list{"httpd", "apache2", "httpd2", "apache", "httpd-prefork", "httpd-worker", "httpd-event"}}
	haproxyFiles = Files{ServerHAProxy, list{"/etc/haproxy"}, "conffile", list{"/etc/haproxy/haproxy.cfg"}, list{"haproxy"}}
	nginxFiles   = Files{ServerNginx, list{"/etc/nginx"}, "configfile", list{"/etc/nginx/nginx.conf"}, list{"nginx"}}
)

// table lists the agents. An agent has the traits of its own row and of the families that it belongs to.
var table = []row{
	// Databases and other replicated services.

	// A demotion after the deletion would store the deleted record again.
	{gpcs, "postgresql", OwnsProperties | StopsBeforeDeletion | DemotionRestarts | TendsInMaintenance | SwitchoverTested |
		PublishesLag | NegativeScores,
		&Details{Units: postgresqlUnits, Files: Files{Server: ServerPostgreSQL}}},
	// The agent reads its meta attributes from the CIB. Its stop fails after the deletion, and each node that runs it is fenced.
	{heartbeat, "pgsqlms", StopsBeforeDeletion | SwitchoverTested | ManagesPGData | OnlyPromotable | NeedsNotifyIfPromotable,
		&Details{Units: postgresqlUnits}},
	{heartbeat, "pgsql", SwitchoverTested | LocksOldPrimary | NegativeScores | ManagesPGData | NeedsNotifyIfPromotable,
		&Details{Program: Program{"pgctl", list{"/usr/bin/pg_ctl"}, false}, Units: postgresqlUnits}},
	{heartbeat, "galera", ReplicatesIfPromoted, &Details{Program: mysqlProgram, Units: list{"mariadb"}, PackagedInstance: packagedMySQL}},
	{heartbeat, "mariadb", SwitchoverTested | Elects | NeedsNotifyIfPromotable,
		&Details{Program: mysqlProgram, Units: list{"mariadb"}, PackagedInstance: packagedMySQL}},
	{heartbeat, "mysql", ReaderAttribute | NeedsNotifyIfPromotable,
		&Details{Program: mysqlProgram, Units: list{"mariadb", "mysql", "mysqld"}, PackagedInstance: packagedMySQL}},
	{heartbeat, "redis", SwitchoverTested | KeepsScores | NeedsNotifyIfPromotable, &Details{
		Program:          Program{"bin", list{"redis-server", "valkey-server"}, false},
		Units:            list{"redis", "redis-server"},
		PackagedInstance: values{"config": {"/etc/redis.conf", "/etc/redis/redis.conf"}},
	}},
	{heartbeat, "db2", NeedsNotifyIfPromotable, nil},
	{other, "ag", NeedsNotifyIfPromotable, nil},
	{other, "ovndb-servers", NeedsNotifyIfPromotable, nil},
	{other, "rabbitmq-server-ha", NeedsNotify, nil},
	{other, "SAPHanaController", NegativeScores, nil},

	// Storage and its locks.

	// The agent requires clone-max, but a resource is validated before it is cloned. It looks for the DRBD resource after that.
	{linbit, "drbd", StopsAfterUsers | SwitchoverTested | ScoresStaleData | ReplicatedDevice | OnlyPromotable | NeedsNotifyIfPromotable,
		&Details{StandIn: "OCF_RESKEY_CRM_meta_clone_max=2"}},
	{heartbeat, "Filesystem", StopsAfterUsers | Storage, &Details{DLMParameters: values{"fstype": {"gfs2", "ocfs2"}}}},
	{heartbeat, "LVM", StopsAfterUsers | Storage | VolumeGroup, nil},
	{heartbeat, "LVM-activate", StopsAfterUsers | Storage | VolumeGroup,
		&Details{DLMParameters: values{"vg_access_mode": {"lvmlockd", "clvmd"}}, Program: Program{"", list{"lvm"}, false}}},
	{heartbeat, "Raid1", StopsAfterUsers | Storage, nil},
	{heartbeat, "ZFS", StopsAfterUsers | Storage, nil},
	{heartbeat, "crypt", StopsAfterUsers | Storage, nil},
	{heartbeat, "iscsi", StopsAfterUsers | Storage, nil},
	{heartbeat, "mdraid", StopsAfterUsers | Storage, nil},
	{heartbeat, "mpathpersist", StopsAfterUsers | Storage, nil},
	{heartbeat, "sfex", StopsAfterUsers | Storage, nil},
	{heartbeat, "sg_persist", StopsAfterUsers | Storage, nil},
	{other, "rbd", StopsAfterUsers, nil},
	{pacemaker, "controld", StopsAfterUsers | RunsDLM | PerNode, nil},
	{heartbeat, "clvm", StopsAfterUsers | NeedsDLM, nil},
	{heartbeat, "lvmlockd", StopsAfterUsers | NeedsDLM | PerNode, nil},

	// Virtual IPs and their routes.

	{heartbeat, "IPaddr2", Stateless | Processless | VirtualIP | Network, &Details{AddressParameter: "ip"}},
	{heartbeat, "IPaddr", Stateless | OutlastsLease | VirtualIP | Network, &Details{AddressParameter: "ip"}},
	{heartbeat, "IPv6addr", Stateless | OutlastsLease | VirtualIP | Network, &Details{AddressParameter: "ipv6addr"}},
	{heartbeat, "VIPArip", Stateless | OutlastsLease, nil},
	{heartbeat, "aliyun-vpc-move-ip", Stateless | OutlastsLease, nil},
	{heartbeat, "aws-vpc-move-ip", Stateless | OutlastsLease, nil},
	{heartbeat, "awseip", Stateless | OutlastsLease, nil},
	{heartbeat, "awsvip", Stateless | OutlastsLease, nil},
	{heartbeat, "gcp-vpc-move-ip", Stateless | OutlastsLease, nil},
	{heartbeat, "gcp-vpc-move-route", Stateless | OutlastsLease, nil},
	{heartbeat, "gcp-vpc-move-vip", Stateless | OutlastsLease, nil},
	{heartbeat, "ocivip", Stateless | OutlastsLease, nil},
	{heartbeat, "openstack-floating-ip", Stateless | OutlastsLease, nil},
	{heartbeat, "openstack-virtual-ip", Stateless | OutlastsLease, nil},
	{heartbeat, "IPsrcaddr", Stateless | Processless | Network | UsesVirtualIP, &Details{AddressParameter: "ipaddress"}},
	{heartbeat, "Route", Stateless | Processless | Network, nil},
	{heartbeat, "SendArp", Stateless | Processless | Network, nil},
	{heartbeat, "portblock", Network, nil},

	// Web servers and load balancers.

	{heartbeat, "apache", Stateless | WebServer, &Details{
		Program:          Program{"httpd", list{"apache2", "httpd", "httpd2", "apache", "/opt/IBMHTTPServer/bin/httpd"}, true},
		Units:            list{"apache2", "httpd"},
		PackagedInstance: values{"configfile": {"/etc/apache2/apache2.conf", "/etc/apache2/httpd.conf", "/etc/httpd/conf/httpd.conf"}},
		Files:            apacheFiles,
	}},
	{heartbeat, "nginx", Stateless | WebServer, &Details{
		DeepMonitors: values{"10": {"status10url"}, "20": {"test20url", "test20conffile"}, "30": {"external_monitor30_cmd"}},
		// The agent rejects the URL that it derives itself, although only a monitor at depth 10 uses the URL. It tests
		// nginx.conf after that.
		StandIn:          "OCF_RESKEY_status10url=http://localhost/",
		Program:          Program{"httpd", list{"nginx"}, true},
		Units:            list{"nginx"},
		PackagedInstance: values{"configfile": {"/etc/nginx/nginx.conf"}},
		Files:            nginxFiles,
	}},
	{heartbeat, "azure-lb", Stateless | Network, nil},
	{heartbeat, "gcp-ilb", Stateless | Network, nil},
	{heartbeat, "haproxy", Stateless, &Details{Files: haproxyFiles}},
	{heartbeat, "ldirectord", Stateless, nil},
	{heartbeat, "pound", Stateless, nil},
	{heartbeat, "varnish", Stateless, &Details{Program: Program{"binary", list{"varnishd"}, false}}},
	{unit, "apache2", Stateless | WebServer, &Details{Files: apacheFiles}},
	{unit, "caddy", Stateless | WebServer, nil},
	{unit, "haproxy", Stateless, &Details{Files: haproxyFiles}},
	{unit, "httpd", Stateless | WebServer, &Details{Files: apacheFiles}},
	{unit, "ldirectord", Stateless, nil},
	{unit, "lighttpd", Stateless | WebServer, nil},
	{unit, "nginx", Stateless | WebServer, &Details{Files: nginxFiles}},
	{unit, "pound", Stateless, nil},
	{unit, "varnish", Stateless, nil},

	// Other services.

	{heartbeat, "VirtualDomain", 0, &Details{Program: Program{"", list{"virsh"}, false}}},
	{heartbeat, "anything", 0, &Details{Program: Program{"binfile", nil, false}}},
	{heartbeat, "asterisk", 0, &Details{Program: Program{"binary", list{"asterisk"}, false}}},
	{heartbeat, "conntrackd", NeedsNotifyIfPromotable, &Details{Program: Program{"binary", list{"conntrackd"}, false}}},
	{heartbeat, "dhcpd", 0, &Details{Program: Program{"binary", list{"dhcpd"}, false}}},
	{heartbeat, "docker", Container, &Details{Program: Program{"", list{"docker"}, false}}},
	{heartbeat, "dovecot", 0, &Details{Program: Program{"binary", list{"dovecot"}, false}}},
	{heartbeat, "exportfs", PrecedesVirtualIP, &Details{Program: Program{"", list{"exportfs"}, false}}},
	{heartbeat, "named", 0, &Details{
		Program:          Program{"named", list{"named"}, false},
		Units:            list{"named"},
		PackagedInstance: values{"named_config": {"/etc/bind/named.conf", "/etc/named.conf"}, "named_rootdir": nil},
	}},
	// The parameter nfs_ip is only for lock notifications.
	{heartbeat, "nfsserver", OnlyNamesAddress,
		&Details{Program: Program{"", list{"rpc.nfsd"}, false}, Units: list{"nfs-server"}, PackagedInstance: values{}}},
	{heartbeat, "podman", Container, &Details{Program: Program{"", list{"podman"}, false}}},
	{heartbeat, "postfix", 0, &Details{Program: Program{"binary", list{"postfix"}, false}}},
	{heartbeat, "proftpd", 0, &Details{Program: Program{"binary", list{"proftpd"}, false}}},
	{heartbeat, "rsyncd", 0, &Details{Program: Program{"binpath", list{"rsync"}, false}}},
	{heartbeat, "slapd", 0, &Details{
		Program:          Program{"slapd", list{"slapd", "/usr/lib/openldap/slapd"}, false},
		Units:            list{"slapd"},
		PackagedInstance: values{"config": {"/etc/ldap/slapd.d", "/etc/openldap/slapd.d"}},
	}},
	{heartbeat, "symlink", OnlyNamesPaths, nil},
	{heartbeat, "vsftpd", 0, &Details{Program: Program{"binpath", list{"vsftpd"}, false}}},
	{pacemaker, "remote", Stateless, nil}, // the resources on the remote node have the traits of their own agents

	// Checks and notifications.

	{gpcs, "check", Stateless | Processless, nil},
	{pacemaker, "ping", Stateless | Processless | Inert | PingsHosts | PerNode, &Details{Attribute: "pingd"}},
	{heartbeat, "pingd", Stateless | Inert | PingsHosts | PerNode, &Details{Attribute: "pingd"}},
	{heartbeat, "ethmonitor", Stateless | Processless | Inert | ChecksInterface | PerNode,
		&Details{Attribute: "ethmonitor-{interface}", InterfaceParameters: list{"interface"}}},
	{pacemaker, "ifspeed", Stateless | Processless | ChecksInterface, &Details{Attribute: "ifspeed", InterfaceParameters: list{"iface", "ip"}}},
	{pacemaker, "attribute", Stateless | Processless, &Details{Attribute: "opa-{id}"}},
	{heartbeat, "ClusterMon", Stateless, nil},
	{pacemaker, "ClusterMon", Stateless, nil},
	{pacemaker, "HealthCPU", Stateless | Processless, nil},
	{pacemaker, "HealthIOWait", Stateless | Processless, nil},
	{pacemaker, "HealthSMART", Stateless | Processless, nil},
	{heartbeat, "SysInfo", Stateless | Processless, nil},
	{pacemaker, "SysInfo", Stateless | Processless, nil},
	{heartbeat, "MailTo", Inert, nil},
	{heartbeat, "azure-events-az", ReportsHealth, nil},
	{heartbeat, "storage-mon", ReportsHealth, nil},

	// Test agents.

	{heartbeat, "Delay", Stateless | Processless | Inert, nil},
	{heartbeat, "Dummy", Stateless | Processless | Inert, nil},
	{pacemaker, "Dummy", Stateless | Processless | Inert | HarmlessProbe, nil},
	{heartbeat, "Stateful", Stateless | Processless | Inert | SwitchoverTested, nil},
	{pacemaker, "Stateful", Stateless | Processless | Inert | SwitchoverTested, nil},
	{heartbeat, "dummypy", Stateless | Processless, nil},

	// Families of cloud agents.

	{family, "aliyun-*", Intrusive | Support, nil},
	{family, "aws*", Intrusive | Support, nil},
	{family, "azure-*", Support, nil},
	{family, "azure-events*", Intrusive, nil},
	{family, "gcp-*", Intrusive | Support, nil},
	{family, "ibm-*", Intrusive, nil},
	{family, "ocivip*", Intrusive, nil},
	{family, "openstack-*", Intrusive | Support, nil},
	{family, "osceip*", Intrusive, nil},
	{family, "powervs-*", Intrusive, nil},

	// Families of storage and database agents.

	{family, "LVM*", Intrusive, nil},
	{family, "SAP*", Intrusive, nil},
	{family, "SAPHanaTopology*", Support, nil},
	{family, "clvm*", Intrusive | Support, nil},
	{family, "controld*", Intrusive | Support, nil},
	{family, "db2*", Intrusive, nil},
	{family, "lvmlockd*", Intrusive | Support, nil},
	{family, "mpathpersist*", Intrusive, nil},
	{family, "ora*", Intrusive, nil},
	{family, "rabbitmq-*", Intrusive, nil},
	{family, "scsi2reservation*", Intrusive, nil},
	{family, "sfex*", Intrusive, nil},
	{family, "sg_persist*", Intrusive, nil},
	{family, "sybase*", Intrusive, nil},

	// Families of checks and helpers.

	{family, "ClusterMon*", Support, nil},
	{family, "Delay*", Intrusive | Support, nil},
	{family, "Health*", Intrusive | Support | ReportsHealth, nil},
	{family, "MailTo*", Support, nil},
	{family, "NodeUtilization*", Intrusive | Support, nil},
	{family, "SysInfo*", Intrusive | Support, nil},
	{family, "attribute*", Intrusive | Support, nil},
	{family, "booth*", Support, nil},
	{family, "ethmonitor*", Intrusive | Support, nil},
	{family, "ifspeed*", Intrusive | Support, nil},
	{family, "lxd-info*", Intrusive, nil},
	{family, "machine-info*", Intrusive, nil},
	{family, "ovsmonitor*", Intrusive, nil},
	{family, "ping*", Support, nil},
	{family, "storage-mon*", Support, nil},
}
