package selffence

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/watchdog"
	"gpcs/test/testutil/wait"
)

// All nodes of these tests are directories, so watchdog.Machine never touches the kernel.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == Command {
		if Main(paths.FromEnv(), os.Args[2:]) != nil {
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, name, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(name), 0o755))
	must(t, os.WriteFile(name, []byte(content), 0o600))
}

// newNode returns a node with SBD enabled. Its watchdog is a plain file.
func newNode(t *testing.T, settings string) paths.Root {
	root := paths.Root(t.TempDir())
	write(t, root.Join("/dev/watchdog"), "")
	write(t, watchdog.File(root), settings)
	must(t, os.MkdirAll(root.RunDir(), 0o755))
	must(t, watchdog.Enable(root, true))
	return root
}

var testTimeouts = sbd.Timeouts{Watchdog: 30 * time.Second, Loop: time.Second, MsgWait: time.Minute}

func newDisk(t *testing.T, root paths.Root, path string, timeouts sbd.Timeouts) *volume.Volume {
	write(t, root.Join(path), "")
	v, err := volume.Open(root.Join(path))
	must(t, err)
	t.Cleanup(func() { _ = v.Close() })
	must(t, os.Truncate(root.Join(path), sbd.Sectors*512))
	must(t, v.Write(0, sbd.NewHeader(512, timeouts, volume.NewUUID()).Sector()))
	must(t, v.Write(sbd.SlotSector(0), sbd.SlotOf("node1", 512)))
	return v
}

func options(root paths.Root) Options {
	return Options{Root: root, Node: "node1", Log: slog.New(slog.DiscardHandler), Warn: func(string) {}, Waiting: func(string) {}}
}

func start(t *testing.T, root paths.Root) *Session {
	t.Helper()
	s, err := Start(t.Context(), options(root))
	must(t, err)
	t.Cleanup(func() { s.state.ended.Store(true) })
	return s
}

func deviceContent(t *testing.T, root paths.Root) string {
	data, err := os.ReadFile(root.Join("/dev/watchdog"))
	must(t, err)
	return string(data)
}

func TestSession_DisarmsOnlyIfNothingRuns(t *testing.T) {
	for _, test := range []struct{ lease, idle, ordered, want bool }{
		{want: true},
		{lease: true},
		{lease: true, idle: true, want: true},
		{lease: true, idle: true, ordered: true},
	} {
		root := newNode(t, "SBD_WATCHDOG_TIMEOUT=60\n")
		s := start(t, root)
		if test.lease {
			s.lease.SetExpiry(machine.Local.SinceBoot() + time.Second)
		}
		if test.ordered {
			s.Order()
		}
		must(t, s.Close(test.idle))
		if got := strings.HasSuffix(deviceContent(t, root), "V"); got != test.want {
			t.Errorf("%+v: disarmed = %t", test, got)
		}
	}
}

// If only the feeding thread had real-time priority, it could spin while it waits for the runtime's monitor thread.
func TestWatchdogProcess_MonitorThreadSharesRealTimePriority(t *testing.T) {
	root := newNode(t, "SBD_WATCHDOG_TIMEOUT=60\n")
	start(t, root)
	var priorities []uint32
	for _, id := range watchdogThreads(t, root) {
		if attr, err := unix.SchedGetAttr(id, 0); err == nil {
			priorities = append(priorities, attr.Priority)
		}
	}
	if !slices.Contains(priorities, 99) {
		t.Skip("NOT RUN: real-time priority is not permitted")
	}
	if priorities[1] != 99 {
		t.Errorf("real-time priorities of the threads = %v, want 99 for the second one", priorities)
	}
}

// watchdogThreads returns the thread IDs of a node's watchdog process, oldest thread first. It ignores the processes of
// earlier tests, which may be exiting.
func watchdogThreads(t *testing.T, root paths.Root) (ids []int) {
	t.Helper()
	processes, _ := filepath.Glob("/proc/[0-9]*")
	i := slices.IndexFunc(processes, func(process string) bool {
		name, _ := os.ReadFile(filepath.Join(process, "comm"))
		if string(name) != "gpcsd-watchdog\n" {
			return false
		}
		env, _ := os.ReadFile(filepath.Join(process, "environ"))
		return slices.Contains(strings.Split(string(env), "\x00"), paths.Env+"="+string(root))
	})
	if i < 0 {
		t.Fatal("the node has no watchdog process")
	}
	dir, err := os.Open(filepath.Join(processes[i], "task"))
	must(t, err)
	defer dir.Close()
	names, err := dir.Readdirnames(0)
	must(t, err)
	for _, name := range names {
		id, _ := strconv.Atoi(name)
		ids = append(ids, id)
	}
	return ids
}

func TestStart_AttachesWithoutFeeding(t *testing.T) {
	root := newNode(t, "SBD_WATCHDOG_TIMEOUT=60\n")
	first := start(t, root)
	first.Order()
	wait.Until(t, "feeding to stop", first.state.starving.Load)
	must(t, first.Close(false))
	lastFeed := first.state.lastFeed.load()
	write(t, root.Join("/dev/watchdog"), "")
	must(t, watchdog.Enable(root, false)) // takes effect only after a clean stop
	second := start(t, root)
	if !second.Inherited() || !second.state.ordered.Load() || second.state.lastFeed.load() != lastFeed || deviceContent(t, root) != "" {
		t.Errorf("the second daemon did not continue the session: device received %q", deviceContent(t, root))
	}
}

func TestStart_RefusesUnusableDisks(t *testing.T) {
	for settings, want := range map[string]string{
		"SBD_DEVICE=/dev/a\nSBD_STARTMODE=clean\n":                  "node1 clear",
		"SBD_DEVICE=/dev/blank\nSBD_OPTS='-s 1'\n":                  "0 of 1 disks",
		"SBD_DEVICE='/dev/a;/dev/link;/dev/blank'\nSBD_OPTS='-s 1'": "too few",
	} {
		root := newNode(t, settings)
		_, err := newDisk(t, root, "/dev/a", testTimeouts).Post("node1", sbd.Mail{Message: sbd.Reset})
		must(t, err)
		must(t, os.Symlink("a", root.Join("/dev/link")))
		write(t, root.Join("/dev/blank"), "")
		if _, err := Start(t.Context(), options(root)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Start() with %q = %v, want %q", settings, err, want)
		}
		if got := deviceContent(t, root); got != "" {
			t.Errorf("Start() with %q wrote %q to the watchdog", settings, got)
		}
	}
}

func TestSession_ReportsAndRecoversDisk(t *testing.T) {
	root := newNode(t, "SBD_DEVICE='/dev/a;/dev/b;/dev/c'\n")
	newDisk(t, root, "/dev/a", testTimeouts)
	newDisk(t, root, "/dev/b", testTimeouts)
	s := start(t, root)
	longer := testTimeouts
	longer.MsgWait *= 2
	newDisk(t, root, "/dev/c", longer)
	wait.Until(t, "the timeouts to be reported", func() bool {
		w := s.Warnings()
		return len(w) == 1 && strings.Contains(w[0], "device=/dev/c watchdog-timeout=30")
	})
	newDisk(t, root, "/dev/c", testTimeouts)
	wait.Until(t, "the disk to be used", func() bool { return len(s.Warnings()) == 0 })
}

type fakeMachine struct {
	flushes int
	ended   bool
	how     watchdog.ResetAction
}

func (m *fakeMachine) StartFlush() { m.flushes++ }

func (m *fakeMachine) Reset(how watchdog.ResetAction, _ *watchdog.Timer) error {
	m.ended, m.how = true, how
	return nil
}

func newTestFeeder(t *testing.T, root paths.Root, s *state) (*feeder, *fakeMachine) {
	lease, err := leasefile.Open(machine.Local, root)
	must(t, err)
	m := &fakeMachine{}
	f := newFeeder(s, lease, m)
	f.openDevice(machine.Local, root)
	t.Cleanup(func() { _, _ = f.device.Abandon(), lease.Close() })
	return f, m
}

func TestFeeder_RestartDoesNotPostponeReset(t *testing.T) {
	root := newNode(t, "")
	s, err := createState(machine.Local, root, config{Device: watchdog.Default, Timeout: 5 * time.Second})
	must(t, err)
	s.mayRun.Store(true)
	s.lastFeed.store(time.Minute)
	for _, unfed := range []time.Duration{2 * time.Second, 4 * time.Second, 6 * time.Second} {
		f, m := newTestFeeder(t, root, s)
		f.step(time.Minute + unfed)
		if want := unfed > 5*time.Second; m.ended != want {
			t.Errorf("reset by a process that starts %v after the last feed = %t, want %t", unfed, m.ended, want)
		}
	}
}

func TestFeeder_DoesNotAllocate(t *testing.T) {
	root := newNode(t, "")
	s, err := createState(machine.Local, root, config{Device: watchdog.Default, Disks: []string{"a", "b", "c"}})
	must(t, err)
	s.publishTimeouts(sbd.DefaultTimeouts)
	f, m := newTestFeeder(t, root, s)
	allocations := testing.AllocsPerRun(1, func() {
		s.lastFeed.store(time.Minute)
		f.lease.SetExpiry(time.Minute + 3*time.Second)
		s.tolerance.store(3 * time.Second)
		for now := time.Minute; now < 2*time.Minute; now += fence.SelfFenceTick {
			f.step(now)
		}
	})
	if allocations != 0 || !m.ended {
		t.Errorf("%v allocations, reset = %t; want 0 and true", allocations, m.ended)
	}
	s.disks[1].message.Store(uint32(sbd.Off))
	if f.step(time.Minute); !m.how.Off {
		t.Errorf("ending after message off = %+v", m.how)
	}
}
