package rollout

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"gpcs/internal/admin/protect"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// ProtectionFacts asks all nodes for their part of protect.Facts.
func (e *Env) ProtectionFacts(ctx context.Context, names []string) (nodes []protect.Node, err error) {
	targets, reports := e.Members(names, false)
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (n protect.Node, err error) {
		if n.Watchdog, err = t.WatchdogState(ctx); err != nil {
			return n, explainOldRelease(t, err)
		}
		file, err := t.Remote(ctx, "get_corosync_conf", nil)
		if err != nil {
			return n, err
		}
		n.Name, n.Corosync = t.Name, []byte(file)
		n.State, err = t.State(ctx)
		return n, err
	}, func(_ *client.Target, n protect.Node, err error) {
		if nodes = append(nodes, n); err != nil {
			reports = append(reports, CallFailed(err))
		}
	})
	slices.SortFunc(nodes, func(a, b protect.Node) int { return strings.Compare(a.Name, b.Name) })
	return nodes, e.Conclude(reports)
}

func explainOldRelease(t *client.Target, err error) error {
	if f := (*client.Failure)(nil); errors.As(err, &f) && f.Status == http.StatusNotFound {
		return fmt.Errorf("%s: the host does not run this release of gpcs. Install or upgrade gpcs there", t.Name)
	}
	return err
}

// Witness describes the host with the given name or address, which may be empty.
func (e *Env) Witness(ctx context.Context, host string) protect.Witness {
	w := protect.Witness{Name: host, Address: host}
	if server, _ := e.QnetdServer(host); server != nil {
		w.IsReinstalled = rejectsCredentials(ctx, server)
		w.IsKnown = !w.IsReinstalled
		if dests := e.Known.Hosts[server.Name].Dests; len(dests) > 0 {
			w.Address = dests[0].Addr // the nodes may be unable to resolve the name
		}
	}
	return w
}

// rejectsCredentials reports whether a known host has another certificate now, or no longer accepts this node's token.
func rejectsCredentials(ctx context.Context, host *client.Target) bool {
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	_, err := host.State(ctx)
	f, failed := errors.AsType[*client.Failure](err)
	return failed && (f.Layer == client.LayerPin || f.Layer == client.LayerToken)
}

// Protect returns the plan for the steps of protect.Decide. others implements the steps that do not act on nodes. No completed step is
// rolled back, because each leaves the cluster at least as safe as before.
func (e *Env) Protect(f protect.Facts, steps []protect.Step, others map[protect.Kind]func(context.Context) error) *Plan {
	p := &Plan{deliver: e.Report}
	for i, s := range steps {
		p.Then = append(p.Then, NewStep(s.Description, s.Hosts, func(ctx context.Context) (err error) {
			e.info("Step %d of %d on %s: %s", i+1, len(steps), strings.Join(s.Hosts, ", "), s.Description)
			if do := others[s.Kind]; do != nil {
				err = do(ctx)
			} else {
				err = e.protectionStep(ctx, f, s)
			}
			if err == nil {
				return nil
			}
			if !errors.Is(err, ErrFailed) && err.Error() != "" {
				e.Report(report.NewError("PROTECTION_STEP_FAILED", err.Error()))
			}
			e.Report(report.NewError("NOT_FINISHED", "The protection is not complete yet. The completed steps remain in effect. "+
				"Once the problem is solved, run the command again"))
			return errExplained
		}, nil))
	}
	return p
}

func (e *Env) protectionStep(ctx context.Context, f protect.Facts, s protect.Step) error {
	switch s.Kind {
	case protect.ArmWatchdog, protect.SetWatchdogTimeout:
		return e.onEach(ctx, s.Hosts, func(ctx context.Context, t *client.Target) error { return t.ArmWatchdog(ctx, s.Arm) })
	case protect.SetDeviceTimeout:
		return e.changeTiming(ctx, s.Hosts, protect.RestoreDeviceTimeout)
	case protect.SetToken:
		return e.changeTiming(ctx, s.Hosts, f.Speed.SetToken)
	}
	next, err := f.Witness.ApplyTo(f.Nodes[0].Corosync)
	if err != nil {
		return err
	}
	switch s.Kind {
	case protect.SetUpWitness:
		server, unknown := e.QnetdServer(f.Witness.Name)
		if err := e.Conclude(unknown); err != nil {
			return err
		}
		request := api.WitnessRequest{Cluster: next.ClusterName(), MayBeConnected: slices.ContainsFunc(f.Nodes, f.Witness.IsUsedBy)}
		return explainOldRelease(server, server.SetUpWitness(ctx, request))
	case protect.TestWitness:
		return e.onEach(ctx, s.Hosts, func(ctx context.Context, t *client.Target) error {
			if err := t.TestWitness(ctx, api.WitnessTest{Host: f.Witness.Address}); err != nil {
				return fmt.Errorf("%s cannot reach the witness: %s. Allow TCP port 5403 in the firewall of %s", t.Name, client.Reason(err), f.Witness.Name)
			}
			return nil
		})
	}
	return e.addWitness(ctx, f.Nodes[0].Corosync, next)
}

// changeTiming changes a timeout in corosync.conf, and fails if a node does not get the quorum device's vote again.
func (e *Env) changeTiming(ctx context.Context, names []string, change func(*conf.Corosync) bool) error {
	nodes, err := e.ProtectionFacts(ctx, names) // an earlier step may have changed corosync.conf
	if err != nil {
		return err
	}
	next, err := conf.ParseCorosync(nodes[0].Corosync)
	if err != nil {
		return err
	}
	change(next)
	quiet, hasVote := e.watchingVote()
	p, err := quiet.ChangeDevice(ctx, nodes[0].Corosync, next, false)
	if err != nil {
		return err
	}
	if err := p.run(ctx); err != nil || *hasVote {
		return err
	}
	return errors.New("the witness has not voted for all nodes. See 'pcs doctor'")
}

// watchingVote returns a copy of e that reports no progress. *hasVote becomes false if a node does not get the vote.
func (e *Env) watchingVote() (quiet Env, hasVote *bool) {
	quiet, hasVote = *e, new(true)
	quiet.Report = func(reports ...report.Report) {
		for _, r := range reports {
			if *hasVote = *hasVote && r.Code != codeNoVote; r.Severity != report.Info {
				e.Report(r)
			}
		}
	}
	return quiet, hasVote
}

// addWitness adds the quorum device. Unlike "pcs quorum device add", it fails if a node does not get the vote. It then removes a
// device that it has added, because a node that is left alone would have no quorum.
func (e *Env) addWitness(ctx context.Context, base []byte, next *conf.Corosync) error {
	quiet, hasVote := e.watchingVote()
	run := func(p *Plan, err error) error {
		if err != nil {
			return err
		}
		return p.run(ctx)
	}
	if err := run(quiet.AddDevice(ctx, base, next, false)); err != nil || *hasVote {
		return err
	}
	const problem = "the witness has not voted for all nodes"
	if before, err := conf.ParseCorosync(base); err == nil && before.Device() == nil && ctx.Err() == nil {
		without := next.Copy()
		if !without.RemoveDevice().Failed() && run(quiet.RemoveDevice(ctx, next.Bytes(), without)) == nil {
			return errors.New(problem + ", so it has been removed again. See 'journalctl -u corosync-qnetd' on the witness")
		}
	}
	return errors.New(problem + ". Until it does, a node that is left alone has no quorum. See 'pcs doctor'. " +
		"To give up the witness, run 'pcs quorum device remove'")
}

// onEach runs a request on nodes, and reports its failures.
func (e *Env) onEach(ctx context.Context, names []string, do func(context.Context, *client.Target) error) error {
	targets, reports := e.Members(names, false)
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (struct{}, error) { return struct{}{}, do(ctx, t) },
		func(_ *client.Target, _ struct{}, err error) {
			if err != nil {
				reports = append(reports, CallFailed(err))
			}
		})
	return e.Conclude(reports)
}
