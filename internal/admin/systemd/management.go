package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
)

// Pcsd is the component name of the management API on the TCP port.
const Pcsd = "pcsd"

// daemonUnit is the unit that runs the daemon.
const daemonUnit = "gpcsd.service"

// SyncAPI is the command that makes the daemon start or stop the management API according to APIStarted. The daemon
// responds with api.CodeConflict if the API should start but the daemon's settings files or executable have changed.
const SyncAPI = "sync-api"

// The contents of apiStateFile.
const (
	apiStarted = "started\n"
	apiStopped = "stopped\n"
)

// apiStateFile returns the path of the file that records the last start or stop of pcsd.service since boot.
func apiStateFile(root paths.Root) string { return filepath.Join(root.RunDir(), "management-api") }

// APIStarted reports whether the management API should be served on the TCP port. That depends on whether pcsd.service
// was last started or stopped. If neither has happened since boot, the API is served unless this is a cluster node
// whose pcsd.service is disabled or masked.
func APIStarted(root paths.Root) bool {
	if state, err := os.ReadFile(apiStateFile(root)); err == nil {
		return string(state) == apiStarted
	}
	if _, err := os.Stat(root.CorosyncConf()); err != nil {
		return true
	}
	if target, _ := os.Readlink(root.Join("/etc/systemd/system/" + unitOf(Pcsd))); target == os.DevNull {
		return false
	}
	return !hasOwnUnit(root, Pcsd) || APIEnabled(root)
}

// APIEnabled reports whether the management API starts at boot. Without systemd, it starts with the daemon.
func APIEnabled(root paths.Root) bool {
	if _, err := os.Stat(root.Join("/run/systemd/system")); err != nil {
		return true
	}
	_, err := os.Lstat(root.StartedAtBoot(unitOf(Pcsd)))
	return err == nil
}

// StartAPI starts the management API of this node's daemon. If the daemon's settings files or its executable have
// changed, it restarts the daemon in place, so that a restart of pcsd.service applies them.
func StartAPI(ctx context.Context, root paths.Root) error {
	if err := writeAPIState(root, apiStarted); err != nil {
		return err
	}
	sync := api.ClusterCommand{Do: SyncAPI}
	err := sendWhenListening(ctx, root, sync)
	if failure, ok := errors.AsType[*client.Failure](err); ok && failure.Code == api.CodeConflict {
		if err = restartDaemon(ctx, root); err == nil {
			err = sendWhenListening(ctx, root, sync)
		}
	}
	if err != nil {
		return errors.Join(err, StopAPI(context.WithoutCancel(ctx), root))
	}
	return nil
}

// StopAPI stops the management API of this node's daemon. A daemon that starts later leaves it stopped.
func StopAPI(ctx context.Context, root paths.Root) error {
	if err := writeAPIState(root, apiStopped); err != nil {
		return err
	}
	c := client.New(client.Options{Root: root})
	defer c.Close()
	if err := c.Local().Do(ctx, api.ClusterCommand{Do: SyncAPI}); !client.IsDaemonAbsent(err) {
		return err
	}
	return nil
}

func writeAPIState(root paths.Root, state string) error {
	if err := atomicfile.Write(apiStateFile(root), []byte(state), 0o644); err != nil {
		return fmt.Errorf("record the state of the management API: %w", err)
	}
	return nil
}

// restartDaemon restarts gpcsd.service and waits until the new daemon is ready.
func restartDaemon(ctx context.Context, root paths.Root) error {
	if !managed(root) {
		return errors.New("the settings or the executable of gpcsd have changed. Restart gpcsd to apply them")
	}
	conn, err := connect(ctx)
	if err != nil {
		return fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	done := make(chan string, 1)
	if _, err := conn.RestartUnitContext(ctx, daemonUnit, "fail", done); err != nil {
		return fmt.Errorf("restart %s to apply its changed settings or executable: %w", daemonUnit, err)
	}
	select {
	case result := <-done:
		if result != "done" {
			return fmt.Errorf("%s did not restart (%s). See 'journalctl -u gpcsd'", daemonUnit, result)
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// StartAPIUnit queues a start of pcsd.service, so that the unit is active if the daemon started with its management API
// enabled. It does not replace a queued stop.
func (k *Keeper) StartAPIUnit(ctx context.Context) {
	if !k.present() || !hasOwnUnit(k.opts.Root, Pcsd) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	conn, err := k.connect(ctx)
	if err == nil {
		defer conn.Close()
		if APIStarted(k.opts.Root) {
			_, err = conn.StartUnitContext(ctx, unitOf(Pcsd), "fail", nil)
		}
	}
	if err != nil {
		k.opts.Log.Warn("failed to start pcsd.service", "err", err)
	}
}
