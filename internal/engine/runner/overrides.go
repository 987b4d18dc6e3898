package runner

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"gpcs/internal/base/ctxtime"
)

// overrides manages the systemd drop-in files for the units that the cluster controls. An override is written before
// its unit is started. Removing it takes a daemon-reload, which blocks systemd for several times as long as a web server
// takes to start. Removals are therefore batched, and are applied shortly after the stops.
type overrides struct {
	log     *slog.Logger
	dir     string // systemd's runtime unit directory
	connect func(context.Context) (systemdConn, error)

	reloading chan struct{} // holds a value during a daemon-reload

	// mu guards the files, obsolete and scheduled. obsolete holds the files that the next flush removes.
	// scheduled is true while a delayed flush is outstanding.
	mu        sync.Mutex
	obsolete  map[string]bool
	scheduled bool
	ctx       context.Context
	cancel    context.CancelFunc
	wg        sync.WaitGroup
}

const (
	// removalDelay is the time from the first stop until a batch of overrides is removed.
	removalDelay = 2 * time.Second
	// removalTimeout limits the daemon-reload after a batch, for which the exit of gpcsd waits.
	removalTimeout = 30 * time.Second
)

func newOverrides(dir string, connect func(context.Context) (systemdConn, error), log *slog.Logger) *overrides {
	o := &overrides{log: log, dir: dir, connect: connect, reloading: make(chan struct{}, 1), obsolete: map[string]bool{}}
	o.ctx, o.cancel = context.WithCancel(context.Background())
	return o
}

// close applies any pending removals immediately and waits for them.
func (o *overrides) close() {
	o.cancel()
	o.wg.Wait()
}

// The names of the drop-ins. Those for timers sort last, so that an administrator's drop-in does not undo them.
const (
	overrideDropIn = "50-pacemaker.conf"
	timerDropIn    = "zz-gpcs-timer.conf"
	catchUpDropIn  = "zz-gpcs-catch-up.conf"
)

func (o *overrides) file(unit string) string { return o.dropInFile(unit, overrideDropIn) }

func (o *overrides) dropInFile(unit, dropIn string) string {
	return filepath.Join(o.dir, unit+".d", dropIn)
}

func (o *overrides) hasDropIn(unit, dropIn string) bool {
	_, err := os.Stat(o.dropInFile(unit, dropIn))
	return err == nil
}

// add writes a unit's override, unless it exists. It does not run a daemon-reload.
func (o *overrides) add(unit string) error {
	return o.addDropIn(unit, overrideDropIn, overrideText(unit))
}

// addDropIn is like add, for any of the drop-ins.
func (o *overrides) addDropIn(unit, dropIn, text string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	file := o.dropInFile(unit, dropIn)
	delete(o.obsolete, file)
	if data, err := os.ReadFile(file); err == nil && string(data) == text {
		return nil
	}
	err := os.MkdirAll(filepath.Dir(file), 0o755)
	if err == nil {
		err = os.WriteFile(file, []byte(text), 0o644)
	}
	if err != nil {
		return fmt.Errorf("write systemd override for unit %s: %w", unit, err)
	}
	return nil
}

// removeLater arranges for a unit's drop-ins to be removed within removalDelay.
func (o *overrides) removeLater(unit string) {
	o.removeDropInsLater(unit, overrideDropIn, timerDropIn, catchUpDropIn)
}

// removeDropInsLater is like removeLater, for the named drop-ins.
func (o *overrides) removeDropInsLater(unit string, dropIns ...string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, dropIn := range dropIns {
		o.obsolete[o.dropInFile(unit, dropIn)] = true
	}
	if o.scheduled {
		return
	}
	o.scheduled = true
	o.wg.Go(func() {
		ctxtime.Sleep(o.ctx, removalDelay)
		ctx, cancel := context.WithTimeout(context.Background(), removalTimeout)
		defer cancel()
		if err := o.flush(ctx); err != nil {
			o.removeObsolete() // in case the flush did not get its turn
			o.log.Warn("failed to reload systemd after removing overrides", "err", err)
		}
	})
}

// flush removes the obsolete overrides, and runs a daemon-reload if there were any.
func (o *overrides) flush(ctx context.Context) error {
	return o.exclusively(ctx, func() error { // a caller that waits here may find its removal already applied
		if !o.removeObsolete() {
			return nil
		}
		m := &manager{connect: o.connect, log: o.log}
		defer m.close()
		return m.reload(ctx)
	})
}

// exclusively runs f, which may run a daemon-reload, when no other such function is running.
func (o *overrides) exclusively(ctx context.Context, f func() error) error {
	select {
	case o.reloading <- struct{}{}:
		defer func() { <-o.reloading }()
		return f()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// removeObsolete deletes the files of the obsolete overrides, and reports whether there were any.
func (o *overrides) removeObsolete() (removed bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for file := range o.obsolete {
		if os.Remove(file) == nil {
			_ = os.Remove(filepath.Dir(file)) // fails while the directory has other files
			removed = true
		}
	}
	clear(o.obsolete)
	o.scheduled = false
	return removed
}

// overrideText returns the same drop-in that Pacemaker writes. It keeps systemd from restarting a service that the
// cluster recovers. At shutdown, it makes systemd wait for the cluster to stop the unit.
func overrideText(unit string) string {
	text := "[Unit]\nDescription=Cluster Controlled " + strings.TrimSuffix(unit, ".service") +
		"\nBefore=" + strings.Join(clusterUnits, " ") + "\n"
	if strings.HasSuffix(unit, ".service") {
		text += "\n[Service]\nRestart=no\n"
	}
	return text
}

// clusterUnits are the units that systemd must stop before it stops any cluster-managed unit.
var clusterUnits = []string{"pacemaker.service", "pacemaker_remote.service"}
