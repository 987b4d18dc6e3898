package filesync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
)

// This file puts files into effect on one node after the other, for a resource that has a health check.

// Application controls a resource that has a health check.
type Application interface {
	// CheckRestart returns an error if a restart on a node would cause an outage that the other nodes cannot cover.
	CheckRestart(ctx context.Context, node string) error
	// Restart stops the resource on a node, calls whileStopped, starts the resource again, and calls Verify.
	Restart(ctx context.Context, node string, whileStopped func() error) error
	// Verify waits until the health check passes on a node.
	Verify(ctx context.Context, node string) error
	// Check returns an error unless the health check passes on a node now.
	Check(ctx context.Context, node string) error
}

// update describes how one node gets its new files. All fields are zero if it already has them.
type update struct {
	changes []api.FileChange
	prepare func(context.Context) error // changes nothing that the service reads; may be nil
	install func(context.Context) error // reports its own errors
}

// verifiable returns the nodes on which the health check can verify the files. Those that serve clients come last.
func (g *Group) verifiable() []*Node {
	var idle, serving []*Node
	for _, n := range g.Nodes {
		switch {
		case !n.CanVerify:
		case n.IsServing:
			serving = append(serving, n)
		default:
			idle = append(idle, n)
		}
	}
	return append(idle, serving...)
}

// stageStep updates a node, and verifies its health. If that fails, it puts the former files back. source is nil for a restoration.
func (g *Group) stageStep(n, source *Node, u update) rollout.Step {
	verb := map[bool]string{true: "reload", false: "restart"}[g.Reloads]
	description := verb + " the service, and wait for its health check"
	if u.changes != nil {
		description = files.DescribeAll(u.changes) + "; then " + description
	}
	revert := func(context.Context) {} // a node that has passed keeps its files
	return rollout.NewStep(description, []string{n.Name}, func(ctx context.Context) error {
		if !g.Reloads && !g.Env.Force {
			if err := g.Application.CheckRestart(ctx, n.Name); err != nil {
				return g.fail(ctx, err)
			}
		}
		g.progress("%s: %s", n.Name, description)
		if u.prepare != nil {
			if err := u.prepare(ctx); err != nil {
				return err
			}
		}
		hasNewFiles := false
		err := g.putIntoEffect(ctx, n, func() (err error) {
			if u.install != nil {
				err = u.install(ctx)
			}
			hasNewFiles = err == nil
			return err
		})
		if err == nil {
			if g.verified = append(g.verified, n.Name); u.install != nil {
				g.changed = append(g.changed, n.Name)
			}
			g.progress("%s: healthy", n.Name)
			return nil
		}
		if !errors.Is(err, rollout.ErrFailed) {
			_ = g.fail(ctx, err)
		}
		switch isInterrupted := ctx.Err() != nil; {
		case isInterrupted && u.install != nil: // an installation continues after an interruption
			revert = func(ctx context.Context) { g.revert(ctx, n, nil, true) }
		case isInterrupted:
			g.progress("%s: it keeps its files, which have not been verified", n.Name)
		case hasNewFiles:
			revert = func(ctx context.Context) { g.revert(ctx, n, source, u.install != nil) }
		}
		return rollout.ErrFailed
	}, func(ctx context.Context) { revert(ctx) })
}

// recheckStep makes sure that the nodes that were updated first are still healthy. They have got the clients only afterwards.
func (g *Group) recheckStep(nodes []*Node, source *Node) rollout.Step {
	return rollout.NewStep("check the health once more", names(nodes), func(ctx context.Context) error {
		for _, n := range nodes {
			if err := g.Application.Check(ctx, n.Name); err != nil {
				return g.fail(ctx, fmt.Errorf("%w, although it was healthy at first. The new files are in effect%s", err, g.wayBack(source)))
			}
		}
		return nil
	}, nil)
}

// putIntoEffect calls change, makes the service on a node use the resulting files, and verifies its health.
func (g *Group) putIntoEffect(ctx context.Context, n *Node, change func() error) error {
	if !g.Reloads {
		return g.Application.Restart(ctx, n.Name, change)
	}
	if err := change(); err != nil {
		return err
	}
	response, err := g.do(ctx, n, api.FileRequest{Action: api.FilesReload})
	switch {
	case err != nil:
		return err
	case n.IsActive && !response.NeedsRestart:
		return g.Application.Verify(ctx, n.Name)
	case !g.Env.Force:
		if err := g.Application.CheckRestart(ctx, n.Name); err != nil {
			return err
		}
	}
	return g.Application.Restart(ctx, n.Name, func() error { return nil })
}

// revert gives a node that has failed its former files. isChanged is true if this run has installed files there. If no node has proven
// the new files, it also takes them from the source, whose service would otherwise load them at its next start. source may be nil.
func (g *Group) revert(ctx context.Context, failed, source *Node, isChanged bool) {
	donor := g.donorFor(source)
	if donor != nil && source != failed {
		defer func() { _ = g.putBackSource(ctx, source, donor) }() // after the donor's own rollback
	}
	var putBack func() error
	switch {
	case isChanged:
		putBack = func() error {
			_, err := g.do(ctx, failed, api.FileRequest{Action: api.FilesRollBack})
			return err
		}
	case donor != nil && source == failed:
		putBack = func() error { return g.putBackSource(ctx, source, donor) }
	default:
		g.reportFailure("%s keeps the files, because no healthy node has other ones. 'pcs resource files show %s' lists the earlier "+
			"versions, and 'pcs resource files restore %[2]s' puts the newest one back", failed.Name, g.Resource)
	}
	if putBack != nil {
		g.progress("%s: putting the former files back", failed.Name)
		switch err := g.putIntoEffect(ctx, failed, putBack); {
		case err == nil:
			g.progress("%s: healthy with the former files", failed.Name)
		case !errors.Is(err, rollout.ErrFailed):
			g.reportFailure("%s is not healthy with the former files either: %v", failed.Name, err)
		}
	}
	if g.verified != nil {
		g.reportFailure("The new files are healthy and stay in effect on %s. Repair %s, and run the command again",
			strings.Join(g.verified, ", "), failed.Name)
	}
}

// donorFor returns a node with the files that the source had before it was edited, as far as that can be known, or nil. It returns nil
// once a node has proven the new files.
func (g *Group) donorFor(source *Node) *Node {
	if source == nil || g.verified != nil {
		return nil
	}
	at := slices.IndexFunc(g.Nodes, func(n *Node) bool {
		return n != source && (n.WasHealthy || !n.CanVerify && !n.IsActive) && files.Changes(n.manifest, source.manifest) != nil
	})
	if at < 0 {
		return nil
	}
	return g.Nodes[at]
}

// putBackSource copies the files of donor to the source. The rejected files become a version. It deletes no file, because
// the service may have written them.
func (g *Group) putBackSource(ctx context.Context, source, donor *Node) error {
	var changes, omitted []api.FileChange
	for _, c := range files.Changes(donor.manifest, source.manifest) {
		if c.IsNewer = false; c.New == nil { // the rejected files are always newer
			omitted = append(omitted, c)
		} else {
			changes = append(changes, c)
		}
	}
	syncBack := fmt.Sprintf("pcs resource files sync %s from=%s --force", g.Resource, donor.Name)
	if changes != nil {
		err := g.transfer(ctx, donor, source, changes)
		if err == nil {
			_, err = g.call(ctx, source, api.FileRequest{Action: api.FilesInstall, Version: api.RejectedSuffix})
		}
		if err != nil {
			g.reportFailure("%v\n%s still has the rejected files. To replace them, run '%s'", err, source.Name, syncBack)
			return rollout.ErrFailed
		}
		g.progress("%s: copied back from %s: %s. The rejected files are kept as the version %s", source.Name, donor.Name,
			files.DescribeAll(changes), g.Run+api.RejectedSuffix)
	}
	if omitted != nil {
		g.Env.Report(report.NewWarning(codeNote, fmt.Sprintf("%s: the files that only this node has were left in place. If they are part of the "+
			"rejected version, run '%s', which would %s", source.Name, syncBack, files.DescribeAll(omitted))))
	}
	return nil
}

func (g *Group) reportFailure(format string, args ...any) {
	g.Env.Report(report.NewError(codeFailed, fmt.Sprintf(format, args...)))
}
