package service

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/filediff"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/forecast"
	"gpcs/internal/status/replication"
)

// Cluster is the input of a verdict. Only CIB and Now are required.
type Cluster struct {
	CIB *cib.Document
	Now time.Time
	// Tally holds the votes. Witness is the host of the quorum device, or "" if there is none.
	Tally          *decisions.Tally
	Witness        string
	Timing         forecast.Timing
	FenceTests     []fence.DeviceTests
	ClientTests    []api.ClientTest
	StartObstacles []api.StartObstacle
	// Errors holds the doctor's errors about resources, and the checks that could not run, as the nodes have found them in the background.
	Errors []api.Finding
	// FileDifferences omits those that the administrator has accepted.
	FileDifferences []api.FileDifference
	// Outages holds what the open incidents know. The CIB forgets a failure when it expires, and a node forgets its tests when it restarts.
	Outages []api.IncidentService
}

// Assess returns the verdict on each service, the most urgent first. It simulates the loss of each node.
func Assess(in Cluster) ([]api.ServiceVerdict, error) { return assess(in, true) }

// Current is like Assess, but does not consider further failures. It runs the scheduler only if a service does not work.
func Current(in Cluster) ([]api.ServiceVerdict, error) { return assess(in, false) }

func assess(in Cluster, includesRisks bool) ([]api.ServiceVerdict, error) {
	c, err := model.Unpack(in.CIB.Copy(), in.Now.Unix())
	if err != nil {
		return nil, err
	}
	j := &judge{Cluster: in, fencingObstacles: map[string]string{}, c: c, databases: replication.Read(c),
		assessment: lazyAssessment(in.CIB, in.Now)}
	risks := lazy(func() *riskAnalysis { return newRiskAnalysis(j) })
	services := []api.ServiceVerdict{}
	for _, d := range define(c) {
		s, parts := j.describe(d), d.requiredParts()
		v := j.withOutage(j.withClientTest(j.availability(d, parts), s.Test, parts), s)
		if v.state == api.ServiceUp {
			v = j.withFailedRuns(v, parts)
		}
		if v.state == api.ServiceUp && includesRisks {
			v = j.withErrors(j.withFiles(risks().of(parts), parts), parts)
		}
		if v.state == api.ServiceUp && includesRisks {
			s.Takeover = j.takeover(parts)
		}
		if v.state.Urgency() > 0 {
			v.remedy = cmp.Or(v.remedy, api.DefaultRemedy(d.name))
		}
		s.State, s.Reason, s.Remedy, s.IsFault = v.state, v.reason, v.remedy, v.isFault
		s.BlockedSinceMS, s.IsRecovering = v.blockedSinceMS, v.isRecovering
		services = append(services, s)
	}
	slices.SortStableFunc(services, func(a, b api.ServiceVerdict) int { return b.State.Urgency() - a.State.Urgency() })
	return redact.Sentences(redact.FromCIB(in.CIB, nil), services), nil
}

// verdict holds the fields of api.ServiceVerdict that a judge decides.
type verdict struct {
	state          api.ServiceState
	reason, remedy string
	isFault        bool
	isRecovering   bool
	mayBeOutdated  bool // the reason is from the last run of the doctor, so it must not send an alert
	blockedSinceMS int64
	needsLogin     bool // only a login could settle the state, and a client test does not log in
}

func newVerdict(state api.ServiceState, isFault bool, format string, args ...any) verdict {
	return verdict{state: state, isFault: isFault, reason: fmt.Sprintf(format, args...)}
}

func (v verdict) withRemedy(text string) verdict {
	v.remedy = text
	return v
}

// judge decides the verdicts for one state of the cluster.
type judge struct {
	Cluster
	c                *model.Cluster
	databases        []replication.Database
	assessment       func() *decisions.Assessment
	fencingObstacles map[string]string // caches why each unclean node cannot be fenced
}

// describe returns a service without its verdict.
func (j *judge) describe(d definition) api.ServiceVerdict {
	s := api.ServiceVerdict{Name: d.name, Addresses: addresses(j.c, d.parts)}
	for _, p := range d.parts {
		s.Resources = append(s.Resources, p.id)
	}
	if parts := d.requiredParts(); parts != nil && len(missingParts(parts)) == 0 {
		s.Nodes = nodesOf(parts)
	}
	if test, exists := testOf(j.c, j.CIB, d); exists {
		s.Test = test.selectResult(j.credibleTests(s.Resources), j.outageOf(d.name))
	}
	return s
}

// credibleTests returns the results of the client tests, without the failures of nodes that are cut off from the address of a service
// with the given resources.
func (j *judge) credibleTests(resources []string) []api.ClientTest {
	return slices.DeleteFunc(slices.Clone(j.ClientTests), func(t api.ClientTest) bool {
		return t.Error != "" && slices.ContainsFunc(j.StartObstacles, func(o api.StartObstacle) bool {
			return o.Node == t.Node && o.Kind == api.ProblemInterface && slices.Contains(resources, o.Resource)
		})
	})
}

// outageOf returns what an open incident knows about a service, or the zero value.
func (j *judge) outageOf(name string) api.IncidentService {
	if at := slices.IndexFunc(j.Outages, func(o api.IncidentService) bool { return o.Name == name }); at >= 0 {
		return j.Outages[at]
	}
	return api.IncidentService{}
}

// withOutage keeps an outage a fault until its recovery is complete.
func (j *judge) withOutage(v verdict, s api.ServiceVerdict) verdict {
	if o := j.outageOf(s.Name); v.state == api.ServiceDown && o.State == api.ServiceDown && o.IsFault && !j.c.Config.Maintenance {
		v.isFault = true
	}
	return v
}

// availability returns what the cluster itself knows about a service with the given required parts.
func (j *judge) availability(d definition, parts []part) verdict {
	unmanaged := findInstance(parts, func(r *model.Resource) bool { return !r.Managed && !r.Blocked })
	switch missing := missingParts(parts); {
	case parts == nil:
		return newVerdict(api.ServiceStopped, false, "%s is disabled", d.parts[slices.IndexFunc(d.parts, func(p part) bool { return !p.isEnabled() })].id)
	case j.c.Config.Maintenance || j.isUnmonitored(parts):
		if v, isBlocked := j.blockedInMaintenance(parts); isBlocked {
			return v
		}
		return newVerdict(api.ServiceUnknown, false, "the cluster does not monitor or recover it during the maintenance")
	case j.c.Config.StopAll:
		return newVerdict(api.ServiceStopped, false, "stop-all-resources is set")
	case len(missing) > 0:
		return j.outage(missing)
	}
	for _, p := range parts {
		db := replication.Find(j.databases, p.id)
		if v, isBlocked := j.blockedCommits(db); isBlocked { // sessions that wait for a commit can use up the connections
			return v
		}
		if v, isRefusing := j.refusedClients(d, db); isRefusing {
			return v
		}
		if check, node := p.failingCheck(); check != "" {
			return newVerdict(api.ServiceDown, true, "the check %s fails on %s, where %s runs", check, node, p.id).
				withRemedy("repair what the check tests; the log of gpcsd on " + node + " says why it fails")
		}
	}
	if unmanaged != nil && !isOnlyPartlyUnmanaged(parts, unmanaged) {
		return newVerdict(api.ServiceAtRisk, false, "%s is unmanaged, so the cluster does not recover it", unmanaged.ConfiguredID())
	}
	return verdict{state: api.ServiceUp}
}

// isUnmonitored reports whether maintenance mode has paused the monitors of every active instance of a part.
func (j *judge) isUnmonitored(parts []part) bool {
	isPaused := func(r *model.Resource) bool {
		return r.Maintenance || slices.ContainsFunc(r.RunningOn, func(n *model.Node) bool { return n.Maintenance || n.KeepsResources })
	}
	return slices.ContainsFunc(parts, func(p part) bool {
		others := part{instances: slices.DeleteFunc(slices.Clone(p.instances), isPaused)}
		return len(others.instances) < len(p.instances) && others.servingNodes() == nil
	})
}

// isOnlyPartlyUnmanaged reports whether the part of the instance r also has instances that the cluster manages.
func isOnlyPartlyUnmanaged(parts []part, r *model.Resource) bool {
	return findInstance(parts, func(k *model.Resource) bool { return k.Managed && partID(k) == partID(r) }) != nil
}

// withClientTest corrects the cluster's own verdict with the result of a client test. test may be nil.
func (j *judge) withClientTest(v verdict, test *api.ClientTest, parts []part) verdict {
	switch {
	case test == nil, v.state == api.ServiceStopped, v.state == api.ServiceDown:
	case test.Error == "" && v.state == api.ServiceUnknown && !v.needsLogin:
		v.state = api.ServiceAtRisk
	case test.Error == "":
	case test.IsOutdated && v.state.Works():
		return newVerdict(api.ServiceUnknown, true, "%s could not use %s (%s), and no other node has repeated that test yet", test.Node, test.Subject(), test.Error).
			withRemedy("check the service from a client; the test continues when a second node is online")
	case test.IsOutdated:
	case !test.HasPassed && v.state.Works():
		return newVerdict(api.ServiceUnknown, false, "it runs, but %s has never reached %s: %s", test.Node, test.Subject(), test.Error).
			withRemedy(UnconfirmedTestRemedy(*test))
	case test.HasPassed && v.state.Works():
		return newVerdict(api.ServiceDown, true, "it runs on %s, but %s cannot use %s: %s", joinNames(nodesOf(parts)), test.Node, test.Subject(), test.Error).
			withRemedy("check the service, its log and the firewall on " + joinNames(nodesOf(parts)) + "; the cluster's monitors have found no failure")
	case test.HasPassed:
		v.state, v.reason = api.ServiceDown, fmt.Sprintf("%s cannot use %s (%s), and %s", test.Node, test.Subject(), test.Error, v.reason)
	}
	return v
}

// withFiles adds the risk that another node would run a service with other files. They may also be the cause of the risk in v.
func (j *judge) withFiles(v verdict, parts []part) verdict {
	for _, d := range j.FileDifferences {
		if !slices.ContainsFunc(parts, func(p part) bool { return p.id == d.Resource }) {
			continue
		}
		var reason, remedy string
		switch differences, problems := filediff.Describe(d, 2), filediff.DescribeProblems(d.Problems); {
		case problems == "":
			reason, remedy = "differ: "+differences, filediff.Remedy(d.Resource)
		case d.Count == 0:
			reason, remedy = "are not compared "+problems, filediff.ProblemRemedy(d.Resource)
		default:
			reason, remedy = "are not compared "+problems+", and differed when they were last read: "+differences, filediff.ProblemRemedy(d.Resource)
		}
		if reason = "the files of " + d.Resource + " " + reason; v.state == api.ServiceUp {
			v = verdict{state: api.ServiceAtRisk, reason: reason, remedy: remedy}
		} else {
			v.reason += "; also, " + reason
		}
		v.isFault = v.isFault || filediff.NeedsAlert(d)
	}
	return v
}

// withErrors puts a service at risk for the first of Cluster.Errors that concerns it. It sends no alert, because the error may
// be as old as the cluster, and the administrator can accept it.
func (j *judge) withErrors(v verdict, parts []part) verdict {
	if v.state != api.ServiceUp {
		return v
	}
	for _, f := range j.Errors {
		subject := j.c.Find(f.Resource)
		isOwn := func(p part) bool { return p.id == f.Resource || p.instances[0].Within(subject) }
		if subject == nil || !slices.ContainsFunc(parts, isOwn) && !(subject.IsFenceDevice && j.c.Config.Fencing) {
			continue
		}
		where := ""
		if f.Nodes != nil {
			where = " on " + joinNames(f.Nodes)
		}
		if f.Code == string(finding.CheckIncomplete) {
			return newVerdict(api.ServiceAtRisk, false, "%s%s", f.Text, where).withRemedy(f.Fix)
		}
		return newVerdict(api.ServiceAtRisk, false, "the doctor's check %s fails%s: %s", f.Code, where, f.Text).withRemedy("run 'pcs doctor'")
	}
	return v
}

// lazy returns a function that calls compute once, when the result is first needed.
func lazy[T any](compute func() T) func() T {
	var result T
	return func() T {
		if compute != nil {
			result, compute = compute(), nil
		}
		return result
	}
}

// lazyAssessment returns a function that runs the scheduler on its first call. Its result is nil if the scheduler fails.
func lazyAssessment(doc *cib.Document, now time.Time) func() *decisions.Assessment {
	return lazy(func() *decisions.Assessment {
		a, _ := decisions.Assess(doc.Copy(), now) // "pcs why" shows the error
		return a
	})
}
