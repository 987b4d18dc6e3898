package checkup

import (
	"context"
	"slices"
	"sync"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/redact"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

// analysis runs the checks of the CIB in the background. The scheduler cannot be interrupted, so it stops only between
// two checks.
type analysis struct {
	loaded, done chan struct{}
	in           doctor.Cluster // valid once loaded is closed; its CIB is nil if none could be read
	secrets      *redact.Secrets

	mu        sync.Mutex // guards the following
	findings  []finding.Finding
	complete  bool // all checks have run, although their fixes may not have been tried yet
	abandoned bool
}

// startAnalysis loads the CIB and starts its checks. ctx limits only the loading.
func (e *Checkup) startAnalysis(ctx context.Context, peers []*client.Target) *analysis {
	return startAnalysis(e.root, func() (doctor.Cluster, error) { return e.loadCluster(ctx, peers) })
}

func startAnalysis(root paths.Root, load func() (doctor.Cluster, error)) *analysis {
	a := &analysis{loaded: make(chan struct{}), done: make(chan struct{})}
	go func() {
		defer close(a.done)
		in, err := load()
		if err != nil {
			a.findings = []finding.Finding{doctor.Incomplete("no node runs cluster services, and no saved CIB can be read: " + err.Error())}
			close(a.loaded)
			return
		}
		a.in, a.secrets = in, redact.FromCIB(in.CIB, catalog.Finder{Root: root}.PrivateParameters)
		in.CIB = in.CIB.Copy() // the caller reads a.in at the same time
		close(a.loaded)
		a.run(in)
	}()
	return a
}

func (a *analysis) run(in doctor.Cluster) {
	found := doctor.CheckConfiguration(in)
	a.update(func() { a.findings = slices.Clone(found) })
	for f := range doctor.CheckFailover(in) {
		if found = append(found, f); !a.update(func() { a.findings = append(a.findings, f) }) {
			return
		}
	}
	a.update(func() { a.complete = true })
	fixer := doctor.NewFixer(in, fix.ApplyStep)
	for _, severity := range []finding.Severity{finding.Error, finding.Warning, finding.Note} { // the number of trials is limited
		for i, f := range found {
			if f.Severity != severity {
				continue
			}
			if f = fixer.Offer(f); !a.update(func() { a.findings[i] = f }) {
				return
			}
		}
	}
}

// update calls change with the lock held. It reports whether anyone still waits for the result.
func (a *analysis) update(change func()) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()
	return !a.abandoned
}

// cluster waits until the CIB is loaded, and returns it.
func (a *analysis) cluster() doctor.Cluster {
	<-a.loaded
	return a.in
}

// wait returns the findings once the analysis is done, or those found so far at the deadline. finished is false if a
// check is missing.
func (a *analysis) wait(ctx context.Context, deadline <-chan time.Time) (findings []finding.Finding, finished bool) {
	<-a.loaded
	select {
	case <-a.done:
	case <-deadline:
	case <-ctx.Done():
	}
	a.update(func() { findings, finished, a.abandoned = slices.Clone(a.findings), a.complete, true })
	if a.in.CIB == nil {
		return findings, false
	}
	if !finished {
		findings = append(findings, doctor.Incomplete("the analysis of the configuration did not finish in time"))
	}
	return redact.Sentences(a.secrets, findings), finished
}
