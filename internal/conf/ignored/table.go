package ignored

// Kinds of options, as named in messages.
const (
	Property   = "cluster property"
	Meta       = "meta attribute"
	Constraint = "constraint element"
	Date       = "date option"
	Totem      = "totem option"
	Link       = "link option"
	Logging    = "logging option"
)

// ignoredOption is an option that gpcs accepts but that has no effect.
type ignoredOption struct {
	kind string
	name string // name in the file; a trailing "*" matches any suffix
	why  string
	// usual lists the values that existing tools write by default. They cause no warning in an existing configuration.
	// "*" matches any value.
	usual []string
}

// Reasons that apply to several options.
const (
	noJoin      = "a node joins within milliseconds, so there is no election or join phase to time out"
	noRing      = "gpcs uses heartbeats instead of a token ring, and only 'token' and 'consensus' determine when a node is lost"
	noPings     = "a link is considered down after three to five missed heartbeats, which are sent at least four times per second in a small cluster"
	noMulticast = "nodes use unicast to the addresses in the nodelist, never multicast or broadcast"
	noMTU       = "messages are sent over TCP or QUIC, and gpcs determines the packet size automatically"
	toJournal   = "gpcs always logs to the journal, see 'journalctl -t corosync' and docs/operate/troubleshooting.md"
)

// ignoredOptions lists all options that have no effect.
var ignoredOptions = []ignoredOption{
	{Property, "election-timeout", noJoin, []string{"2min", "120s"}},
	{Property, "join-integration-timeout", noJoin, []string{"3min", "180s"}},
	{Property, "join-finalization-timeout", noJoin, []string{"30min", "1800s"}},
	{Property, "cluster-ipc-limit", "the daemon has no IPC client queue that could overflow", []string{"500"}},

	{Meta, "restart-type", "Pacemaker 3 removed it. Set 'kind' on the order constraints instead", []string{"ignore"}},
	{Meta, "can_fail", "Pacemaker 3 removed it. Set on-fail=ignore on the operation instead", []string{"false"}},
	{Constraint, "lifetime", "Pacemaker 3 removed it, so the colocation or order constraint always applies", nil},
	{Date, "moon", "Pacemaker 3 removed it, so the rule applies in every phase of the moon", nil},

	{Totem, "token_retransmits_before_loss_const", noRing, []string{"*"}},
	{Totem, "join", noRing, []string{"*"}},
	{Totem, "max_messages", noRing, []string{"*"}},
	{Totem, "hold", noRing, nil},
	{Totem, "token_retransmit", noRing, nil},
	{Totem, "token_warning", noRing, nil},
	{Totem, "send_join", noRing, nil},
	{Totem, "merge", noRing, nil},
	{Totem, "downcheck", noRing, nil},
	{Totem, "fail_recv_const", noRing, nil},
	{Totem, "seqno_unchanged_const", noRing, nil},
	{Totem, "heartbeat_failures_allowed", noRing, nil},
	{Totem, "max_network_delay", noRing, nil},
	{Totem, "miss_count_const", noRing, nil},
	{Totem, "window_size", noRing, nil},
	{Totem, "cancel_token_hold_on_retransmit", noRing, nil},
	{Totem, "rrp_*", "gpcs always uses the best available link, see link_mode", []string{"none", "passive", "active"}},
	{Totem, "netmtu", noMTU, nil},
	{Totem, "knet_mtu", noMTU, nil},
	{Totem, "knet_pmtud_interval", noMTU, nil},
	{Totem, "knet_compression_*", "messages are small and are not compressed", []string{"none"}},
	{Totem, "block_unlisted_ips", "packets that are not authenticated with the cluster key are always dropped", []string{"yes"}},

	{Link, "knet_ping_*", noPings, nil},
	{Link, "knet_pong_count", noPings, nil},
	{Link, "knet_transport", "links always use UDP, and TCP on the pcsd port", []string{"udp"}},
	{Link, "mcastaddr", noMulticast, []string{"*"}},
	{Link, "broadcast", noMulticast, []string{"*"}},
	{Link, "ttl", noMulticast, []string{"1"}},

	{Logging, "logfile", toJournal, []string{"/var/log/corosync/corosync.log", "/var/log/cluster/corosync.log"}},
	{Logging, "to_syslog", toJournal, []string{"yes", "on"}},
	{Logging, "debug", toJournal + ". For debug output, start gpcsd with --debug", []string{"off", "no"}},
	{Logging, "syslog_facility", toJournal, []string{"daemon"}},
	{Logging, "syslog_priority", toJournal, []string{"info"}},
	{Logging, "logfile_priority", toJournal, []string{"info"}},
}
