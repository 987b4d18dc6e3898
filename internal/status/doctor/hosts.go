package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/status/finding"
)

// Node holds the responses of one cluster node to the requests of "pcs doctor".
type Node struct {
	Name string
	// Facts is nil if the request failed. Failure and Reason then say why.
	Facts   *api.NodeFacts
	Failure finding.Code // NodeUnreachable, NameUnresolved, NodeNotAuthenticated or NodeTooOld
	Reason  string
	// Sent and Received are the local times of the request and the response. The node read its clock between the two.
	Sent, Received time.Time
	Probe          *api.ProbeResult // nil if the node did not test its network
	Readiness      api.Readiness    // empty if the node did not test its resources
}

const (
	maxClockSkew       = 2 * time.Second
	certificateWarning = 30 * 24 * time.Hour
	lowDiskBytes       = 100 << 20
	fullDiskBytes      = 10 << 20
)

// CheckHosts returns the findings about the nodes and the differences between them.
func CheckHosts(nodes []Node, now time.Time) []finding.Finding {
	var found []finding.Finding
	var responding []Node
	for _, n := range nodes {
		if listener := hearsCorosync(nodes, n.Name); listener != "" {
			n.Facts, n.Failure, n.Reason = nil, finding.NodeRunsCorosync, "it sends the packets of Corosync to "+listener
		}
		if n.Facts == nil {
			found = append(found, failedRequest(n))
			continue
		}
		responding = append(responding, n)
		found = slices.Concat(found, checkClock(n), checkSystem(n, now), checkResourceNeeds(n), checkPacketLoss(n), daemonWarnings(n))
	}
	return slices.Concat(found, compareNodes(responding), compareFiles(responding, len(nodes)), checkAgentFiles(responding),
		checkMembership(responding),
		checkBoot(responding, len(nodes)))
}

// CheckNewHosts returns the findings about hosts that are to form a new cluster.
func CheckNewHosts(nodes []Node, now time.Time) []finding.Finding {
	var found []finding.Finding
	var responding []Node
	for _, n := range nodes {
		if n.Facts == nil {
			found = append(found, failedRequest(n))
			continue
		}
		responding = append(responding, n)
		found = slices.Concat(found, checkClock(n), checkSystem(n, now))
		if n.Facts.ConfDigest != "" {
			found = append(found, finding.NodeInCluster.Errorf("The host already belongs to a cluster").OnNodes(n.Name).
				WithEvidence("%s has a corosync.conf", n.Name).WithFix("choose another host, or remove this host from its cluster"))
		}
	}
	// Setup replaces the keys and corosync.conf, so only the versions have to match.
	return append(found, slices.DeleteFunc(compareNodes(responding), func(f finding.Finding) bool { return f.Code != finding.VersionDiffers })...)
}

// hearsCorosync returns the name of a node that receives the packets of Corosync from the named node, or "".
func hearsCorosync(nodes []Node, name string) string {
	for _, n := range nodes {
		if n.Facts != nil && slices.ContainsFunc(n.Facts.State.View.Members, func(m api.Member) bool { return m.Corosync && m.Name == name }) {
			return n.Name
		}
	}
	return ""
}

func failedRequest(n Node) finding.Finding {
	f := finding.NodeUnreachable.Errorf("The node does not respond, so it was not checked").
		WithFix("power the node on, allow TCP port 2224 in its firewall, and run on it: systemctl start pcsd")
	switch n.Failure {
	case finding.NodeNotAuthenticated:
		f = finding.New(finding.Error, n.Failure, "The node does not accept this node's credentials, so it was not checked").
			WithFix("pcs host auth %s", shellWord(n.Name))
	case finding.NameUnresolved:
		f = f.WithFix("add %s to /etc/hosts or to DNS, so that every node can resolve it", n.Name)
	case finding.NodeRunsCorosync:
		f = finding.New(finding.Error, n.Failure, "The node has not been migrated to gpcs, so it was not checked").
			WithFix("migrate the node too, or stop cluster services on the gpcs nodes and migrate them back")
	case finding.NodeTooOld:
		f = finding.New(finding.Warning, n.Failure, "The node runs an older release, so it was not checked").WithFix("upgrade gpcs on the node")
	}
	return f.OnNodes(n.Name).WithEvidence("%s: %s", n.Name, n.Reason)
}

func checkClock(n Node) []finding.Finding {
	clock := time.UnixMilli(n.Facts.TimeMS)
	skew, direction := clock.Sub(n.Received), "ahead of"
	if skew < 0 {
		skew, direction = n.Sent.Sub(clock), "behind"
	}
	if skew <= maxClockSkew {
		return nil
	}
	return []finding.Finding{finding.ClockSkew.Warningf("The clocks of the nodes differ").OnNodes(n.Name).
		WithEvidence("%s is %v %s this node", n.Name, skew.Round(time.Second), direction).
		WithFix("on each node: timedatectl set-ntp true")}
}

func checkSystem(n Node, now time.Time) []finding.Finding {
	var found []finding.Finding
	add := func(f finding.Finding) { found = append(found, f.OnNodes(n.Name)) }
	for _, d := range n.Facts.Disks {
		f := finding.DiskFull.Errorf("The cluster may be unable to write to %s", d.Path).WithFix("free space on the file system of %s", d.Path)
		switch {
		case d.ReadOnly:
			add(f.WithEvidence("%s: the file system is read-only", n.Name).WithFix("check the disk with 'dmesg', and mount it read-write"))
		case d.NoInodes:
			add(f.WithEvidence("%s: no inodes are free", n.Name))
		case d.FreeBytes < lowDiskBytes:
			if d.FreeBytes >= fullDiskBytes {
				f.Severity = finding.Warning
			}
			add(f.WithEvidence("%s: %d MiB are free", n.Name, d.FreeBytes>>20))
		}
	}
	if expiry := time.Unix(n.Facts.CertificateExpiryS, 0); n.Facts.CertificateExpiryS != 0 && expiry.Sub(now) < certificateWarning {
		f := finding.CertificateExpiring.Warningf("The TLS certificate expires soon")
		if expiry.Before(now) {
			f = finding.CertificateExpiring.Errorf("The TLS certificate has expired")
		}
		add(f.WithEvidence("%s: valid until %s", n.Name, expiry.UTC().Format(time.DateOnly)).WithFix("on the node: pcs pcsd certkey CERTIFICATE KEY"))
	}
	if n.Facts.SELinuxDenials > 0 {
		add(finding.SELinuxDenial.Warningf("SELinux has denied access to cluster processes").
			WithEvidence("%s: %d denials in the last 24 hours, most recently %s", n.Name, n.Facts.SELinuxDenials, n.Facts.LastDenial).
			WithFix("on the node: ausearch -m avc -ts yesterday | audit2why"))
	}
	if n.Facts.Incomplete {
		add(Incomplete(n.Name + " could not read its files in time; check for a hung mount"))
	}
	return found
}

// daemonWarnings returns the warnings of a node's daemon.
func daemonWarnings(n Node) []finding.Finding {
	var found []finding.Finding
	var warnings []api.Finding
	for _, text := range n.Facts.UnsafeTimeouts {
		warnings = append(warnings, api.Finding{Code: string(finding.TimeoutUnsafe), Text: text})
	}
	for _, w := range n.Facts.State.AllFindings() {
		if w.From == "" && !slices.Contains(n.Facts.UnsafeTimeouts, w.Text) { // another member reports its warning itself
			warnings = append(warnings, api.Finding{Text: w.Text}) // the doctor's own checks have the other codes
		}
	}
	for _, w := range warnings {
		f := finding.FromDaemon(finding.Warning, w)
		found = append(found, f.OnNodes(n.Name).WithEvidence("reported by gpcsd on %s", n.Name).
			WithFix("%s", cmp.Or(f.Fix, "on the node: journalctl -u gpcsd")))
	}
	return found
}

// variants groups node names by a value, in the order of first appearance.
type variants struct {
	values []string
	nodes  map[string][]string
}

func (v *variants) add(value, node string) {
	if v.nodes == nil {
		v.nodes = map[string][]string{}
	}
	v.values, v.nodes[value] = appendNew(v.values, value), append(v.nodes[value], node)
}

// describe adds the nodes and a line of evidence for each value to f. Digests are abbreviated.
func (v *variants) describe(f finding.Finding, areDigests bool) finding.Finding {
	for _, value := range v.values {
		shown := value
		if value == "" {
			shown = "missing or unreadable"
		} else if areDigests {
			shown = "digest " + value[:min(8, len(value))]
		}
		f = f.WithEvidence("%s: %s", joinNames(v.nodes[value]), shown)
		f.Nodes = append(f.Nodes, v.nodes[value]...)
	}
	return f
}

func compareNodes(nodes []Node) []finding.Finding {
	var builds, confs, keys variants
	for _, n := range nodes {
		builds.add(n.Facts.State.Build.String(), n.Name)
		if !n.Facts.Incomplete {
			confs.add(n.Facts.ConfDigest, n.Name)
			keys.add(n.Facts.KeyDigest, n.Name)
		}
	}
	var found []finding.Finding
	if len(builds.values) > 1 {
		found = append(found, builds.describe(finding.VersionDiffers.Warningf("The nodes run different versions of gpcs"), false).
			WithFix("install the same version on all nodes, and run on each: systemctl restart gpcsd"))
	}
	if len(confs.values) > 1 {
		found = append(found, confs.describe(finding.CorosyncConfDiffers.Errorf("corosync.conf differs between the nodes"), true).
			WithFix("on the node with the correct file: pcs cluster sync"))
	}
	if len(keys.values) > 1 {
		found = append(found, keys.describe(finding.KeyDiffers.Errorf("The cluster key differs between the nodes"), true).
			WithFix("copy /etc/corosync/authkey from a member of the cluster, and start the other nodes again"))
	}
	return found
}

// compareFiles reports files named in resource parameters that are missing or differ between nodes. total is the number
// of cluster nodes.
func compareFiles(nodes []Node, total int) []finding.Finding {
	type copies struct {
		missing, present []string
		digests          variants
		keys             []string // digests are comparable only if they were computed with the same key
	}
	var order []api.FileFact
	byFile := map[api.FileFact]*copies{}
	for _, n := range nodes {
		for _, f := range n.Facts.Files {
			key := api.FileFact{Resource: f.Resource, Parameter: f.Parameter, Path: f.Path}
			if byFile[key] == nil {
				byFile[key], order = &copies{}, append(order, key)
			}
			c := byFile[key]
			if f.Missing {
				c.missing = append(c.missing, n.Name)
				continue
			}
			if c.present = append(c.present, n.Name); f.Digest != "" {
				c.digests.add(f.Digest, n.Name)
				c.keys = appendNew(c.keys, n.Facts.KeyDigest)
			}
		}
	}
	var found []finding.Finding
	for _, file := range order {
		c := byFile[file]
		missing := finding.FileMissing.Errorf("The file %s (parameter %s of resource %s) does not exist", file.Path, file.Parameter, file.Resource).
			OnNodes(c.missing...).ForResource(file.Resource)
		switch {
		case len(c.missing) > 0 && len(c.digests.values) > 0:
			for _, n := range nodes {
				if slices.Contains(c.missing, n.Name) {
					found = append(found, n.judge(missing.WithEvidence("it exists on %s", joinNames(c.present)).WithFix("copy the file from %s", c.present[0])))
				}
			}
		case len(c.missing) == total && strings.Contains(file.Parameter, "conf"): // other files may be created when the resource starts
			found = append(found, missing.WithEvidence("no node has it").
				WithFix("create the file, or correct the parameter"))
		}
		if len(c.digests.values) > 1 && len(c.keys) == 1 && !belongsToFiles(nodes, file) {
			f := finding.FileDiffers.Warningf("The file %s (parameter %s of resource %s) differs between the nodes", file.Path, file.Parameter, file.Resource)
			found = append(found, c.digests.describe(f, true).ForResource(file.Resource).
				WithFix("run 'pcs resource files add %[1]s %[2]s', and then 'pcs resource files sync %[1]s' on the node that has the right file",
					shellWord(file.Resource), shellWord(file.Path)))
		}
	}
	return found
}

// isSettling reports whether a running node has no membership yet, or waits for the quorum device's vote on a new one.
// Both are normal for a moment when a node starts or stops.
func isSettling(state api.State) bool {
	return !state.View.Quorate && (state.Quorum.AwaitsDevice || !slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.Online }))
}

func checkMembership(nodes []Node) []finding.Finding {
	var found []finding.Finding
	var stopped []string
	var views variants
	for _, n := range nodes {
		state := n.Facts.State
		if !state.Running {
			stopped = append(stopped, n.Name)
			continue
		}
		if isSettling(state) {
			found = append(found, finding.NoQuorum.Warningf("The membership is changing").OnNodes(n.Name).
				WithEvidence("%s is joining, or waits for the quorum device's vote", n.Name).WithFix("wait a few seconds, then run: pcs doctor"))
			continue
		}
		var online []string
		for _, m := range state.View.Members {
			if m.Online {
				online = append(online, m.Name)
			}
			if len(m.ReachedBy) > 0 && len(m.UnreachedBy) > 0 {
				found = append(found, finding.PartlyReachable.Errorf("The node is running, but only some members can reach it").OnNodes(m.Name).
					WithEvidence("%s is reachable from %s, but not from %s", m.Name, joinNames(m.ReachedBy), joinNames(m.UnreachedBy)).
					WithFix("repair the network between these nodes; 'corosync-cfgtool -s' on each shows its links"))
			}
		}
		views.add("members are ["+joinNames(online)+"]", n.Name)
		if !state.View.Quorate {
			f := finding.NoQuorum.Errorf("The partition has no quorum").OnNodes(n.Name).
				WithEvidence("%s: %s", n.Name, whyNoQuorum(state.Quorum)).
				WithFix("fix the reported node and network problems, then run: pcs cluster start --all")
			found = append(found, f)
		}
	}
	if len(stopped) > 0 {
		found = append(found, finding.NodeStopped.Warningf("Cluster services are stopped").OnNodes(stopped...).
			WithEvidence("gpcsd responds, but the node is not a member").WithFix("pcs cluster start %s", shellWords(stopped)))
	}
	if len(views.values) > 1 {
		found = append(found, views.describe(finding.ClusterSplit.Errorf("The running nodes do not form one cluster"), false).
			WithFix("fix the reported problems with the network, the cluster key and corosync.conf"))
	}
	return found
}

// whyNoQuorum describes the votes of a partition without quorum.
func whyNoQuorum(q api.Quorum) string {
	switch {
	case q.Total < q.Needed:
		return fmt.Sprintf("%d of %d votes are present, and %d are needed", q.Total, q.Expected, q.Needed)
	case q.WaitsForAll:
		return "wait_for_all withholds quorum until all nodes have joined at least once"
	}
	return "it has enough votes, but quorum is withheld; 'pcs status' on the node shows why"
}

func shellWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shellWord(word)
	}
	return strings.Join(quoted, " ")
}
