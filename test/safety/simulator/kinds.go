package simulator

import "fmt"

// Kind is a family of histories. test/safety/sim accepts its name as a flag, and as a key in -mix.
type Kind struct {
	Name, Description string
	// option returns the field that selects the kind. It is nil for CoreKind.
	option func(*Options) *bool
}

// CoreKind is the kind of history that simulates only membership and CIB replication.
const CoreKind = "core"

// Kinds lists all kinds. A kind comes before the kinds that it implies.
var Kinds = []Kind{
	{"harmless", "outages below the tolerance, failing disks and orderly actions, with fencing", func(o *Options) *bool { return &o.Harmless }},
	{"pair", "two nodes with a witness and watchdogs, which take over at the end of the lease", func(o *Options) *bool { return &o.Pair }},
	{"disks", "fencing by SBD with shared disks", func(o *Options) *bool { return &o.Disks }},
	{"watchdogs", "fencing by SBD without disks", func(o *Options) *bool { return &o.Watchdogs }},
	{"fencing", "small clusters whose fence devices fail, falsely report success or are slow", func(o *Options) *bool { return &o.Fencing }},
	{"stress", "many slow or broken resources, and one fault at a time", func(o *Options) *bool { return &o.Stress }},
	{"remote", "remote nodes, guest nodes and bundles", func(o *Options) *bool { return &o.Remote }},
	{"qdevice", "a quorum device", func(o *Options) *bool { return &o.QuorumDevice }},
	{"workloads", "a promotable clone, live migration, maintenance and every no-quorum-policy", func(o *Options) *bool { return &o.Workloads }},
	{"engine", "controllers, executors and agents", func(o *Options) *bool { return &o.Engine }},
	{CoreKind, "membership and CIB replication only", nil},
}

// Select returns a copy of opt in which this kind of history is enabled.
func (k Kind) Select(opt Options) Options {
	if k.option != nil {
		*k.option(&opt) = true
	}
	return opt
}

// Kind returns the name of the kind that the options select.
func (o Options) Kind() string {
	for _, k := range Kinds {
		if k.option != nil && *k.option(&o) {
			return k.Name
		}
	}
	return CoreKind
}

// Replay returns the command that runs the history again.
func (o Options) Replay() string {
	flags := ""
	if kind := o.Kind(); kind != CoreKind {
		flags = " -" + kind
	}
	if o.Stressor != "" {
		flags += fmt.Sprintf(" -scenario %q", o.Stressor)
	}
	return fmt.Sprintf("go run ./test/safety/sim -seed %d%s -trace", o.Seed, flags)
}
