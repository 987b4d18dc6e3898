package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/test/testutil/wait"
)

// TestMain also lets the test binary act as the hub, as init, as the nodes' service, and as a process that is killed
// while it creates a sandbox.
func TestMain(m *testing.M) {
	if status, ok := Child(os.Args[1:]); ok {
		os.Exit(status)
	}
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case "service":
			os.Exit(serve())
		case "create":
			_, err := Up(options(os.Args[2], 3))
			fmt.Println(err)
			os.Exit(0)
		}
	}
	os.Exit(m.Run())
}

// serve is a fake gpcsd. It sends READY=1, and responds to each connection with its process ID.
func serve() int {
	l, err := net.Listen("tcp", ":2224")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	if c, err := net.Dial("unixgram", os.Getenv("NOTIFY_SOCKET")); err == nil {
		fmt.Fprint(c, "STATUS=up\nREADY=1\n")
		c.Close()
	}
	for {
		c, err := l.Accept()
		if err != nil {
			return 1
		}
		fmt.Fprint(c, os.Getpid())
		c.Close()
	}
}

func needRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: a sandbox needs root (namespaces, mounts)")
	}
}

func options(name string, nodes int) Options {
	self, err := os.Executable()
	if err != nil {
		panic(err)
	}
	return Options{
		Name: name, Nodes: nodes, BinDir: filepath.Dir(self),
		Command: []string{filepath.Join(binDir, filepath.Base(self)), "service"},
	}
}

// up creates a sandbox that is removed when the test ends.
func up(t *testing.T, nodes int) *Sandbox {
	t.Helper()
	return upWith(t, options("", nodes))
}

func upWith(t *testing.T, o Options) *Sandbox {
	t.Helper()
	needRoot(t)
	name := fmt.Sprintf("test-%d-%d", os.Getpid(), time.Now().UnixNano()%1e6)
	o.Name = name
	s, err := Up(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := Down(name); err != nil {
			t.Error(err)
		}
	})
	return s
}

func shell(t *testing.T, s *Sandbox, node, script string) string {
	t.Helper()
	cmd := s.Command(node, "sh", "-c", script)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := s.Run(node, cmd); err != nil {
		t.Fatalf("%s: %s: %v\n%s", node, script, err, out.String())
	}
	return strings.TrimSpace(out.String())
}

// queryService connects from the client to a node's service and returns its response.
func queryService(s *Sandbox, address string, timeout time.Duration) (string, error) {
	n, err := s.Network(Client)
	if err != nil {
		return "", err
	}
	defer n.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := n.Dial(ctx, "tcp", address+":2224")
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return "", err
	}
	response := make([]byte, 16)
	k, err := conn.Read(response)
	return string(response[:k]), err
}

func TestUp_IsolatesNodes(t *testing.T) {
	s := up(t, 2)
	for i, node := range s.Nodes() {
		if got := shell(t, s, node, "cat /proc/sys/kernel/hostname /etc/hostname"); got != node+"\n"+node {
			t.Errorf("host name of %s = %q, want the node name", node, got)
		}
		if _, err := queryService(s, Address(i+1), 5*time.Second); err != nil {
			t.Errorf("the service of %s does not answer the client: %v", node, err)
		}
	}
	mark := "/etc/mark-of-" + s.Name()
	shell(t, s, "node1", "touch "+mark)
	if exists(mark) {
		t.Errorf("a file of node1 is visible on the host: %s", mark)
	}
	if got := shell(t, s, "node2", "ls "+mark+" 2>&1 || true"); !strings.Contains(got, "No such file") {
		t.Errorf("a file of node1 is visible on node2: %s", got)
	}
	if got := shell(t, s, "node1", "grep -c ^hacluster: /etc/passwd; grep -c ^haclient: /etc/group; ls /run /tmp"); strings.Contains(got, "0") {
		t.Errorf("the cluster user or group is missing: %s", got)
	}
	if got := shell(t, s, "node1", "readlink /usr/sbin/pcs /usr/sbin/crm_mon"); got != "/usr/lib/gpcs/gpcs\n/usr/lib/gpcs/gpcs" {
		t.Errorf("pcs and crm_mon link to %q, want gpcs", got)
	}
}

// Any thread of a node's init may start the service, so all of them must be in the node's cgroup namespace.
func TestUp_HidesHostCgroups(t *testing.T) {
	s := up(t, 1)
	if cgroupRoot() == "" {
		t.Skip("NOT RUN: the host has no cgroup v2")
	}
	if got := shell(t, s, "node1", "readlink /proc/[0-9]*/task/*/ns/cgroup | sort -u"); strings.Count(got, "cgroup") != 1 {
		t.Errorf("cgroup namespaces of the node's threads:\n%s\nwant one", got)
	}
	if got := shell(t, s, "node1", "grep ^0: /proc/1/cgroup"); got != "0::/" {
		t.Errorf("cgroup of the node's init = %q, want the root", got)
	}
}

func TestExitCode_MatchesShell(t *testing.T) {
	s := up(t, 1)
	for script, want := range map[string]int{"exit 0": 0, "exit 7": 7, "kill -9 $$": 137, "no-such-program": 127} {
		if got, ok := ExitCode(s.Run("node1", s.Command("node1", "sh", "-c", script))); !ok || got != want {
			t.Errorf("%s: status %d, want %d", script, got, want)
		}
	}
	if got, ok := ExitCode(s.Run("node1", s.Command("node1", "no-such-program"))); !ok || got != 127 {
		t.Errorf("exit status of a missing program = %d, want 127", got)
	}
}

func TestSupervise_RestartsKilledService(t *testing.T) {
	s := up(t, 1)
	first, err := queryService(s, Address(1), 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	shell(t, s, "node1", "kill -9 "+first)
	wait.NoError(t, func() error {
		again, err := queryService(s, Address(1), time.Second)
		if err == nil && again == first {
			err = errors.New("the killed process answers")
		}
		return err
	})
}

func TestKill_KeepsDiskAndClearsRun(t *testing.T) {
	s := up(t, 2)
	shell(t, s, "node1", "echo kept >/var/lib/gpcs/x; echo lost >/run/x")
	if _, err := s.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	if state, err := s.State("node1"); err != nil || state != Off {
		t.Errorf("State() of a killed node = %q, %v, want off", state, err)
	}
	if err := s.Run("node1", s.Command("node1", "true")); !errors.Is(err, ErrNotRunning) {
		t.Errorf("Run() on a killed node = %v, want ErrNotRunning", err)
	}
	if err := s.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	if got := shell(t, s, "node1", "cat /var/lib/gpcs/x; ls /run/x 2>/dev/null || echo gone"); got != "kept\ngone" {
		t.Errorf("files after a power cycle = %q, want the disk kept and /run cleared", got)
	}
	if _, err := queryService(s, Address(1), 5*time.Second); err != nil {
		t.Errorf("the node is unreachable after a power cycle: %v", err)
	}
}

func TestUp_WritesFilesOnlyAtFirstBoot(t *testing.T) {
	o := options("", 2)
	o.Files = map[string]map[string]string{"node1": {"/var/lib/pcsd/key": "first"}}
	s := upWith(t, o)
	if got := shell(t, s, "node1", "cd /var/lib/pcsd; stat -c %a key; cat key; echo changed >key"); got != "600\nfirst" {
		t.Errorf("mode and content on node1 = %q, want 600 and first", got)
	}
	if got := shell(t, s, "node2", "ls /var/lib/pcsd"); got != "" {
		t.Errorf("files on node2 = %q, want none", got)
	}
	if _, err := s.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	if err := s.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	if got := shell(t, s, "node1", "cat /var/lib/pcsd/key"); got != "changed" {
		t.Errorf("content after a power cycle = %q, want changed", got)
	}
}

// With OwnClocks, the monotonic and boot clocks get a new offset at each boot.
func TestBoot_SetsOwnClocks(t *testing.T) {
	if _, err := exec.LookPath("unshare"); err != nil {
		t.Skip("NOT RUN: ", err)
	}
	o := options("", 1)
	o.OwnClocks = true
	s := upWith(t, o)
	const offsets = "cat /proc/1/timens_offsets"
	before := shell(t, s, "node1", offsets)
	var monotonic, boot int
	if _, err := fmt.Sscanf(before, "monotonic %d 0\nboottime %d 0", &monotonic, &boot); err != nil || monotonic < 3600 || boot < 3600 {
		t.Errorf("clock offsets = %q, %v, want at least 3600 s", before, err)
	}
	if _, err := s.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	if err := s.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	if after := shell(t, s, "node1", offsets); after == before {
		t.Errorf("the clock offsets did not change after a reboot: %q", after)
	}
}

func TestCut_DropsTrafficAndKeepsLinkUp(t *testing.T) {
	s := up(t, 2)
	if _, err := s.Cut("node1"); err != nil {
		t.Fatal(err)
	}
	if _, err := queryService(s, Address(1), 300*time.Millisecond); err == nil {
		t.Error("a cut node answers")
	}
	if got := shell(t, s, "node1", "cat /sys/class/net/eth0/carrier"); got != "1" {
		t.Errorf("carrier of a cut node = %s, want 1", got)
	}
	if state, err := s.State("node1"); err != nil || state != IsCut {
		t.Errorf("State() of a cut node = %q, %v, want cut", state, err)
	}
	if _, err := queryService(s, Address(2), 5*time.Second); err != nil {
		t.Errorf("the other node does not answer: %v", err)
	}
	if err := s.Heal("node1"); err != nil {
		t.Fatal(err)
	}
	wait.NoError(t, func() error { _, err := queryService(s, Address(1), time.Second); return err })
}

func TestPause_StopsService(t *testing.T) {
	s := up(t, 1)
	if err := s.Pause("node1"); err != nil {
		t.Fatal(err)
	}
	if _, err := queryService(s, Address(1), 300*time.Millisecond); err == nil {
		t.Error("a paused node answers")
	}
	if state, err := s.State("node1"); err != nil || state != Paused {
		t.Errorf("State() of a paused node = %q, %v, want paused", state, err)
	}
	if err := s.Resume("node1"); err != nil {
		t.Fatal(err)
	}
	if _, err := queryService(s, Address(1), 5*time.Second); err != nil {
		t.Errorf("a resumed node does not answer: %v", err)
	}
}

func TestUp_FailsIfServiceCannotStart(t *testing.T) {
	needRoot(t)
	o := options(fmt.Sprintf("test-%d-bad", os.Getpid()), 1)
	o.Command = []string{"/no/such/gpcsd"}
	_, err := Up(o)
	if err == nil || !strings.Contains(err.Error(), "node1 failed to boot") {
		t.Errorf("Up() = %v, want a boot failure of node1", err)
	}
	assertNothingLeft(t, o.Name)
}

func TestDown_CleansUpAfterKilledCreator(t *testing.T) {
	needRoot(t)
	for _, after := range []time.Duration{0, 5, 15, 30, 50, 1000} {
		name := fmt.Sprintf("test-%d-k%d", os.Getpid(), after)
		creator := exec.Command("/proc/self/exe", "create", name)
		if err := creator.Start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(after * time.Millisecond) // cleanup must work wherever the creator is interrupted
		if err := creator.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = creator.Wait() // the error only reports the kill
		if err := Down(name); err != nil {
			t.Errorf("down after %d ms: %v", after, err)
		}
		assertNothingLeft(t, name)
	}
}

func TestUp_SandboxesAreIndependent(t *testing.T) {
	one, two := up(t, 1), up(t, 1)
	shell(t, one, "node1", "touch /etc/one")
	if got := shell(t, two, "node1", "ls /etc/one 2>/dev/null || echo none"); got != "none" {
		t.Errorf("the second sandbox sees the first one's files: %s", got)
	}
	if err := Down(one.Name()); err != nil {
		t.Fatal(err)
	}
	if _, err := queryService(two, Address(1), 5*time.Second); err != nil {
		t.Errorf("the second sandbox went down with the first: %v", err)
	}
	if _, err := Up(options(two.Name(), 1)); err == nil {
		t.Error("a second sandbox of the same name came up")
	}
}

func TestWatch_SeesNewAddress(t *testing.T) {
	s := up(t, 1)
	n, err := s.Network("node1")
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	w, err := n.Watch()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	ip := net.ParseIP("192.168.1.100")
	if has, err := w.Has(ip); has || err != nil {
		t.Errorf("Has() before adding the address = %v, %v, want false", has, err)
	}
	shell(t, s, "node1", "ip addr add 192.168.1.100/24 dev eth0")
	if has, err := w.Has(ip); !has || err != nil {
		t.Errorf("Has() after adding the address = %v, %v, want true", has, err)
	}
}

func assertNothingLeft(t *testing.T, name string) {
	t.Helper()
	dir := filepath.Join(BaseDir, name)
	if exists(dir) || len(findProcesses(dir)) > 0 {
		t.Errorf("the directory or a process of sandbox %s still exists", name)
	}
	if root := cgroupRoot(); root != "" && exists(filepath.Join(root, "gpcs-sandbox", name)) {
		t.Errorf("the cgroup of sandbox %s still exists", name)
	}
	if err := unix.Access(dir, 0); !errors.Is(err, unix.ENOENT) {
		t.Error(err)
	}
}
