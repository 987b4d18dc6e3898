package nodefacts

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status/doctor"
)

const (
	agentTimeout = 5 * time.Second
	// agentWorkers is small, so that the tests do not compete with the cluster for the processors.
	agentWorkers = 2

	reasonPrefix = "ocf-exit-reason:"
	// missingCommand is part of the exit reason with which check_binary in resource-agents reports a missing program.
	missingCommand = "couldn't find command"
)

// testAgents runs the agents of the resources, except those for which Facts already reports a missing prerequisite. It
// stops when the cluster begins a transition.
func (n Node) testAgents(ctx context.Context, cluster Cluster, tests []doctor.ResourceTest) api.Readiness {
	needs := n.needs()
	incomplete := map[string]bool{}
	for _, fact := range slices.Concat(n.missingAgents(needs), n.missingPrograms(needs), n.missingSecrets(needs)) {
		incomplete[fact.Resource] = true
	}
	results := make([]api.Readiness, len(tests))
	var remaining atomic.Int32
	workers, untilBusy := errgroup.WithContext(ctx)
	workers.SetLimit(agentWorkers)
	for _, i := range rand.Perm(len(tests)) { // if the time runs out, the next run tests others
		t := tests[i]
		if incomplete[t.Resource] || !t.Validate && !t.Probe {
			continue
		}
		remaining.Add(1)
		workers.Go(func() error {
			if err := awaitIdle(untilBusy, cluster); err != nil {
				return err
			}
			if result := combine(n.probe(ctx, t, needs), n.validate(ctx, t)); ctx.Err() == nil {
				results[i] = result
				remaining.Add(-1)
			}
			return nil
		})
	}
	err := workers.Wait()
	result := combine(results...)
	if err != nil && ctx.Err() == nil {
		result.Skipped = append(result.Skipped, busyReason)
	} else if count := remaining.Load(); count > 0 {
		result.Skipped = append(result.Skipped, fmt.Sprintf("the time ran out before all agents were run; untested resources: %d", count))
	}
	return result
}

func (n Node) inspect(ctx context.Context, t doctor.ResourceTest, action string) (catalog.Outcome, error) {
	instance := catalog.Instance{ID: t.Resource, Node: n.Name, Agent: t.Agent, Params: t.Params, Meta: t.Meta}
	outcome, err := catalog.Finder{Root: n.Root}.Inspect(ctx, instance, action, agentTimeout)
	if err != nil {
		err = fmt.Errorf("%s of %s: %w", action, t.Resource, err)
	}
	return outcome, err
}

// probe finds out whether the service runs. If the resource cannot be validated, a probe may still show that a program
// is missing.
func (n Node) probe(ctx context.Context, t doctor.ResourceTest, needs doctor.Needs) api.Readiness {
	if !t.Probe {
		return api.Readiness{}
	}
	action := "monitor"
	if t.Agent.Standard == "lsb" {
		action = "status"
	}
	outcome, err := n.inspect(ctx, t, action)
	p := api.ResourceProblem{Resource: t.Resource, Detail: describeOutcome(action, outcome)}
	switch {
	case err != nil:
		return api.Readiness{Skipped: []string{err.Error()}}
	case outcome.Code == ophistory.RCOK:
		p.Kind, p.Detail = api.ProblemRunning, "the agent reports that the service is running"
	case !t.Validate && lacksCommand(outcome) && !needs.MentionsMount(outcome.Output):
		p.Kind, p.Uncertain = api.ProblemProgram, true
	default:
		return api.Readiness{}
	}
	return api.Readiness{Problems: []api.ResourceProblem{p}}
}

func (n Node) validate(ctx context.Context, t doctor.ResourceTest) api.Readiness {
	if !t.Validate {
		return api.Readiness{}
	}
	outcome, err := n.inspect(ctx, t, "validate-all")
	switch {
	case err != nil:
		return api.Readiness{Skipped: []string{err.Error()}}
	case outcome.Code == ophistory.RCOK:
		return api.Readiness{Valid: []string{t.Resource}}
	case t.AwaitsAddress && t.Explains(outcome.Output), !n.isVerdict(ctx, t.Agent, outcome):
		return api.Readiness{}
	}
	p := api.ResourceProblem{Resource: t.Resource, Kind: api.ProblemInvalid, Detail: describeOutcome("validate-all", outcome),
		ExitCode: outcome.Code, Active: t.Active, Uncertain: t.AwaitsAddress && outcome.Code != ophistory.RCInstalled,
		AddressResource: t.MissingAddress(outcome.Output)}
	if lacksCommand(outcome) {
		p.Kind = api.ProblemProgram
	}
	return api.Readiness{Problems: []api.ResourceProblem{p}}
}

// isVerdict reports whether a failure of validate-all is about the resource. The action is optional, and many agents
// exit with a generic code for an action that they do not know.
func (n Node) isVerdict(ctx context.Context, agent metadata.Name, o catalog.Outcome) bool {
	switch o.Code {
	case ophistory.RCUnimplemented:
		return false
	case ophistory.RCInstalled, ophistory.RCConfigured:
		return true
	}
	if strings.Contains(o.Output, reasonPrefix) {
		return true
	}
	meta, err := catalog.Finder{Root: n.Root, Timeout: agentTimeout}.Metadata(ctx, agent)
	return err != nil || slices.ContainsFunc(meta.Actions, func(a metadata.Action) bool { return a.Name == "validate-all" })
}

func lacksCommand(o catalog.Outcome) bool {
	return o.Code == ophistory.RCInstalled && strings.Contains(o.Output, missingCommand)
}

// errorLine matches a line with which an agent or its program reports an error.
var errorLine = regexp.MustCompile(`ERROR:|\[(emerg|crit|error)\]`)

// describeOutcome returns the exit code of an action with the agent's exit reason or, failing that, its last line. It
// adds the first error message, because an exit reason is often generic.
func describeOutcome(action string, o catalog.Outcome) string {
	const maxReason = 300 // characters
	reason, firstError, hasReason := "", "", false
	for line := range strings.Lines(o.Output) {
		if line = strings.TrimSpace(line); line != "" && !hasReason {
			reason, hasReason = strings.CutPrefix(line, reasonPrefix)
		}
		if firstError == "" && errorLine.MatchString(line) {
			if _, firstError, _ = strings.Cut(line, "ERROR: "); firstError == "" {
				firstError = line
			}
		}
	}
	text := strings.TrimSuffix(fmt.Sprintf("%s returned '%s': %.*s", action, o.CodeName(), maxReason, reason), ": ")
	if !strings.Contains(reason, firstError) {
		text += fmt.Sprintf(" (%.*s)", maxReason, firstError)
	}
	return text
}
