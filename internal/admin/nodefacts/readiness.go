package nodefacts

import (
	"context"
	"reflect"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/doctor"
)

// idleTimeout is how long the tests wait for a transition to end.
const idleTimeout = time.Second

// The tests of a node may take baseTestTime, plus timePerTest for each resource.
const (
	baseTestTime = 6 * time.Second
	timePerTest  = time.Second
)

// Cluster is the running cluster, as this node sees it.
type Cluster interface {
	// Idle returns nil as soon as no action is pending or running.
	Idle(ctx context.Context) error
	Document(ctx context.Context, local bool) (*cib.Document, error)
}

const busyReason = "the resources were not tested, because the cluster is running actions"

// Readiness tests the resources that may run on this node, and identifies the BMCs of its fence devices.
// On the DC, it also compares all resources with the metadata
// of their agents, and the nodes with the targets that the fence devices list. It returns within timeout.
func (n Node) Readiness(ctx context.Context, cluster Cluster, timeout time.Duration) api.Readiness {
	limited, cancel := context.WithTimeout(ctx, baseTestTime)
	defer cancel()
	clusterWide := make(chan api.Readiness, 1)
	go func(n Node) { clusterWide <- n.testCluster(limited) }(n.withOwnCIB())
	identities := make(chan api.Readiness, 1)
	go func(n Node) { identities <- n.identifyBMCs(limited) }(n.withOwnCIB())
	local := n.testResources(ctx, cluster, timeout)
	return combine(local, <-clusterWide, <-identities)
}

// testResources asks the agents and systemd whether this node could start the resources that may run on it, and whether
// their services already run outside the cluster.
//
// An agent is started only while the cluster is idle. The cluster never waits for these tests, so it may start a
// resource in the meantime. Results are therefore discarded if the state of their resource has changed.
func (n Node) testResources(ctx context.Context, cluster Cluster, timeout time.Duration) api.Readiness {
	if len(n.testsIn(n.CIB)) == 0 {
		return api.Readiness{}
	}
	tests, err := n.currentTests(ctx, cluster)
	if err != nil {
		return api.Readiness{Skipped: []string{busyReason}}
	}
	limited, cancel := context.WithTimeout(ctx, min(baseTestTime+time.Duration(len(tests))*timePerTest, timeout-2*idleTimeout))
	defer cancel()
	result := combine(n.testUnits(limited, tests), n.testAgents(limited, cluster, tests))
	if len(result.Problems) == 0 {
		return result
	}
	after, err := n.currentTests(ctx, cluster)
	if err != nil {
		return api.Readiness{Skipped: []string{busyReason}}
	}
	result.Problems = slices.DeleteFunc(result.Problems, func(p api.ResourceProblem) bool {
		return !reflect.DeepEqual(testOf(tests, p.Resource), testOf(after, p.Resource))
	})
	return result
}

// withOwnCIB returns n with a copy of the CIB, for use in another goroutine.
func (n Node) withOwnCIB() Node {
	if n.CIB != nil {
		n.CIB = n.CIB.Copy()
	}
	return n
}

func testOf(tests []doctor.ResourceTest, resource string) doctor.ResourceTest {
	if i := slices.IndexFunc(tests, func(t doctor.ResourceTest) bool { return t.Resource == resource }); i >= 0 {
		return tests[i]
	}
	return doctor.ResourceTest{}
}

func awaitIdle(ctx context.Context, cluster Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	if err := ctx.Err(); err != nil {
		return err
	}
	return cluster.Idle(ctx)
}

// currentTests returns the tests for the state of the cluster once it is idle.
func (n Node) currentTests(ctx context.Context, cluster Cluster) ([]doctor.ResourceTest, error) {
	if err := awaitIdle(ctx, cluster); err != nil {
		return nil, err
	}
	doc, err := cluster.Document(ctx, true)
	return n.testsIn(doc), err
}

func (n Node) testsIn(doc *cib.Document) []doctor.ResourceTest {
	if doc == nil {
		return nil
	}
	c, err := model.Unpack(doc, n.Now.Unix())
	if err != nil {
		return nil // doctor.CheckConfiguration reports the error
	}
	return doctor.TestsOf(c, n.Name)
}

func combine(parts ...api.Readiness) api.Readiness {
	var all api.Readiness
	for _, part := range parts {
		all.Problems = append(all.Problems, part.Problems...)
		all.Valid = append(all.Valid, part.Valid...)
		all.Mismatches = append(all.Mismatches, part.Mismatches...)
		all.Unlisted = append(all.Unlisted, part.Unlisted...)
		all.BMCs = append(all.BMCs, part.BMCs...)
		all.Skipped = append(all.Skipped, part.Skipped...)
	}
	return all
}
