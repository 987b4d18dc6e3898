package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"gpcs/internal/api"
)

const (
	// stableTime is how long a state must last before a round continues.
	stableTime = 5 * time.Second
	// takeoverTime is how long a client may take to work again after the loss of a node.
	takeoverTime = time.Minute
	// recoveryTime is how long a round waits for the cluster after a fault, and after the repair.
	recoveryTime = 3 * time.Minute
)

var services = []string{web, db}

// run is a sequence of rounds. Each begins with healthy services, injects one fault, and repairs it.
type run struct {
	*cluster
	ctx     context.Context
	clients map[string]*client
	inbox   *inbox

	observer string // the member on which "pcs why" runs
	// seen holds the last observation of each service, and verdictAt the time at which its verdict got its state.
	seen      map[string]observation
	verdictAt map[string]time.Time
	actedAt   time.Time // of the last fault or repair
	failed    []check   // in this round
	losses    []loss    // of this round
	isPlanned bool      // this round has had no fault so far
}

// newRun starts the clients and the webhook, which end with ctx, and waits until the services are up.
func newRun(ctx context.Context, c *cluster) (r *run, err error) {
	r = &run{cluster: c, ctx: ctx, seen: map[string]observation{}, verdictAt: map[string]time.Time{}, isPlanned: true,
		clients: map[string]*client{web: startClient(ctx, web, c.getPage), db: startClient(ctx, db, c.commit)}}
	if r.inbox, err = startInbox(ctx, c); err != nil {
		return nil, err
	}
	if _, err = r.awaitHealth(); err == nil && r.failed != nil {
		err = fmt.Errorf("the new cluster fails the checks %v", r.failed)
	}
	return r, err
}

// inject plays the rounds, and prints their results. It returns an error if a check has failed.
func (r *run) inject(list []fault) (err error) {
	var agreed, disagreed int
	counts, began := map[string]int{}, time.Now()
	for n := 0; n < r.faults && err == nil && (r.timeLimit == 0 || time.Since(began) < r.timeLimit); n++ {
		f := list[n%len(list)]
		if err = r.play(f); r.ctx.Err() != nil {
			break
		}
		result := "agreed"
		if err != nil || r.failed != nil {
			disagreed, result = disagreed+1, fmt.Sprint("DISAGREED ", r.failed)
		} else {
			agreed++
		}
		logf("result of %s: %s", f.name, result)
		counts[f.name+": "+result]++
	}
	for _, text := range slices.Sorted(maps.Keys(counts)) {
		fmt.Printf("%5d %s\n", counts[text], text)
	}
	fmt.Printf("%d faults: %d agreed, %d disagreed\n", agreed+disagreed, agreed, disagreed)
	if err == nil && disagreed > 0 {
		err = errors.New("the cluster has disagreed with its clients")
	}
	return err
}

// play plays one round, and leaves the checks that have failed in r.failed.
func (r *run) play(f fault) error {
	node, began := r.seen[f.service].verdict.Nodes[0], time.Now()
	logf("== %s, with %s on %s", f.name, f.service, node)
	r.failed, r.isPlanned, r.observer = nil, f.isPlanned, r.Nodes()[rand.IntN(len(r.Nodes()))]
	forecasts := r.forecasts()
	r.losses = nil
	repair, err := f.inject(r, node)
	if err != nil {
		return fmt.Errorf("inject %s: %w", f.name, err)
	}
	r.awaitEffect(f, began)
	var lostAt time.Time
	if o := r.seen[f.service]; repair != nil && o.works && (o.verdict.State == api.ServiceUp || f.losesNode) {
		r.checkSilence(f, began)
		lostAt, r.isPlanned = time.Now(), false
		if err := r.loseNode(o.verdict.Nodes[0]); err != nil {
			return err
		}
	}
	logf("repair")
	if r.bootAll(); repair != nil {
		if err := repair(); err != nil {
			return fmt.Errorf("repair %s: %w", f.name, err)
		}
	}
	incidents, err := r.awaitHealth()
	if err == nil {
		r.checkForecasts(f, forecasts, began)
	}
	switch {
	case err != nil:
		return err
	case !f.isPlanned:
		r.checkOutage(incidents, began, cmp.Or(f.interval, defaultInterval))
	case lostAt.IsZero():
		r.checkSilence(f, began)
	default:
		r.checkOutage(incidents, lostAt, membershipInterval)
	}
	return nil
}

// fail records a failed check, once per round.
func (r *run) fail(c check, format string, args ...any) {
	if !slices.Contains(r.failed, c) {
		r.failed = append(r.failed, c)
		logf("FAILED %s: %s", c, fmt.Sprintf(format, args...))
	}
}

// observe updates r.seen, and reports whether a member has given its verdicts.
func (r *run) observe() bool {
	members := r.connectedMembers()
	if len(members) == 0 {
		r.actedAt = time.Now() // no member can send
		return false
	}
	if !slices.Contains(members, r.observer) {
		r.observer = members[0]
	}
	verdicts, err := r.verdicts(r.observer)
	if err != nil {
		logf("  %v", err)
		return false
	}
	for _, name := range services {
		v, old, line := verdicts[name], r.seen[name].verdict, r.clients[name].snapshot()
		if v.State != old.State || v.IsFault != old.IsFault {
			r.verdictAt[name] = time.Now()
			logf("  verdict on %s: %s (fault: %t) %s", r.observer, v.Headline(), v.IsFault, v.Reason)
		}
		r.seen[name] = observation{works: !line.isFailing, settledFor: min(time.Since(line.changedAt()), time.Since(r.actedAt)),
			verdict: v, verdictFor: time.Since(r.verdictAt[name]), message: r.inbox.lastState(name),
			isUntested: line.lastAttempt.Before(r.verdictAt[name]), isPlanned: r.isPlanned}
	}
	return true
}

// watch follows a fault or a repair. It judges the services every second, until isDone returns true and no mismatch may still
// resolve in time. It reports whether that has happened within the limit.
func (r *run) watch(limit time.Duration, isDone func() bool) bool {
	r.actedAt = time.Now()
	for began := time.Now(); time.Since(began) < limit && r.ctx.Err() == nil; time.Sleep(time.Second) {
		if !r.observe() {
			continue
		}
		isPending := false
		for name, o := range r.seen {
			if c, isLate := o.mismatch(); isLate {
				r.fail(c, "the client of %s works: %t, the verdict is %s, and the last message says %s", name, o.works, o.verdict.State, o.message)
			} else if c != "" {
				isPending = true
			}
		}
		if isDone() && !isPending {
			return true
		}
	}
	return false
}

func (r *run) allWork() bool {
	return !slices.ContainsFunc(services, func(name string) bool { return !r.seen[name].works || r.seen[name].settledFor < stableTime })
}

// awaitEffect waits until the fault has had its effect, or until the cluster has had its time to notice the fault.
func (r *run) awaitEffect(f fault, began time.Time) {
	isLasting := f.isLasting || f.blocksCommits && !r.isPair
	r.watch(recoveryTime, func() bool {
		o := r.seen[f.service]
		switch {
		case !o.works:
			return isLasting && o.settledFor >= stableTime
		case !r.allWork():
			return false
		case o.verdict.State != api.ServiceUp:
			return o.verdictFor >= stableTime
		}
		return r.clients[f.service].snapshot().longestOutage(began) > 0 && o.verdictFor >= stableTime || o.settledFor > agreementTime
	})
}

// loseNode tests the promise of the verdict "up".
func (r *run) loseNode(node string) error {
	promised := slices.DeleteFunc(slices.Clone(services), func(name string) bool { return r.seen[name].verdict.State != api.ServiceUp })
	logf("power loss of %s, which %v must survive", node, promised)
	r.noteLoss(node, true)
	if _, err := r.Kill(node); err != nil {
		return err
	}
	isBroken := func(name string) bool { return !r.seen[name].works }
	r.watch(takeoverTime, func() bool { return time.Since(r.actedAt) >= stableTime && !slices.ContainsFunc(promised, isBroken) })
	if at := slices.IndexFunc(promised, isBroken); at >= 0 {
		r.fail(checkTakeover, "%s was up, but its client does not work %v after the loss of %s", promised[at], takeoverTime, node)
	}
	return nil
}

// awaitHealth completes a repair as an administrator would. It waits until the services are up and all incidents have ended, and
// acknowledges and returns those incidents.
func (r *run) awaitHealth() (incidents []api.Incident, err error) {
	var redundantAt time.Time
	isCleanedUp := false
	isHealthy := r.watch(recoveryTime, func() bool {
		r.bootAll() // a fencing can still follow
		if !isCleanedUp && r.Online(r.Nodes()...) {
			isCleanedUp = r.shEach([]string{r.observer}, "pcs resource cleanup && pcs stonith cleanup") == nil
		}
		if !r.allWork() || !isCleanedUp || redundantAt.IsZero() && !r.isRedundant() {
			redundantAt = time.Time{}
			return false
		}
		redundantAt = cmp.Or(redundantAt, time.Now())
		for name, o := range r.seen {
			if o.verdict.State != api.ServiceUp && time.Since(redundantAt) > agreementTime {
				r.fail(checkRepair, "%s is healthy and redundant, but the verdict is %s: %s", name, o.verdict.State, o.verdict.Reason)
			}
			if o.verdict.State != api.ServiceUp || o.verdictFor < stableTime {
				return false
			}
		}
		state, err := r.State(r.observer)
		incidents = slices.DeleteFunc(state.Incidents, func(i api.Incident) bool { return !i.NeedsAttention() })
		return err == nil && !slices.ContainsFunc(incidents, func(i api.Incident) bool { return i.EndedMS == 0 })
	})
	if !isHealthy {
		report, _ := r.Sh(r.observer, "pcs why; pcs status --full; pcs history | tail -n 40") // the node may be off
		return nil, errors.Join(r.ctx.Err(), fmt.Errorf("the cluster is not healthy %v after the repair:\n%s", recoveryTime, report))
	}
	if len(incidents) > 0 {
		err = r.shEach([]string{r.observer}, "pcs incident acknowledge --all")
	}
	return incidents, err
}

// checkOutage compares the longest outage of the incidents with that of the clients.
func (r *run) checkOutage(incidents []api.Incident, since time.Time, interval time.Duration) {
	measured := max(r.clients[web].snapshot().longestOutage(since), r.clients[db].snapshot().longestOutage(since))
	stated, isRight := isOutageRight(incidents, measured, interval)
	logf("outage: %.1f s for the clients, and %.1f s in %d incidents", measured.Seconds(), stated.Seconds(), len(incidents))
	if !isRight {
		r.fail(checkOutage, "the difference exceeds the interval of %v", interval)
	}
}

// checkSilence checks that planned work has sent no message.
func (r *run) checkSilence(f fault, since time.Time) {
	if titles := r.inbox.titlesSince(since); f.isPlanned && titles != nil {
		r.fail(checkAlarm, "planned work has sent %q", titles)
	}
}
