package member

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

// Arm arms the watchdog of a node that may be running resources, and then enables SBD. The order matters, because a
// node does not start if SBD is enabled and its watchdog does not work. The calls must not overlap.
func (f *Service) Arm(ctx context.Context, r api.ArmRequest) error {
	if r.SetTimeout {
		return f.setTimeout(ctx, r)
	}
	if !f.Enabled() {
		if err := f.armLive(ctx, r); err != nil {
			return err
		}
	}
	if err := watchdog.Enable(f.opts.Root, true); err != nil {
		return fmt.Errorf("the watchdog is armed, but SBD could not be enabled for the next start: %w", err)
	}
	return nil
}

// armLive starts a session on a running node. Such a session feeds the watchdog only while the node holds its lease.
func (f *Service) armLive(ctx context.Context, r api.ArmRequest) error {
	if err := f.storeSettings(ctx, r); err != nil {
		return err
	}
	if !f.opts.Cluster.HoldsLease() {
		return errors.New("this node has no quorum, so its watchdog would reset it. " +
			"Try again when all nodes are online")
	}
	const isLive = true
	if err := f.start(ctx, isLive); err != nil {
		return err
	}
	if !f.Enabled() {
		return fmt.Errorf("%s names no watchdog", watchdog.File(f.opts.Root))
	}
	return nil
}

// storeSettings stores the SBD configuration for a request, unless an administrator has already enabled one.
func (f *Service) storeSettings(ctx context.Context, r api.ArmRequest) error {
	root := f.opts.Root
	settings, loadErr := watchdog.Load(root)
	switch {
	case settings.Enabled && len(settings.Disks) > 0:
		return errors.New("SBD is configured with shared disks, which a node opens only when it starts. " +
			"Stop and start the cluster on this node")
	case settings.Enabled:
		return loadErr
	}
	options, err := sbdOptions(r)
	if err != nil {
		return err
	}
	device, err := watchdog.Provide(ctx, root, r.Device, r.Module)
	if err != nil {
		return err
	}
	sbd := conf.SBD{Watchdog: device, Options: options}
	return watchdog.Save(root, sbd.File(f.opts.NodeName))
}

// sbdOptions returns the variables of the SBD configuration for a request.
func sbdOptions(r api.ArmRequest) (map[string]string, error) {
	if r.TimeoutS < api.MinWatchdogTimeoutS || r.TimeoutS > api.MaxWatchdogTimeoutS {
		return nil, fmt.Errorf("the watchdog timeout must be between %d and %d seconds",
			api.MinWatchdogTimeoutS, api.MaxWatchdogTimeoutS)
	}
	options := map[string]string{"SBD_WATCHDOG_TIMEOUT": strconv.Itoa(r.TimeoutS)}
	if r.StartDelayS > 0 {
		options["SBD_DELAY_START"] = strconv.Itoa(int(r.StartDelayS))
	}
	return options, nil
}

// setTimeout changes the timeout of the armed watchdog, and then stores it for the next start. It refuses a timeout for
// which the other nodes do not wait, because they would recover this node's resources before its reset.
func (f *Service) setTimeout(ctx context.Context, r api.ArmRequest) error {
	options, err := sbdOptions(r)
	if err != nil {
		return err
	}
	timeout := time.Duration(r.TimeoutS) * time.Second
	switch {
	case !fence.WaitCovers(f.opts.Cluster.Document(), time.Now().Unix(), timeout):
		return fmt.Errorf("the other nodes would not wait for a watchdog timeout of %v. "+
			"Run 'pcs property set stonith-watchdog-timeout=%ds' first",
			timeout, fence.MinWatchdogWait(timeout)/time.Second)
	case !f.Enabled():
		return errors.New("no watchdog is armed on this node. Run 'pcs cluster protect' first")
	}
	if err := f.session.Load().SetTimeout(ctx, timeout); err != nil {
		return err
	}
	if err := watchdog.Update(f.opts.Root, options); err != nil {
		return fmt.Errorf("store the watchdog timeout: %w", err)
	}
	return nil
}
