package warnings

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
)

// KindNotices is the type of the message that lists all current notices of a node.
const KindNotices = "notices"

const (
	// noticeInterval is how often a node with notices checks whether they still apply.
	noticeInterval = 250 * time.Millisecond
	// maxNamed is the maximum number of resources that a notice names.
	maxNamed = 5

	unprobedText = "These resources were running when this node rejoined, but show as stopped until they are probed: %s. Do not start them manually"
	drainingText = "These resources are draining, and stop or are demoted after their health-drain-time: %s. Lower that meta attribute to wait less"
)

// Notices shares the conditions that explain the status for a while, but are normal. Unlike warnings, they are not a problem for
// the doctor or the metrics.
type Notices struct{ exchange *Exchange }

// NewNotices returns the notices of a node. It uses only Log and Cluster of opts. unprobed returns the resources that
// were active when this node rejoined, and have not been probed since. draining returns those that are being drained here.
func NewNotices(opts Options, unprobed, draining func() []string) *Notices {
	none := func() []string { return nil }
	opts.kind, opts.interval, opts.Devices, opts.Timeouts = KindNotices, noticeInterval, none, none
	opts.Host = func() []string {
		return slices.Concat(aboutResources(unprobedText, unprobed()), aboutResources(drainingText, draining()))
	}
	return &Notices{New(opts)}
}

// aboutResources returns a notice with the names of resources, or nil if there are none.
func aboutResources(format string, ids []string) []string {
	if len(ids) == 0 {
		return nil
	}
	names := report.Quote(ids[:min(len(ids), maxNamed)])
	if len(ids) > maxNamed {
		names += fmt.Sprintf(" and %d more", len(ids)-maxNamed)
	}
	return []string{fmt.Sprintf(format, names)}
}

// Run sends this node's notices to its peers, until ctx ends.
func (n *Notices) Run(ctx context.Context) error { return n.exchange.Run(ctx) }

// Refresh must be called when a notice may have begun to apply. It does not block.
func (n *Notices) Refresh() { n.exchange.Refresh() }

// HandleMessage processes a message of kind KindNotices. It does not block.
func (n *Notices) HandleMessage(from uint32, payload []byte) { n.exchange.HandleMessage(from, payload) }

// List returns the notices of this node, followed by those of each online peer.
func (n *Notices) List() []string {
	return append(n.exchange.opts.Host(), api.Texts(n.exchange.List())...)
}
