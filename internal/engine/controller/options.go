package controller

import (
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// clusterOptions holds the cluster properties that the controller itself uses.
type clusterOptions struct {
	option.Values
	fencing bool   // fencing-enabled
	policy  string // no-quorum-policy

	fenceTimeoutMS int64  // fencing-timeout
	maxAttempts    int    // fencing-max-attempts
	reaction       string // fencing-reaction

	delay   time.Duration // cluster-delay: time allowed for messages beyond an action's timeout
	recheck time.Duration // cluster-recheck-interval

	nodeActions   int // node-action-limit; 0 derives the limit from the processor count
	loadThreshold int // load-threshold, in percent
}

// unknownTime is the Unix time with which the CIB is read without its time-based rules; see option.Read.
const unknownTime = 0

// options returns the cluster properties in effect at the Unix time now; see option.Read.
func options(doc *cib.Document, now int64) clusterOptions {
	set := option.Read(doc, now)
	o := clusterOptions{
		Values:         set,
		fencing:        set.Flag("fencing-enabled"),
		policy:         set.Choice("no-quorum-policy"),
		fenceTimeoutMS: set.Milliseconds("fencing-timeout"),
		maxAttempts:    set.Score("fencing-max-attempts"),
		delay:          set.Duration("cluster-delay"),
		recheck:        set.Duration("cluster-recheck-interval"),
		nodeActions:    max(0, set.Score("node-action-limit")),
		loadThreshold:  set.Score("load-threshold"),
	}
	var defaults option.Values
	if o.fenceTimeoutMS == 0 { // a zero timeout could never succeed
		o.fenceTimeoutMS = defaults.Milliseconds("fencing-timeout")
	}
	if o.maxAttempts <= 0 {
		o.maxAttempts = defaults.Score("fencing-max-attempts")
	}
	if o.loadThreshold < 0 {
		o.loadThreshold = defaults.Score("load-threshold")
	}
	if o.recheck == 0 {
		o.recheck = never
	}
	reaction, isSet := set.Lookup("fencing-reaction")
	if isSet && (strings.EqualFold(reaction, Stop) || strings.EqualFold(reaction, Panic)) {
		o.reaction = strings.ToLower(reaction)
	}
	return o
}

// never is the interval of a disabled timer.
const never = 100 * 365 * 24 * time.Hour

// ShutdownEscalation returns the shutdown-escalation property: how long a node that is shutting down waits for its
// resources to be stopped.
func ShutdownEscalation(doc *cib.Document, now time.Time) time.Duration {
	return option.Read(doc, now.Unix()).Duration("shutdown-escalation")
}

// options returns the cluster properties of the current CIB.
func (c *shared) options(now time.Time) clusterOptions { return options(c.doc, now.Unix()) }

// ignoresQuorum reports whether a partition without quorum acts as if it had quorum.
func (o clusterOptions) ignoresQuorum() bool { return o.policy == "ignore" }

// skipsReleaseWait reports whether recovery can skip waiting for a lost node to release its resources. With fencing,
// recovery waits for the fencing result instead, or in awaitRelease. With no-quorum-policy=ignore,
// the lost node never releases them.
func (o clusterOptions) skipsReleaseWait() bool { return o.fencing || o.ignoresQuorum() }

// The values of fencing-reaction, which determine what a running node does when it learns that it was fenced.
const (
	Rejoin = ""      // the default: stop all resources and join again
	Stop   = "stop"  // stop all resources and leave the cluster
	Panic  = "panic" // reboot the machine immediately
)

// FenceReaction returns the value of fencing-reaction (formerly fence-reaction) at the given time.
func FenceReaction(doc *cib.Document, now time.Time) string { return options(doc, now.Unix()).reaction }

// DropsWhenIsolated is option.DropsWhenIsolated.
func DropsWhenIsolated(doc *cib.Document, node string) bool {
	return option.DropsWhenIsolated(doc, node)
}

// MayFenceWhenLost reports whether a silent node may be fenced before its tolerance has ended. It returns false in
// maintenance, although the loss of a node in node maintenance still leads to its fencing. Time-based rules are not
// evaluated.
func MayFenceWhenLost(doc *cib.Document, node string) bool {
	return options(doc, unknownTime).fencing && !option.InMaintenance(doc, node)
}

// UnmanagedResources returns the IDs of the unmanaged primitives. They are left alone even if the node loses quorum.
func UnmanagedResources(doc *cib.Document) map[string]bool {
	resources := doc.Find("resources")
	if resources == nil {
		return nil
	}
	if !mentionsManagement(resources) && !mentionsManagement(doc.Find("rsc_defaults")) {
		return nil
	}
	read := option.NewReader(doc)
	found := map[string]bool{}
	for _, p := range cib.AllPrimitives(doc) {
		if !read.Managed(p) {
			found[cib.ID(p)] = true
		}
	}
	return found
}

// mentionsManagement reports whether e contains an nvpair that could make a resource unmanaged. Usually there is none,
// and the caller can skip evaluating each resource.
func mentionsManagement(e *cib.Element) bool {
	return cib.ContainsPair(e, "is-managed", "maintenance")
}
