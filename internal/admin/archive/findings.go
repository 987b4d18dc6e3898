package archive

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/admin/pacemaker"
	"gpcs/internal/api"
	"gpcs/internal/base/charset"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/conf"
	"gpcs/internal/history/reconstruct"
	"gpcs/internal/status"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

// state is the CIB that the findings are about.
type state struct {
	reconstruct.Snapshot
	doc     *cib.Document
	cluster *model.Cluster
}

func parse(s reconstruct.Snapshot) (*state, error) {
	doc, err := cib.Parse(s.XML)
	if err != nil {
		return nil, err
	}
	cluster, err := model.Unpack(doc, s.At.Unix())
	return &state{s, doc, cluster}, err
}

func (s *state) hasStatus() bool { return len(cib.NodeStates(s.doc)) > 0 }

// newestState returns the last CIB that has a status, unless one without a status has a newer configuration. The result is nil if no
// CIB can be parsed. newestState adds the secrets of the CIBs that it reads.
func newestState(sorted []reconstruct.Snapshot, secrets *redact.Secrets) (newest *state) {
	epoch := func(s *state) cib.Version {
		return cib.Version{AdminEpoch: s.doc.Version().AdminEpoch, Epoch: s.doc.Version().Epoch}
	}
	for _, snapshot := range slices.Backward(sorted) {
		s, err := parse(snapshot)
		if err != nil {
			continue
		}
		secrets.LearnCIB(s.doc.Root(), nil)
		if newest == nil || epoch(s).Compare(epoch(newest)) > 0 || s.hasStatus() && epoch(s) == epoch(newest) {
			newest = s
		}
		if s.hasStatus() {
			break
		}
	}
	return newest
}

// analysisTimeout ends the simulated failovers, and the trials of fixes, in a very large cluster.
const analysisTimeout = 15 * time.Second

// examine runs the doctor's checks that need only the CIB and corosync.conf. It returns what it could not examine.
func (e *Explanation) examine(r *reader, s *state, secrets *redact.Secrets) (omitted []string) {
	omitted = []string{"the nodes' disks, clocks, keys, agents and files, the network, and whether the fence devices work: these checks need the running cluster"}
	if recorded := r.textsNamed(doctorFile); len(recorded) > 0 {
		omitted[0] += ". Their results at the time of the report are in " + recorded[0]
	}
	if s == nil {
		return append(omitted, "the configuration and the state of the resources: there is no CIB")
	}
	e.Cluster, e.Version, e.FindingsOf = s.cluster.Config.Get("cluster-name"), s.cluster.Config.Get("dc-version"), s.Name
	for _, n := range s.cluster.Nodes {
		if !n.InBundle {
			e.Nodes = append(e.Nodes, n.Name)
		}
	}
	in := doctor.Cluster{CIB: s.doc, Now: s.At.In(e.zone), Pacemaker: !strings.Contains(e.Version, "gpcs")}
	corosync, findings, gaps := r.corosync(s, secrets)
	if in.Corosync, omitted = corosync, append(omitted, gaps...); corosync == nil {
		in.Corosync = assumedCorosync(s.doc)
	}
	if s.hasStatus() {
		in.State = r.clusterState(s, corosync)
		if view, err := status.New(secrets.Document(s.doc), in.Now); err == nil {
			e.status = view.Text(status.Show{Sections: status.All, Inactive: true, Detail: true})
		}
	} else {
		omitted = append(omitted, "the state of the nodes and the resources: "+s.Name+" has no status, because the cluster was not running")
	}
	findings = slices.DeleteFunc(append(findings, r.check(in)...), func(f finding.Finding) bool {
		return corosync == nil && (f.Code == finding.FenceRace || f.Code == finding.VotesMismatch)
	})
	e.Findings = redact.Sentences(secrets, doctor.NewReport(in, findings).Findings)
	return omitted
}

// check returns the findings about the CIB, with their fixes.
func (r *reader) check(in doctor.Cluster) []finding.Finding {
	deadline := time.Now().Add(analysisTimeout)
	isLate := func() bool { return r.ctx.Err() != nil || time.Now().After(deadline) }
	findings := doctor.CheckConfiguration(in)
	for f := range doctor.CheckFailover(in) {
		if findings = append(findings, f); isLate() {
			return append(findings, doctor.Incomplete("the simulation of failovers did not finish in time"))
		}
	}
	if in.State != nil && !in.State.View.Quorate {
		findings = append(findings, finding.Finding{Code: finding.NoQuorum, Severity: finding.Error, Summary: "The partition of this CIB has no quorum",
			Evidence: []string{"have-quorum is false"}, Fix: "start the missing nodes, or repair the network between them"})
	}
	fixer := doctor.NewFixer(in, fix.ApplyStep)
	for i := 0; i < len(findings) && !isLate(); i++ {
		findings[i] = fixer.Offer(findings[i])
	}
	return findings
}

// clusterState returns the state that gpcsd has saved next to a CIB, or else the quorum that crm_report has saved there. corosync
// may be nil.
func (r *reader) clusterState(s *state, corosync *conf.Corosync) *api.State {
	saved, err := parseSavedState(r.texts[path.Join(path.Dir(s.Name), stateFile)])
	if err != nil || len(saved.View.Members) == 0 {
		saved = pacemaker.NewCluster(s.doc, corosync, string(charset.Text(r.texts[path.Join(path.Dir(s.Name), quorumFile)]))).State
	}
	return &saved
}

// corosync returns the corosync.conf that is nearest to a CIB, or nil if there is none that names the nodes. It also returns a finding
// if the copies differ, and what could not be examined.
func (r *reader) corosync(s *state, secrets *redact.Secrets) (nearest *conf.Corosync, findings []finding.Finding, omitted []string) {
	names, nearestName := r.textsNamed(corosyncFile), ""
	slices.SortStableFunc(names, func(a, b string) int { return sharedPrefix(b, s.Name) - sharedPrefix(a, s.Name) })
	for _, name := range names {
		secrets.Learn(r.texts[name])
		c, err := conf.ParseCorosync(r.texts[name])
		switch {
		case err != nil:
			omitted = append(omitted, fmt.Sprintf("%s: %v", name, err))
		case nearest == nil:
			nearest, nearestName = c, name
		case string(c.Bytes()) != string(nearest.Bytes()):
			findings = append(findings, finding.Finding{Code: finding.CorosyncConfDiffers, Severity: finding.Error,
				Summary:  "The copies of corosync.conf differ",
				Evidence: []string{name + " differs from " + nearestName}, Fix: "on the node that has the right file, run: pcs cluster sync"})
		}
	}
	if nearest != nil {
		nearest = pacemaker.NewCluster(s.doc, nearest, "").Corosync // it adds the names that the file omits
	}
	isNode := func(name string) bool { return s.cluster.Node(name) != nil }
	if nearest == nil || !slices.ContainsFunc(nearest.NodeNames(), isNode) {
		reason := "there is no corosync.conf"
		if nearest != nil {
			reason = nearestName + " has none of the CIB's node names"
		}
		return nil, findings, append(omitted, "the votes, the quorum device and fence races: "+reason)
	}
	return nearest, findings, omitted
}

func sharedPrefix(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// assumedCorosync returns the configuration that pcs would create for the nodes of a CIB.
func assumedCorosync(doc *cib.Document) *conf.Corosync {
	var nodes strings.Builder
	names := slices.DeleteFunc(cib.ClusterNodeNames(doc), func(name string) bool { return name == "" || strings.ContainsAny(name, "{}#\r\n") })
	for i, name := range names {
		fmt.Fprintf(&nodes, "node {\nname: %s\nnodeid: %d\n}\n", name, i+1)
	}
	twoNode := map[bool]int{true: 1}[len(names) == 2]
	c, _ := conf.ParseCorosync(fmt.Appendf(nil, "quorum {\ntwo_node: %d\n}\nnodelist {\n%s}\n", twoNode, &nodes)) // the names cannot break the syntax
	return cmp.Or(c, &conf.Corosync{})
}
