package actions

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/pgbouncer"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib/model"
)

// This file pauses the PgBouncers before a planned demotion, and resumes them. No error in it fails an action.

// resumeProcess ends a pause. Nothing kills it, because it must outlast the stop of the demoted instance.
var resumeProcess = background{"resume-pgbouncer", "pgbouncer-resume"}

// pauseFile has this node's copy of the latest postgresql.Pause. It outlives a reboot.
const pauseFile = "pgbouncer-pause.json"

// unresumedFile has the part of a postgresql.Pause that this node's last RESUME has left.
const unresumedFile = "pgbouncer-unresumed"

// pgBouncerLoginTime limits the login to a PgBouncer and its checks, and thus the delay of a demotion if it hangs.
const pgBouncerLoginTime = time.Second

// pausePgBouncers lets the transactions of the PgBouncers end, and makes new ones wait. It does nothing unless this is
// a healthy primary whose role goes to another node. A recovery must not wait, and a stopping cluster could not resume.
func (i *instance) pausePgBouncers(ctx context.Context) {
	if len(i.params.PgBouncers) == 0 || i.session.HasFailed {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, i.timeout()/5) // the shutdown needs the rest
	defer cancel()
	v, err := i.readCluster(ctx)
	if err != nil {
		i.logf("not pausing PgBouncer: %v", err)
		return
	}
	promoted, stopping := strings.TrimSpace(i.meta("notify_promote_uname")), strings.Fields(i.meta("notify_stop_uname"))
	successor := v.LikelySuccessor(i.node(), promoted, stopping)
	if successor == "" {
		i.logf("not pausing PgBouncer, because no other node takes over")
		return
	}
	consoles := i.openRunningPgBouncers(ctx, v.model)
	if len(consoles) == 0 {
		return
	}
	var addresses []string
	for address, console := range consoles {
		defer console.Close()
		addresses = append(addresses, address)
	}
	pause := i.latestPause(v.model).Next(i.node(), addresses, time.Now())
	if err := i.announcePause(ctx, pause, successor); err != nil {
		i.logf("not pausing PgBouncer: %v", err)
		return
	}
	ctx, cancelDrain := context.WithTimeout(ctx, postgresql.MaxDrain)
	defer cancelDrain()
	errs := inParallel(addresses, func(address string) error { return consoles[address].Pause(ctx) })
	for at, address := range addresses {
		switch err := errs[at]; {
		case err == nil:
			i.logf("paused PgBouncer at %s", address)
		case errors.Is(err, pgbouncer.ErrTimeout):
			i.logf("PgBouncer at %s still has transactions or sessions, which the shutdown ends", address)
		default:
			i.logf("cannot pause PgBouncer at %s: %v", address, err)
		}
	}
}

// openRunningPgBouncers returns the consoles of the usable PgBouncers by address. It leaves out those that are paused,
// because the agent must not end an administrator's pause.
func (i *instance) openRunningPgBouncers(ctx context.Context, c *model.Cluster) map[string]*pgbouncer.Console {
	ctx, cancel := context.WithTimeout(ctx, pgBouncerLoginTime)
	defer cancel()
	virtualIPs := postgresql.AllVirtualIPs(c)
	var mu sync.Mutex
	consoles := map[string]*pgbouncer.Console{}
	errs := i.eachConsole(ctx, i.params.PgBouncers, func(address string, console *pgbouncer.Console) error {
		err := console.CheckSetup(ctx, virtualIPs)
		if err == nil {
			err = console.CheckNotPaused(ctx)
		}
		if err != nil {
			console.Close()
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		consoles[address] = console
		return nil
	})
	for at, err := range errs {
		if err != nil {
			i.logf("not pausing PgBouncer at %s: %v", i.params.PgBouncers[at], err)
		}
	}
	return consoles
}

// announcePause makes sure that the pause will end, whichever process or node fails afterwards.
func (i *instance) announcePause(ctx context.Context, pause postgresql.Pause, successor string) error {
	const announceTime = 2 * time.Second // with the drain, that leaves the PAUSE ahead of the deadline
	ctx, cancel := context.WithTimeout(ctx, announceTime)
	defer cancel()
	if err := i.publishPause(ctx, pause, successor); err != nil {
		return err
	}
	if err := i.storeFile(pauseFile, pause); err != nil {
		return err
	}
	if err := i.startResumeProcess(pause); err != nil {
		return err
	}
	return ctx.Err() // after a longer stall, the RESUME could come before the PAUSE
}

// publishPause sets the attribute of a node.
func (i *instance) publishPause(ctx context.Context, pause postgresql.Pause, node string) error {
	_, err := i.tool(ctx, "crm_attribute", "--update="+pause.String(), "--lifetime=reboot", "--node="+node,
		"--name="+postgresql.PauseAttribute(i.primitive()))
	return err
}

// storedPause returns this node's copy of the latest pause.
func (i *instance) storedPause() (pause postgresql.Pause) {
	_ = loadJSON(i.host, filepath.Join(i.server.Dir, pauseFile), &pause) // a node without a copy relies on the CIB
	return pause
}

// latestPause merges this node's copy with those in the CIB. It drops the addresses that are no longer configured.
func (i *instance) latestPause(c *model.Cluster) postgresql.Pause {
	return i.storedPause().Merge(postgresql.PublishedPause(c, i.primitive())).Only(i.params.PgBouncers)
}

// keepPause updates this node's copy.
func (i *instance) keepPause(pause postgresql.Pause) {
	stored := i.storedPause()
	if merged := stored.Merge(pause); merged.String() != stored.String() {
		if err := i.storeFile(pauseFile, merged); err != nil {
			i.logf("cannot keep a copy of PgBouncer's pause: %v", err)
		}
	}
}

// tendPgBouncers starts the background processes that are due.
func (i *instance) tendPgBouncers(v *view) {
	isClusterAction := slices.Contains([]string{"monitor", "notify", "demote"}, i.Action)
	if len(i.params.PgBouncers) == 0 || i.session == nil || !isClusterAction {
		return
	}
	pause := i.latestPause(v.model)
	i.keepPause(pause)
	var err error
	if !pause.IsOver() {
		err = i.startResumeProcess(pause)
	}
	if i.Action == "monitor" {
		err = errors.Join(err, i.startPgBouncerCheck())
	}
	if err != nil {
		i.logf("%v", err) // the next monitor tries again
	}
}

// startResumeProcess starts resumeProcess, unless it is running. It then finds the pause in pauseFile.
func (i *instance) startResumeProcess(pause postgresql.Pause) error {
	if i.isActive(resumeProcess) {
		return nil
	}
	return i.host.spawn(i, resumeProcess, pause)
}

// runResume is the main function of resumeProcess. It tries each PgBouncer once, and a later monitor of any instance
// starts it again for the rest.
func (i *instance) runResume(ctx context.Context) error {
	var pause postgresql.Pause
	i.runDir.load(resumeProcess.file, &pause)
	for {
		due, err := i.awaitEndOfPause(ctx, pause)
		if err != nil {
			return err
		}
		i.resumePgBouncers(ctx, due)
		if pause = i.storedPause(); pause.SinceMS <= due.SinceMS {
			return nil
		}
	}
}

// awaitEndOfPause returns the latest pause once this node serves the clients, its time is up, or it is over. Without a
// response from the cluster, the time still runs out.
func (i *instance) awaitEndOfPause(ctx context.Context, pause postgresql.Pause) (postgresql.Pause, error) {
	const pollInterval, readTime = 20 * time.Millisecond, 200 * time.Millisecond
	deadline := time.Now().Add(pause.TimeLeft(time.Now()))
	for {
		latest := pause.Merge(i.storedPause())
		isDue := time.Now().After(deadline)
		if isPromoted := i.isPromotedAfter(latest); isPromoted || isDue {
			if c, err := i.readModelWithin(ctx, readTime); err == nil {
				latest = latest.Merge(postgresql.PublishedPause(c, i.primitive()))
				isDue = isDue || postgresql.HasNetworkOn(c, i.primitive(), i.node())
			}
		}
		switch {
		case latest.SinceMS > pause.SinceMS: // the next demotion has begun
			return i.awaitEndOfPause(ctx, latest)
		case isDue || latest.IsOver():
			return latest.Only(i.params.PgBouncers), nil
		}
		if !ctxtime.Sleep(ctx, pollInterval) {
			return latest, ctx.Err()
		}
	}
}

// isPromotedAfter reports whether this instance is the primary now, and not still the one that the pause was for.
func (i *instance) isPromotedAfter(pause postgresql.Pause) bool {
	var s session
	i.runDir.load("session", &s)
	return s.IsPrimary && (pause.Node != i.node() || s.PromotedAt.UnixMilli() > pause.SinceMS)
}

// resumePgBouncers resumes the pending PgBouncers, and tells the other nodes which ones are left.
func (i *instance) resumePgBouncers(ctx context.Context, pause postgresql.Pause) {
	const resumeTime = 3 * time.Second
	short, cancel := context.WithTimeout(ctx, resumeTime)
	defer cancel()
	errs := i.eachConsole(short, pause.Pending, func(_ string, console *pgbouncer.Console) error {
		defer console.Close()
		return console.Resume(short)
	})
	var failed []string
	for at, address := range pause.Pending {
		if errs[at] == nil {
			i.logf("resumed PgBouncer at %s", address)
		} else {
			i.logf("cannot resume PgBouncer at %s: %v", address, errs[at])
			failed = append(failed, address)
		}
	}
	left := pause.Only(failed)
	i.keepPause(left)
	_ = i.runDir.store(unresumedFile, left) // only the status depends on it
	// This node's attribute may have announced a later pause meanwhile.
	if len(failed) < len(pause.Pending) && i.storedPause().SinceMS <= left.SinceMS {
		if err := i.publishPause(ctx, left, i.node()); err != nil {
			i.logf("%v", err) // the other nodes then repeat the RESUME
		}
	}
}

// unresumedPgBouncers returns the addresses of the latest pause whose RESUME has failed.
func (i *instance) unresumedPgBouncers() []string {
	if len(i.params.PgBouncers) == 0 {
		return nil
	}
	var left postgresql.Pause
	i.runDir.load(unresumedFile, &left)
	if latest := left.Merge(i.storedPause()); latest.SinceMS == left.SinceMS {
		return latest.Only(i.params.PgBouncers).Pending
	}
	return nil
}

// readModelWithin is like readModel, with a shorter timeout.
func (i *instance) readModelWithin(ctx context.Context, timeout time.Duration) (*model.Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return i.readModel(ctx)
}

// eachConsole logs in to the PgBouncers in parallel, and passes each console to use, which must close it. It returns
// the errors in the order of the addresses.
func (i *instance) eachConsole(ctx context.Context, addresses []string,
	use func(address string, console *pgbouncer.Console) error) []error {
	password, keyErr := i.pgBouncerPassword()
	return inParallel(addresses, func(address string) error {
		if keyErr != nil {
			return fmt.Errorf("read the cluster key: %w", keyErr)
		}
		console, err := pgbouncer.Open(ctx, address, password)
		if err != nil {
			return err
		}
		return use(address, console)
	})
}

// inParallel calls f for each address, and returns the errors in the same order.
func inParallel(addresses []string, f func(address string) error) []error {
	errs := make([]error, len(addresses))
	var calls sync.WaitGroup
	for at, address := range addresses {
		calls.Go(func() { errs[at] = f(address) })
	}
	calls.Wait()
	return errs
}
