package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"time"

	"gpcs/internal/api/client"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/loadconf"
	"gpcs/internal/conf"
)

// activeConfig is the configuration that cluster services are running with: corosync.conf and the cluster key.
type activeConfig struct {
	cfg cluster.Config
	key []byte
}

// loadedConfig is the configuration of an instance. A reload replaces it.
type loadedConfig struct {
	active activeConfig
	file   *conf.Corosync // the corosync.conf from which active was loaded
}

// kindReload tells a peer to reload corosync.conf and the cluster key.
const kindReload = "reload"

const (
	reloadTimeout = 10 * time.Second
	// reloadFlushTimeout limits how long a node delays its own reload until the requests to the other members are sent.
	reloadFlushTimeout = 100 * time.Millisecond
)

// reload applies a changed corosync.conf and authkey without interrupting resources or membership. If a change cannot
// be applied at run time, it restarts cluster services, which also leaves resources running. An invalid file is
// rejected before anything changes.
//
// If broadcast is true, the other members are told to reload their own files, as in Corosync, so that all nodes change
// at the same time. The caller must hold d.commands.
func (d *Daemon) reload(broadcast bool) error {
	i, err := d.running()
	switch {
	case err != nil && broadcast: // an administrator asked for the reload
		return err
	case err != nil:
		return nil
	}
	file, err := readConf(d.opts.Root)
	if err == nil {
		err = file.CheckTimingChange(i.config.file)
	}
	if err != nil {
		return fmt.Errorf("reload failed; keeping the current configuration: %w", err)
	}
	cfg, self, _, err := loadconf.Config(file, d.opts.Root, d.opts.Machine, i.node.host, d.log)
	if err == nil {
		sameHost := func(a, b string) bool { return client.SameHost(d.opts.Machine, a, b) }
		err = loadconf.CheckReload(i.config.active.cfg, cfg, onlineIDs(i.cluster.State()), sameHost)
	}
	if state := i.cluster.State(); err == nil && broadcast { // otherwise another node has already changed
		err = loadconf.CheckRenumbering(i.config.active.cfg, cfg, onlineIDs(state), state.Quorum)
	}
	if err != nil {
		return fmt.Errorf("reload failed; keeping the current configuration: %w", err)
	}
	key, err := loadconf.Key(d.opts.Root)
	if err != nil {
		return fmt.Errorf("reload failed; keeping the current key: %w", err)
	}
	if broadcast {
		broadcastReload(i.life.ctx, i.log, i.cluster, i.node.id)
	}
	next := activeConfig{cfg, key}
	if reflect.DeepEqual(i.config.active, next) {
		i.config.file = file
		i.ipcServer.Configure(file)
		return nil
	}
	ctx, cancel := context.WithTimeout(d.ctx, reloadTimeout)
	defer cancel()
	if self != i.node.id {
		err = cluster.ErrRestart
	} else {
		err = i.cluster.Configure(ctx, cfg, key)
	}
	switch {
	case err == nil:
		i.config = loadedConfig{active: next, file: file}
		i.ipcServer.Configure(file)
		i.fencing.watchdog.Configure(i.life.ctx, cfg)
		if cfg.Device == nil {
			return setMarker(loadconf.DeviceStoppedFile(d.opts.Root), false) // a device that is added later must not start out stopped
		}
		return nil
	case errors.Is(err, cluster.ErrRestart):
		d.log.Info("restarting cluster services to apply the changed configuration", "err", err)
		d.shutDownInstance()
		return d.resumeServices()
	}
	return fmt.Errorf("apply changed configuration: %w", err)
}

func onlineIDs(s cluster.State) (ids []uint32) {
	for _, m := range s.Members {
		if m.Online {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// reloadInBackground reloads the configuration on behalf of another node. The reload may stop the instance that calls
// this method, so it runs in a goroutine of the daemon.
func (d *Daemon) reloadInBackground() {
	d.work.Go(func() {
		if err := d.withCommandLock(func() error { return d.reload(false) }); err != nil && d.ctx.Err() == nil {
			d.log.Error("failed to reload the configuration", "err", err)
		}
		d.units.Changed()
	})
}

// broadcastReload tells all online members except self to reload.
func broadcastReload(ctx context.Context, log *slog.Logger, c *cluster.Cluster, self uint32) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, m := range c.State().Members {
		if !m.Online || m.ID == self {
			continue
		}
		if err := c.Send(ctx, m.ID, kindReload, nil); err != nil {
			log.Warn("failed to send reload request", "node", m.Name, "err", err)
		}
	}
	// If a node gets another ID, the reload closes the streams with that node.
	c.Flush(reloadFlushTimeout)
}
