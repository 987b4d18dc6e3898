package daemon

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/loadconf"
)

// voteChangeTimeout limits a change of the expected votes, which can take several view changes.
const voteChangeTimeout = 20 * time.Second

func (d *Daemon) expectVotes(ctx context.Context, votes int) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, voteChangeTimeout)
	defer cancel()
	if err := i.cluster.ExpectVotes(ctx, votes); err != nil {
		return &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	return nil
}

// unblock cancels wait_for_all. It first marks the absent nodes as down in the CIB, because the cluster would otherwise
// fence them as soon as it is quorate.
func (d *Daemon) unblock(ctx context.Context, absent []string, as *cibacl.Caller) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, voteChangeTimeout)
	defer cancel()
	var ops []cib.Op
	for _, m := range i.cluster.State().Members {
		if m.Online || !slices.Contains(absent, m.Name) {
			continue
		}
		ops = append(ops, cib.ModifyStatus(cib.NewElement("node_state", "id", strconv.FormatUint(uint64(m.ID), 10), "uname", m.Name,
			"in_ccm", "false", "crmd", "offline", "join", "down", "expected", "down")))
	}
	if len(ops) > 0 {
		if _, err := d.Submit(ctx, txn.Request{Client: "gpcsd", As: as, Ops: ops}); err != nil {
			return err
		}
	}
	return i.cluster.Unblock(ctx)
}

// switchDevice starts or stops the quorum device client on this node only.
func (d *Daemon) switchDevice(do string) error {
	i := d.current()
	configured := i != nil && i.config.active.cfg.Device != nil
	switch {
	case do == "start" && i != nil && !configured:
		return &api.Error{Code: api.CodeInvalid, Message: cmp.Or(i.config.active.cfg.DeviceError,
			"corosync.conf has no quorum device; add one with 'pcs quorum device add'")}
	case do == "start":
		return d.setDeviceStopped(false)
	case do == "stop":
		return d.setDeviceStopped(configured)
	}
	return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("invalid command %q for the quorum device client: expected start or stop", do)}
}

func (d *Daemon) setDeviceStopped(stopped bool) error {
	if exists(loadconf.DeviceStoppedFile(d.opts.Root)) == stopped {
		return nil
	}
	if err := setMarker(loadconf.DeviceStoppedFile(d.opts.Root), stopped); err != nil {
		return err
	}
	return d.reload(false)
}
