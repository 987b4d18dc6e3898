package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"runtime"
	"sync"

	"github.com/vishvananda/netns"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/ophistory"
)

// trackInstalled calls run, which runs or adopts an action of the installed IPaddr2. It tracks the resource's address
// so that a withdrawal removes it. The watcher never restores such an address, because the agent's start may do more
// than add it.
func (r *Runner) trackInstalled(ctx context.Context, req Request, run func(context.Context, Request) ophistory.Outcome) ophistory.Outcome {
	a := r.addresses
	h := a.entry(req.Rsc.ID)
	a.stopRestoring(h)
	params := req.params()
	cfg, _ := builtin.ParseAddress(params) // the installed agent may accept values that the built-in agent rejects
	// A shared address is on several nodes by design. If it were withdrawn, the agent's stop would leave its iptables
	// rule behind, and the next start would serve the wrong clients.
	withdrawable := cfg.IP.IsValid() && !builtin.InstalledAgentShares(params)
	if req.Action == ophistory.Start {
		a.forgetLinkFailure(req.Rsc.ID)
		if withdrawable {
			return r.startInstalled(ctx, req, h, cfg, run)
		}
	}
	if req.Action == ophistory.Stop {
		a.removeBeforeAgent(h)
	}
	out := run(ctx, req)
	h.mu.Lock()
	defer a.unlock(h)
	switch {
	case req.Action == ophistory.Stop && h.up:
		// The agent's stop succeeds without removing the address if it no longer finds a route to the network.
		if err := a.removeLocked(h, h.cfg); err != nil {
			return failed("%v", err)
		}
	case req.Action == ophistory.Monitor && withdrawable && (out.RC == ophistory.RCOK || out.RC == ophistory.RCError):
		a.markUpByAgent(req, h, cfg)
	}
	return out
}

// startInstalled registers the address and then calls run. A withdrawal in the meantime kills the agent, which could
// otherwise add the address after another node has taken it over.
func (r *Runner) startInstalled(ctx context.Context, req Request, h *virtualIP, cfg builtin.Address,
	run func(context.Context, Request) ophistory.Outcome) ophistory.Outcome {
	a := r.addresses
	running, finished := context.WithCancel(ctx)
	defer finished()
	var killer sync.WaitGroup

	h.mu.Lock()
	stale := req.Epoch < a.currentEpoch()
	if stale && !req.Adopt {
		a.unlock(h)
		return ophistory.NotStarted(staleStartReason)
	}
	a.markUpByAgent(req, h, cfg)
	h.interruptStart = func() {
		r.killAgent(h.rsc)
		// Retry the kill, because the agent's process may not exist yet.
		killer.Go(func() {
			processPolling.PollFor(running, math.MaxInt64, func() bool { r.killAgent(h.rsc); return false })
		})
	}
	if stale {
		_ = a.withdrawLocked(h) // on error, the withdrawal is repeated below
	}
	a.unlock(h)

	out := run(ctx, req)

	h.mu.Lock()
	defer a.unlock(h)
	interrupted := h.interruptStart == nil
	h.interruptStart = nil
	finished()
	killer.Wait()
	if !interrupted {
		return out
	}
	a.markUpByAgent(req, h, cfg) // the agent may have added the address just before it was killed
	if err := a.removeLocked(h, cfg); err != nil {
		return failed("%v", err)
	}
	return ophistory.NotStarted(staleStartReason)
}

// markUpByAgent records that the installed agent has added the address or is about to. The caller must hold h.mu.
func (a *addresses) markUpByAgent(req Request, h *virtualIP, cfg builtin.Address) {
	if h.up && h.cfg == cfg {
		return
	}
	// With an empty site, a withdrawal searches all interfaces except the loopback for the address.
	var at site
	_ = inNetworkNamespace(cfg.Namespace, func() error {
		if iface, err := a.network.locate(cfg); err == nil && iface.loopback() {
			at = iface.site()
		}
		return nil
	})
	a.markUp(req, h, cfg, at)
}

// inNetworkNamespace calls f in the namespace that "ip netns" knows by name, or in the daemon's own if name is empty.
// If the namespace does not exist, it returns nil without calling f.
func inNetworkNamespace(name string, f func() error) error {
	if name == "" {
		return f()
	}
	target, err := netns.GetFromName(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open network namespace %s: %w", name, err)
	}
	defer target.Close()
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		own, err := netns.Get()
		if err == nil {
			defer own.Close()
			err = netns.Set(target)
		}
		if err != nil {
			runtime.UnlockOSThread()
			done <- fmt.Errorf("enter network namespace %s: %w", name, err)
			return
		}
		err = f()
		if netns.Set(own) == nil { // otherwise the thread stays locked, and ends with the goroutine
			runtime.UnlockOSThread()
		}
		done <- err
	}()
	return <-done
}
