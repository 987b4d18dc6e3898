package daemon

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/cluster/qnetd"
	"gpcs/internal/cluster/qnetd/certs"
)

// SetUpWitness makes this host run a qnetd server, now and after each boot. It continues if the client goes away.
func (d *Daemon) SetUpWitness(r api.WitnessRequest) error {
	switch own := d.State().ClusterName; r.Cluster {
	case "":
		return errors.New("the request names no cluster")
	case own:
		return fmt.Errorf("this host is a node of a cluster named '%s', so it cannot be its witness. Use a third host", own)
	}
	// The server would mix up the nodes of two clusters with one name, and could deny a survivor its vote.
	clients, err := qnetd.Query(d.ctx, d.opts.Machine, d.opts.Root.QnetdSocket(), "list cluster "+qnetd.Quote(r.Cluster))
	if err == nil && !r.MayBeConnected && strings.Contains(clients, "Node ID") {
		return fmt.Errorf("this host is already the witness of another cluster named '%s'. Use another host, or give one of the clusters "+
			"another name with 'pcs cluster rename'", r.Cluster)
	}
	return d.withCommandLock(func() error { return d.startQnetd(d.ctx) })
}

// startQnetd creates the server's certificates unless they exist, enables the server, and waits until it responds.
func (d *Daemon) startQnetd(ctx context.Context) error {
	const startTimeout, pollInterval = 30 * time.Second, 50 * time.Millisecond
	if err := certs.Store(d.opts.Root.QnetdStore()).Ensure(ctx, time.Now()); err != nil {
		return fmt.Errorf("create the certificates of the qnetd server: %w", err)
	}
	responds := func() error {
		_, err := qnetd.Query(ctx, d.opts.Machine, d.opts.Root.QnetdSocket(), "status")
		return err
	}
	service := systemd.NewQnetd(d.opts.Machine, d.opts.Root)
	if err := service.Do(ctx, "enable"); err != nil || responds() == nil {
		return err
	}
	if err := service.Do(ctx, "start"); err != nil {
		return err
	}
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(pollInterval) {
		switch err := responds(); {
		case err == nil:
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("the qnetd server does not respond: %w. See 'journalctl -u corosync-qnetd' on this host", err)
		}
	}
}

// TestWitness fails unless this node reaches a qnetd server.
func (d *Daemon) TestWitness(ctx context.Context, r api.WitnessTest) error {
	if r.Host == "" {
		return errors.New("the request names no host")
	}
	return rollout.ProbeQnetd(ctx, d.opts.Machine, map[string]string{"host": r.Host}, d.State().ClusterName)
}
