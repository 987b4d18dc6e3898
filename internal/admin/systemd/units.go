package systemd

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/paths"
)

// The components of cluster services. Each has a unit with the same name.
const (
	Corosync  = "corosync"
	Pacemaker = "pacemaker"
	Qdevice   = api.Qdevice // the quorum device client
)

func unitOf(component string) string { return component + ".service" }

// State records which components are running.
type State struct{ Corosync, Pacemaker, Qdevice bool }

// Options holds the dependencies of a Keeper.
type Options struct {
	Root paths.Root
	Log  *slog.Logger
	// Want returns the components that are running. It may block until a start or stop in progress has finished.
	Want func() State
}

// manager is the subset of systemd's D-Bus interface that this package uses.
type manager interface {
	StartUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	RestartUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	StopUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	GetUnitPropertiesContext(ctx context.Context, unit string) (map[string]any, error)
	EnableUnitFilesContext(ctx context.Context, files []string, runtime, force bool) (bool, []dbus.EnableUnitFileChange, error)
	DisableUnitFilesContext(ctx context.Context, files []string, runtime bool) ([]dbus.DisableUnitFileChange, error)
	ReloadContext(ctx context.Context) error
	Close()
}

// Keeper keeps the units synchronized with the running components. Create it with New, and then call Run.
type Keeper struct {
	opts    Options
	connect func(context.Context) (manager, error)
	present func() bool

	changed      chan struct{}
	syncRequests chan chan struct{}
	exited       chan struct{} // closed when Run has returned

	mu  sync.Mutex // guards the following
	job job        // the job that the Keeper has queued and is waiting for; zero if none
}

// job is a start or stop of a component's unit.
type job struct{ do, component string }

// New returns a Keeper.
func New(o Options) *Keeper {
	k := &Keeper{opts: o, changed: make(chan struct{}, 1), syncRequests: make(chan chan struct{}),
		exited: make(chan struct{}), connect: connect}
	k.present = k.installed
	return k
}

func connect(ctx context.Context) (manager, error) { return dbus.NewWithContext(ctx) }

// managed reports whether root is the real root directory and the host runs systemd.
func managed(root paths.Root) bool {
	if root.Join("/") != "/" {
		return false
	}
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

// installed reports whether systemd manages this machine and has the gpcs units.
func (k *Keeper) installed() bool { return managed(k.opts.Root) && hasOwnUnit(k.opts.Root, Pacemaker) }

// hasOwnUnit reports whether systemd is running under root and the component's unit file was installed by gpcs.
func hasOwnUnit(root paths.Root, component string) bool {
	if _, err := os.Stat(root.Join("/run/systemd/system")); err != nil {
		return false
	}
	for _, dir := range root.UnitDirs() {
		if text, err := os.ReadFile(filepath.Join(dir, unitOf(component))); err == nil {
			return bytes.Contains(text, []byte(" unit start "+component))
		}
	}
	return false
}

// enableTimeout limits the systemd requests that enable or disable the units.
const enableTimeout = 30 * time.Second

// Enable enables or disables starting the units at boot. It returns false if the units are not installed.
func (k *Keeper) Enable(ctx context.Context, on bool) (bool, error) {
	if !k.present() {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, enableTimeout)
	defer cancel()
	conn, err := k.connect(ctx)
	if err != nil {
		return true, fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	files := []string{unitOf(Corosync), unitOf(Pacemaker)}
	if !on { // if this unit stayed enabled, it would start corosync.service
		files = append(files, unitOf(Qdevice))
	}
	return true, startAtBoot(ctx, conn, on, files...)
}

// startAtBoot enables or disables unit files, and reloads systemd.
func startAtBoot(ctx context.Context, conn manager, on bool, files ...string) (err error) {
	if on {
		_, _, err = conn.EnableUnitFilesContext(ctx, files, false, true)
	} else {
		_, err = conn.DisableUnitFilesContext(ctx, files, false)
	}
	if err != nil {
		return fmt.Errorf("enable or disable systemd units: %w", err)
	}
	return conn.ReloadContext(ctx)
}

// Enabled reports whether systemd starts cluster services at boot.
func (k *Keeper) Enabled() bool {
	if !k.present() {
		return false
	}
	_, err := os.Lstat(k.opts.Root.StartedAtBoot(unitOf(Pacemaker)))
	return err == nil
}

// IsOwnJob reports whether a unit's command results from a job that the Keeper itself queued. The component is already
// in the requested state in that case.
func (k *Keeper) IsOwnJob(do, component string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.job == job{do, component}
}

func (k *Keeper) setJob(j job) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.job = j
}

const (
	// stopTimeout limits a stop command. It is longer than the maximum time that cluster services may take to stop.
	stopTimeout = 21 * time.Minute
	// daemonRestartTimeout is how long to wait for a daemon that is restarting.
	daemonRestartTimeout = 10 * time.Second
)

// Control implements the start and stop commands of the units. It tells this node's daemon to start or stop a
// component. A stop succeeds if no daemon is running.
func Control(ctx context.Context, root paths.Root, do, component string) error {
	components := []string{Pcsd, Corosync, Pacemaker, Qdevice}
	switch {
	case do != "start" && do != "stop" || !slices.Contains(components, component):
		return fmt.Errorf("invalid unit command '%s %s': expected start or stop, and one of %s", do, component, strings.Join(components, ", "))
	case component == Pcsd && do == "start":
		return StartAPI(ctx, root)
	case component == Pcsd:
		return StopAPI(ctx, root)
	}
	err := sendWhenListening(ctx, root, api.ClusterCommand{Do: do, Component: component, Unit: true})
	if err != nil && strings.Contains(err.Error(), api.StopDisarmsWatchdog) && isShuttingDown(ctx) {
		// The resources end with the host. An armed watchdog would reset it during its shutdown.
		err = sendWhenListening(ctx, root, api.ClusterCommand{Do: do, Component: component, Unit: true, Force: true})
	}
	if do == "stop" && client.IsDaemonAbsent(err) {
		return nil
	}
	return err
}

// isShuttingDown reports whether systemd is powering off or rebooting this host.
func isShuttingDown(ctx context.Context) bool {
	conn, err := dbus.NewWithContext(ctx)
	if err != nil {
		return false
	}
	defer conn.Close()
	state, err := conn.SystemStateContext(ctx)
	return err == nil && state.Value.Value() == "stopping"
}

// sendWhenListening sends a command to this node's daemon. It waits for a daemon that is restarting.
func sendWhenListening(ctx context.Context, root paths.Root, command api.ClusterCommand) error {
	c := client.New(client.Options{Root: root, Timeout: stopTimeout})
	defer c.Close()
	deadline := time.Now().Add(daemonRestartTimeout)
	for {
		if err := c.Local().Do(ctx, command); !client.IsDaemonAbsent(err) || time.Now().After(deadline) {
			return err
		}
		if !ctxtime.Sleep(ctx, 200*time.Millisecond) {
			return ctx.Err()
		}
	}
}
