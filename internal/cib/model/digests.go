package model

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/value"
)

// Digests holds the digests of the parameters that an operation would run with now, as shown by crm_resource --digests.
type Digests struct {
	Task       string
	IntervalMS int64
	All        Digest
	Public     Digest // excludes private parameters
	// Restart covers the parameters that require a restart when they change. Its hash is empty if the operation history
	// does not list those parameters.
	Restart Digest
}

// Digest is a hash together with the parameters that it covers.
type Digest struct {
	Hash   string
	Params []value.Attr
}

// SecretParams lists the parameters that are treated as private if the operation history does not list any.
var SecretParams = []string{"passwd", "password", "user"}

// DigestsOf computes the digests for the most relevant operation in the history of r on n, or for a start if there is
// no history. The values in overrides replace the configured parameters.
func (c *Cluster) DigestsOf(r *Resource, n *Node, overrides []value.Attr) Digests {
	h := c.bestDigestEntry(r, n)
	d := Digests{Task: "start"}
	private, restart := SecretParams, ""
	entry := &cib.HistoryEntry{Task: "start"}
	if h != nil {
		d.Task, d.IntervalMS, entry = h.Task, h.IntervalMS, h
		restart = cib.Value(h.XML, "op-force-restart")
		if names := h.XML.SelectAttr("op-secure-params"); names != nil {
			private = digest.ParseNames(names.Value)
		}
	}
	params := option.Values(c.digestParams(r, n, r.ContainedBy.host(), entry, true))
	for _, o := range overrides {
		params.Set(o.Name, o.Value)
		if ms, err := strconv.ParseInt(o.Value, 10, 64); err == nil && o.Name == "CRM_meta_interval" {
			d.IntervalMS = ms
		}
	}
	d.All = Digest{Hash: digest.Operation(params, d.IntervalMS), Params: coveredParams(params, d.IntervalMS, nil)}
	isPrivate := func(name string) bool {
		return slices.Contains(private, name) || r.IsFenceDevice && strings.HasPrefix(name, "pcmk_")
	}
	d.Public.Params = coveredParams(params, 0, func(name string) bool { return !isPrivate(name) })
	d.Public.Hash = digest.Operation(d.Public.Params, 0)
	if h != nil && cib.Value(h.XML, "op-restart-digest") != "" {
		names := digest.ParseNames(restart)
		d.Restart.Params = coveredParams(params, 0, func(name string) bool { return slices.Contains(names, name) })
		d.Restart.Hash = digest.Operation(d.Restart.Params, 0)
	}
	return d
}

// coveredParams returns the parameters that a digest covers. If want is not nil, only the names that it accepts are
// included.
func coveredParams(params []value.Attr, intervalMS int64, want func(string) bool) []value.Attr {
	var list []value.Attr
	for _, a := range params {
		meta := strings.HasPrefix(a.Name, "CRM_meta_")
		if meta && (intervalMS == 0 || a.Name != "CRM_meta_timeout") || want != nil && !want(a.Name) {
			continue
		}
		list = append(list, a)
	}
	return list
}

// bestDigestEntry returns the history entry that is best suited for comparing digests, or nil if there is
// no history. In descending order, it prefers an operation that leaves the resource active, one with a
// restart digest, and a newer one.
func (c *Cluster) bestDigestEntry(r *Resource, n *Node) *cib.HistoryEntry {
	rank := func(h *cib.HistoryEntry) []int {
		activates, hasDigest := 0, 0
		if h.IntervalMS == 0 && slices.Contains([]string{"monitor", "start", "promote", "migrate_from"}, h.Task) {
			activates = 1
		}
		if cib.Value(h.XML, "op-restart-digest") != "" {
			hasDigest = 1
		}
		return []int{activates, hasDigest, h.CallID}
	}
	var best *cib.HistoryEntry
	for _, h := range c.entries(r.NameInHistory(), n.Name) {
		if best == nil || slices.Compare(rank(h), rank(best)) > 0 {
			best = h
		}
	}
	return best
}

// DigestResult is the result of comparing the parameters of a recorded operation with the current configuration.
type DigestResult int

const (
	digestUnknown DigestResult = iota // no digest was recorded
	DigestMatch
	digestAll     // some parameter changed
	DigestRestart // a parameter that requires a restart changed
)

// Changed reports whether a parameter is known to have changed.
func (d DigestResult) Changed() bool { return d == digestAll || d == DigestRestart }

// CompareDigest compares the parameters that the operation h ran with against those that it would run with now.
// host is the node of the container if r is a connection for which UsesHostAddress is true, and is otherwise ignored.
func (c *Cluster) CompareDigest(r *Resource, n, host *Node, h *cib.HistoryEntry) DigestResult {
	all := cib.Value(h.XML, "op-digest")
	restart := cib.Value(h.XML, "op-restart-digest")
	if c.expiredEntries[h.XML] && all != "" {
		return DigestRestart
	}
	params := c.digestParams(r, n, host, h, h.IntervalMS > 0)
	switch {
	case restart != "" && c.restartDigest(params, h) != restart:
		return DigestRestart
	case all == "":
		return digestUnknown
	case digest.Operation(params, h.IntervalMS) != all:
		return digestAll
	}
	return DigestMatch
}

// restartDigest returns the digest of the parameters that require a restart when they change. If h does not list them,
// the digest covers all parameters.
func (c *Cluster) restartDigest(params []value.Attr, h *cib.HistoryEntry) string {
	names := h.XML.SelectAttr("op-force-restart")
	if names == nil {
		return digest.Operation(params, h.IntervalMS)
	}
	return digest.Restart(params, digest.ParseNames(names.Value))
}

// digestParams returns the parameters that an operation would run with now. If recurring is true, they include the
// timeout, which only the digests of recurring operations cover.
func (c *Cluster) digestParams(r *Resource, n, host *Node, h *cib.HistoryEntry, recurring bool) []value.Attr {
	op := c.FindOp(r, h.Task, h.IntervalMS, true)
	v := c.OpParams(n, op)
	v.SetDefaults(c.Params(r, n))
	if r.IsRemoteConnection && r.InBundle() {
		SetHostAddress(v, host)
	}
	if recurring {
		meta := c.OpMeta(r, n, h.Task, h.IntervalMS, op)
		v.SetDefault("CRM_meta_timeout", meta.Get("timeout"))
	}
	return v
}

// OnlySecretsDiffer reports whether the secure digest of h matches the current configuration, that is, whether all
// non-private parameters are unchanged.
func (c *Cluster) OnlySecretsDiffer(r *Resource, n *Node, h *cib.HistoryEntry) bool {
	secure := cib.Value(h.XML, "op-secure-digest")
	if secure == "" {
		return false
	}
	private := digest.ParseNames(cib.Value(h.XML, "op-secure-params"))
	v := c.OpParams(n, c.FindOp(r, h.Task, h.IntervalMS, true))
	v.SetDefaults(c.Params(r, n))
	if r.IsFenceDevice && rule.CompareVersions(cib.Value(h.XML, "crm_feature_set"), "3.16.0") < 0 {
		// Feature sets before 3.16.0 left the fencer's own parameters out of the digest.
		v = WithoutFencerParams(v)
	}
	return digest.Secure(v, private) == secure
}

// WithoutFencerParams returns a copy of v without the pcmk_* parameters, which are meant for the fencer and not for the
// agent.
func WithoutFencerParams(v option.Values) option.Values {
	return slices.DeleteFunc(slices.Clone(v), func(a value.Attr) bool { return strings.HasPrefix(a.Name, "pcmk_") })
}
