package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/lazyregexp"
)

// BaseDir contains one directory for each sandbox.
const BaseDir = "/run/gpcs-sandbox"

// Client names a pseudo-node for accessing the sandbox from outside. It uses the host's files and the bridge's network.
// Methods such as Run and Network accept it as a node name.
const Client = "client"

// MaxNodes is the maximum number of nodes, which is limited by the address ranges.
const MaxNodes = 64

// Options describes the sandbox that Up creates.
type Options struct {
	Name  string `json:"-"`             // sandboxes with different names can run at the same time
	Nodes int    `json:"-"`             // number of nodes, which are named node1, node2, ...
	BMC   bool   `json:"bmc,omitempty"` // give each node a BMC (IPMI over LAN) on a management network

	Watchdog bool `json:"watchdog,omitempty"` // give each node a watchdog, /dev/watchdog
	Journal  bool `json:"journal,omitempty"`  // run systemd-journald in each node, if it is installed

	// StateDisk, if not 0, gives each node a separate disk of this many bytes for its cluster state. The disk survives
	// power cycles. Tests can fill it through StatePath.
	StateDisk int64 `json:"state_disk,omitempty"`

	// StateMounts puts more directories on the state disk. It maps a name on the disk to a path in the node.
	StateMounts map[string]string `json:"state_mounts,omitempty"`

	// OwnClocks sets each node's monotonic and boot clocks hours ahead of the host's, with a new random offset at each
	// boot. The wall clock is shared, because time namespaces do not cover it. OwnClocks requires unshare(1).
	OwnClocks bool `json:"own_clocks,omitempty"`

	// Root is the root directory of the distribution that the nodes run. The default is the host's own.
	Root string `json:"root,omitempty"`

	// SharedDir is a directory of the host that all nodes can read and write at SharedMount.
	SharedDir string `json:"shared_dir,omitempty"`

	// Files holds additional files for the first boot, by node and path. Only root can read them.
	Files map[string]map[string]string `json:"files,omitempty"`

	// BinDir is the host directory that provides gpcs and gpcsd to the nodes. A rebuilt binary takes effect the next
	// time that it is started.
	BinDir string `json:"bin_dir"`

	// Command is the service that a node's init keeps running. If it is nil, the node runs no service. A node is ready
	// when the command sends READY=1; see sd_notify(3).
	Command []string `json:"command"`

	// Executable is the program that runs as the hub and as init. It must call Child before anything else. The default
	// is the current program.
	Executable string `json:"executable"`
}

// Sandbox is a set of nodes. Several processes may call its methods concurrently. A lock file serializes creating,
// booting and killing nodes.
type Sandbox struct {
	name string
	dir  string
	conf config

	children map[int]*exec.Cmd // processes that this Sandbox started, by PID
	leaders  sync.Map          // the last result of leader for each node; checking it is cheaper than searching /proc
}

// config holds the options that are needed to boot a node after Up. It is stored in sandbox.json.
type config struct {
	Options
	Nodes []string `json:"nodes"`
}

var (
	// ErrNotFound is returned if no sandbox has the given name.
	ErrNotFound = errors.New("no such sandbox")
	// ErrNotRunning is returned if a node is powered off.
	ErrNotRunning = errors.New("node is not running")
)

var nameRule = lazyregexp.Of(`^[a-z0-9][a-z0-9-]{0,30}$`)

// Up creates a sandbox and boots all its nodes. On failure, it removes everything that it has created.
func Up(o Options) (*Sandbox, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	s := &Sandbox{name: o.Name, dir: filepath.Join(BaseDir, o.Name), conf: config{Options: o}, children: map[int]*exec.Cmd{}}
	for i := 1; i <= o.Nodes; i++ {
		s.conf.Nodes = append(s.conf.Nodes, fmt.Sprintf("node%d", i))
	}
	if running(s.dir) || exists(filepath.Join(s.dir, "sandbox.json")) {
		return nil, fmt.Errorf("sandbox %q already exists. Remove it with 'gpcs sandbox down', or choose another name with '--name'", o.Name)
	}
	if err := s.up(); err != nil {
		return nil, errors.Join(err, Down(o.Name))
	}
	return s, nil
}

func (o *Options) check() error {
	if os.Geteuid() != 0 {
		return errors.New("a sandbox needs root privileges to create namespaces, mounts and devices. Use sudo")
	}
	if o.Name == "" {
		o.Name = "default"
	}
	if !nameRule().MatchString(o.Name) {
		return fmt.Errorf("invalid sandbox name %q: use lowercase letters, digits and dashes", o.Name)
	}
	if o.Nodes < 1 || o.Nodes > MaxNodes {
		return fmt.Errorf("a sandbox must have 1 to %d nodes, not %d", MaxNodes, o.Nodes)
	}
	if o.Executable == "" {
		var err error
		if o.Executable, err = os.Executable(); err != nil {
			return fmt.Errorf("find the current executable: %w", err)
		}
	}
	return nil
}

func (s *Sandbox) up() error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	unlock, err := s.lock()
	if err != nil {
		return err
	}
	defer unlock()
	data, err := json.MarshalIndent(s.conf, "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(s.dir, "sandbox.json"), data, 0o600); err != nil {
		return err
	}
	if err := s.startHub(); err != nil {
		return fmt.Errorf("cannot start the sandbox's network: %w", err)
	}
	if s.conf.BMC {
		if err := s.startBMCs(); err != nil {
			return err
		}
	}
	if s.conf.StateDisk > 0 {
		if err := s.each(s.makeStateDisk); err != nil {
			return err
		}
	}
	return s.each(s.boot)
}

// Open returns an existing sandbox.
func Open(name string) (*Sandbox, error) {
	s := &Sandbox{name: name, dir: filepath.Join(BaseDir, name), children: map[int]*exec.Cmd{}}
	data, err := os.ReadFile(filepath.Join(s.dir, "sandbox.json"))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w: %q. Create one with 'gpcs sandbox up', or list existing sandboxes with 'gpcs sandbox list'", ErrNotFound, name)
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, &s.conf); err != nil {
		return nil, fmt.Errorf("%s: %w", s.dir, err)
	}
	return s, nil
}

// Down kills all processes of a sandbox and removes its disks. It also cleans up after an incomplete Up, and succeeds
// if the sandbox does not exist.
func Down(name string) error {
	if !nameRule().MatchString(name) {
		return fmt.Errorf("invalid sandbox name %q", name)
	}
	dir := filepath.Join(BaseDir, name)
	for _, p := range findProcesses(dir) {
		if err := killAndWait(p.pid); err != nil {
			return fmt.Errorf("cannot kill %s (process %d): %w", p.node, p.pid, err)
		}
	}
	if err := errors.Join(removeCgroup(name, ""), removeStateDisks(dir)); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// List returns the names of all sandboxes.
func List() ([]string, error) {
	entries, err := os.ReadDir(BaseDir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// Name returns the name of the sandbox.
func (s *Sandbox) Name() string { return s.name }

// Nodes returns the names of all nodes, including those that are powered off.
func (s *Sandbox) Nodes() []string { return s.conf.Nodes }

func (s *Sandbox) number(node string) (int, error) {
	if i := slices.Index(s.conf.Nodes, node); i >= 0 {
		return i + 1, nil
	}
	return 0, fmt.Errorf("sandbox %q has no node %q", s.name, node)
}

// lock acquires the sandbox's lock file, and returns the function that releases it.
func (s *Sandbox) lock() (func(), error) { return s.lockFile("lock") }

func (s *Sandbox) lockFile(name string) (func(), error) {
	f, err := os.OpenFile(filepath.Join(s.dir, name), os.O_CREATE|os.O_RDWR|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("%w: %q", ErrNotFound, s.name)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX); err != nil {
		f.Close()
		return nil, err
	}
	return func() { f.Close() }, nil
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}
