package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// clusterOptions are the few cluster options that the controller itself obeys.
type clusterOptions struct {
	option.Values
	fencing bool
	policy  string

	fenceTimeoutMS int64
	maxAttempts    int
	reaction       string // fencing-reaction

	delay   time.Duration // cluster-delay: how long messages may take beyond an action's own timeout
	recheck time.Duration // cluster-recheck-interval

	nodeActions   int // node-action-limit, 0 = by the node's processors
	loadThreshold int // in percent
}

// options reads them as they are at a time, s since 1970; see option.Read.
func options(doc *cib.Document, now int64) clusterOptions {
	set := option.Read(doc, now)
	o := clusterOptions{Values: set, fencing: set.Flag("fencing-enabled"), policy: set.Choice("no-quorum-policy"),
		fenceTimeoutMS: set.Milliseconds("fencing-timeout"), maxAttempts: set.Score("fencing-max-attempts"),
		delay: set.Duration("cluster-delay"), recheck: set.Duration("cluster-recheck-interval"), nodeActions: max(0, set.Score("node-action-limit")), loadThreshold: set.Score("load-threshold")}
	var usual option.Values
	if o.fenceTimeoutMS == 0 { // nothing can be done in no time
		o.fenceTimeoutMS = usual.Milliseconds("fencing-timeout")
	}
	if o.maxAttempts <= 0 {
		o.maxAttempts = usual.Score("fencing-max-attempts")
	}
	if o.loadThreshold < 0 {
		o.loadThreshold = usual.Score("load-threshold")
	}
	if o.recheck == 0 {
		o.recheck = never
	}
	if v, set := set.Lookup("fencing-reaction"); set && (strings.EqualFold(v, Stop) || strings.EqualFold(v, Panic)) {
		o.reaction = strings.ToLower(v)
	}
	return o
}

// never is how long to wait for what is switched off.
const never = 100 * 365 * 24 * time.Hour

// Escalation is shutdown-escalation: how long a node that stops waits for what
// runs there to be stopped.
func Escalation(doc *cib.Document, now time.Time) time.Duration {
	return option.Read(doc, now.Unix()).Duration("shutdown-escalation")
}

// options are those of the document that the controller has.
func (c *shared) options(now time.Time) clusterOptions { return options(c.doc, now.Unix()) }

// lostNodesGoOn tells that waiting for a lost node to stop by itself is of no
// use: it would go on without quorum, or proof by fencing is waited for anyway.
func (o clusterOptions) lostNodesGoOn() bool { return o.fencing || o.policy == "ignore" }

// What a node does that learns that it was fenced while it lives, by
// fencing-reaction. Rejoin is what it does where that is not set: it gives up
// what it runs and joins anew.
const (
	Rejoin = ""
	Stop   = "stop"  // the same, and leaves
	Panic  = "panic" // restarts the machine at once
)

// Reaction is fencing-reaction, or fence-reaction, as it is set at a time.
func Reaction(doc *cib.Document, now time.Time) string { return options(doc, now.Unix()).reaction }

// DropsWhenIsolated tells whether no-quorum-policy makes a node without quorum
// give up what it runs; one that depends on the time does not count. In maintenance
// mode nobody would start it, neither there nor elsewhere.
func DropsWhenIsolated(doc *cib.Document, node string) bool {
	o := options(doc, 0)
	return o.policy != "ignore" && o.policy != "freeze" && !o.Flag("maintenance-mode") && !inMaintenance(doc, node)
}

func inMaintenance(doc *cib.Document, node string) bool {
	nodes := doc.Find("nodes")
	if nodes == nil {
		return false
	}
	for _, n := range nodes.SelectElements("node") {
		if cib.Value(n, "uname") == node {
			read := option.NewReader(doc)
			return value.True(read.Values(n, cib.InstanceAttributes, read.At(0)).Get("maintenance"))
		}
	}
	return false
}

// LeftAlone returns the resources that are not managed: a node without quorum leaves
// them as they are, too.
func LeftAlone(doc *cib.Document) map[string]bool {
	resources := doc.Find("resources")
	if resources == nil || !namesManagement(resources) && !namesManagement(doc.Find("rsc_defaults")) {
		return nil
	}
	read, found := option.NewReader(doc), map[string]bool{}
	for _, e := range resources.ChildElements() {
		for _, p := range cib.Primitives(e) {
			if !read.Managed(p) {
				found[cib.ID(p)] = true
			}
		}
	}
	return found
}

// namesManagement tells whether anything could make a resource unmanaged: mostly nothing
// does, and nobody has to be looked at.
func namesManagement(e *cib.Element) bool {
	if e == nil {
		return false
	}
	if name := cib.Value(e, "name"); e.Tag == "nvpair" && (name == "is-managed" || name == "maintenance") {
		return true
	}
	return slices.ContainsFunc(e.ChildElements(), namesManagement)
}
