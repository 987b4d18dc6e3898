package nodefacts

import (
	"context"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
	"gpcs/internal/engine/runner"
	"gpcs/internal/status/doctor"
)

// maxWatchedFiles limits the cost of Fingerprint.
const maxWatchedFiles = 500

// StartPlan holds what the tests of this node's resources need from one CIB.
type StartPlan struct {
	node  Node
	needs doctor.Needs
	tests []doctor.ResourceTest
}

// PlanStartTests returns the plan for c, which is the model of n.CIB.
func (n Node) PlanStartTests(c *model.Cluster) StartPlan {
	return StartPlan{node: n, needs: doctor.NeedsOf(c, n.Name), tests: doctor.TestsOf(c, n.Name)}
}

// ResourceCount returns the number of resources that may run on the node.
func (p StartPlan) ResourceCount() int { return len(p.needs.Agents) }

// Inputs returns a text that changes when the parameters of a resource or its state on this node change.
func (p StartPlan) Inputs(id string) string {
	t := testOf(p.tests, id)
	mayRun := slices.ContainsFunc(p.needs.Agents, func(a doctor.AgentNeed) bool { return a.Resource == id })
	return fmt.Sprint(mayRun, t.Agent, t.Params.Map(), t.Validate, t.Active)
}

// Fingerprint returns a number that changes with the files in the directory of a web server's configuration file, and if its program
// appears or disappears. It reads no file, and stays out of the file systems that the cluster mounts.
func (p StartPlan) Fingerprint(id string) uint64 {
	t, sum, count := testOf(p.tests, id), fnv.New64a(), 0
	own := p.needs
	own.Programs = slices.DeleteFunc(slices.Clone(own.Programs), func(need doctor.ProgramNeed) bool { return need.Resource != id })
	fmt.Fprint(sum, p.node.missingPrograms(own))
	agent := trait.Agent{Standard: t.Agent.Standard, Provider: t.Agent.Provider, Type: t.Agent.Type}
	for name, files := range agent.Details().PackagedInstance {
		if file := t.Params.Get(name); file != "" {
			files = []string{file}
		}
		for _, file := range files {
			if !t.Validate || !filepath.IsAbs(file) || p.needs.IsVolatile(file) || p.node.leadsToMount(file, p.needs) {
				continue
			}
			dir := filepath.Dir(file)
			_ = fs.WalkDir(os.DirFS(p.node.Root.Join(dir)), ".", func(path string, entry fs.DirEntry, err error) error { // skips what it cannot read
				switch count++; {
				case count > maxWatchedFiles:
					return fs.SkipAll
				case err != nil:
					return nil
				case entry.IsDir() && p.needs.IsVolatile(filepath.Join(dir, path, "file")):
					return fs.SkipDir
				case filepath.Ext(path) == ".log" || filepath.Ext(path) == ".pid" || entry.IsDir():
					return nil
				}
				if info, err := entry.Info(); err == nil {
					fmt.Fprint(sum, path, info.Size(), info.Sys().(*syscall.Stat_t).Ctim)
				}
				return nil
			})
		}
	}
	return sum.Sum64()
}

// Validate runs the validation of one resource if the cluster is idle. Unlike the doctor, it does not ask whether the service runs.
func (p StartPlan) Validate(ctx context.Context, cluster Cluster, id string) (result api.Readiness, isIdle bool) {
	if awaitIdle(ctx, cluster) != nil {
		return api.Readiness{}, false
	}
	t := testOf(p.tests, id)
	t.Probe, t.Stopped = false, false
	tests := []doctor.ResourceTest{t}
	return combine(p.node.testUnits(ctx, tests), p.node.testAgents(ctx, cluster, tests)), true
}

// HostObstacles returns the obstacles that the kernel can report without an agent: a full /run, and virtual IPs without an
// interface.
func (p StartPlan) HostObstacles() (list []api.StartObstacle) {
	add := func(resource, kind string) {
		list = append(list, api.StartObstacle{Resource: resource, Node: p.node.Name, Kind: kind, IsWatched: true})
	}
	if p.node.IsRunDirFull() {
		for _, need := range p.needs.Agents {
			add(need.Resource, api.ProblemSpace)
		}
	}
	for _, ip := range p.needs.VirtualIPs {
		isHere := slices.Contains(ip.ActiveOn, p.node.Name) // its monitor reports a lost interface
		if !isHere && !ip.AwaitsInterface && runner.LacksInterfaceFor(machine.Or(p.node.Machine), ip.Address) {
			add(ip.Resource, api.ProblemInterface)
		}
	}
	return list
}

// Obstacles returns the first obstacle of each resource that lacks a prerequisite on this node, or that has failed a test in tested.
func (p StartPlan) Obstacles(tested api.Readiness) (list []api.StartObstacle) {
	add := func(o api.StartObstacle) {
		if o.Node = p.node.Name; !slices.ContainsFunc(list, func(other api.StartObstacle) bool { return other.Resource == o.Resource }) {
			list = append(list, o)
		}
	}
	for _, fact := range slices.Concat(p.node.missingAgents(p.needs), p.node.missingPrograms(p.needs)) {
		add(api.StartObstacle{Resource: fact.Resource, Kind: api.ProblemProgram})
	}
	for _, unit := range p.node.maskedUnits(p.needs) {
		add(api.StartObstacle{Resource: unit.Resource, Kind: api.ProblemUnit})
	}
	for _, problem := range tested.Problems {
		isGeneric := problem.Kind == api.ProblemInvalid && problem.ExitCode != ophistory.RCInstalled && problem.ExitCode != ophistory.RCConfigured
		// The absence of a dependency can explain a missing file or a generic error.
		isAboutFiles := problem.Kind == api.ProblemProgram || problem.Kind == api.ProblemUnitNeeds
		isExplained := problem.Uncertain && (isGeneric || isAboutFiles)
		if problem.Kind != api.ProblemRunning && !isExplained {
			add(api.StartObstacle{Resource: problem.Resource, Kind: problem.Kind, IsGeneric: isGeneric, IsActive: problem.Active})
		}
	}
	return list
}
