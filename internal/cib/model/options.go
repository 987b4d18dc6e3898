package model

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// QuorumPolicy is the value of the no-quorum-policy cluster option.
type QuorumPolicy int

// Values of no-quorum-policy.
const (
	QuorumStop QuorumPolicy = iota
	QuorumFreeze
	QuorumIgnore
	QuorumDemote
	QuorumFence
)

// Config holds the cluster options (Pacemaker Explained, "Cluster-Wide Configuration"). Values has all options as text,
// and the other fields have the frequently used ones in parsed form.
type Config struct {
	option.Values
	NoQuorumPolicy       QuorumPolicy
	Symmetric            bool
	Fencing              bool // fencing-enabled, stonith-enabled
	FencingAction        string
	StartupFencing       bool
	ConcurrentFencing    bool
	PriorityFencingDelay int64 // milliseconds
	Maintenance          bool
	StopAll              bool
	StopRemoved          bool
	ShutdownLock         bool
	ShutdownLockLimit    int64 // seconds
	HealthStrategy       string
	Placement            string
}

func (u *unpacker) unpackConfig() {
	o := u.read.ClusterOptions(func(r *cib.Element) bool { return u.ruleMatches(r, &ruleEnv{}) })
	u.Config = Config{
		Values:               o,
		Symmetric:            o.Flag("symmetric-cluster"),
		Fencing:              o.Flag("fencing-enabled"),
		FencingAction:        o.Choice("fencing-action"),
		StartupFencing:       o.Flag("startup-fencing"),
		ConcurrentFencing:    o.Flag("concurrent-fencing"),
		PriorityFencingDelay: o.Milliseconds("priority-fencing-delay"),
		Maintenance:          o.Flag("maintenance-mode"),
		StopAll:              o.Flag("stop-all-resources"),
		StopRemoved:          o.Flag("stop-removed-resources"),
		ShutdownLock:         o.Flag("shutdown-lock"),
		ShutdownLockLimit:    o.Milliseconds("shutdown-lock-limit") / 1000,
		HealthStrategy:       o.Choice("node-health-strategy"),
		Placement:            o.Choice("placement-strategy"),
	}
	if strings.EqualFold(o.Get("fencing-action"), "poweroff") {
		u.Config.FencingAction = "off"
	}
	u.Quorate = value.True(cib.Value(u.doc.Root(), "have-quorum"))
	u.Config.NoQuorumPolicy = u.quorumPolicy()
}

func (u *unpacker) quorumPolicy() QuorumPolicy {
	o := &u.Config
	switch o.Choice("no-quorum-policy") {
	case "freeze":
		return QuorumFreeze
	case "ignore":
		return QuorumIgnore
	case "demote":
		return QuorumDemote
	case "fence", "suicide":
		// A partition may fence itself on quorum loss only if it was quorate before.
		if o.Fencing && (u.Quorate || value.True(cib.Value(u.doc.Root(), "no-quorum-panic"))) {
			return QuorumFence
		}
	}
	return QuorumStop
}

// Document returns the CIB from which the model was built. The caller must not modify it.
func (c *Cluster) Document() *cib.Document { return c.doc }

// Section returns the children of a section of the configuration or status.
func (c *Cluster) Section(name string) []*cib.Element {
	if s := c.doc.Find(name); s != nil {
		return s.ChildElements()
	}
	return nil
}

// health returns the base score and the scores for red, yellow and green under the configured node-health-strategy.
func (o *Config) health() (base, red, yellow, green int) {
	switch o.HealthStrategy {
	case "migrate-on-red":
		return 0, -Infinity, 0, 0
	case "only-green":
		return 0, -Infinity, -Infinity, 0
	case "progressive":
		return o.Score("node-health-base"), o.Score("node-health-red"), o.Score("node-health-yellow"), o.Score("node-health-green")
	case "custom":
		return 0, o.Score("node-health-red"), o.Score("node-health-yellow"), o.Score("node-health-green")
	}
	return 0, 0, 0, 0
}
