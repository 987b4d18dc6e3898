package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// State is the power and network state of a node.
type State string

// The states of a node.
const (
	Off     State = "off"
	Running State = "running"
	IsCut   State = "cut"
	Paused  State = "paused"
)

// Boot powers a node on. Its disk is preserved, and its /run and /tmp are empty. Boot returns when the node's command
// is ready.
func (s *Sandbox) Boot(node string) error {
	unlock, err := s.lock()
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := s.leader(node); err == nil {
		return fmt.Errorf("%s is already running", node)
	}
	return s.boot(node)
}

func (s *Sandbox) boot(node string) error {
	number, err := s.number(node)
	if err != nil {
		return err
	}
	hub, err := s.leader(Client)
	if err != nil {
		return err
	}
	if err := s.prepareStateImage(node); err != nil {
		return err
	}
	wiring := func(pid int) error {
		if err := plug(hub, pid, cable{bridgeName, portName(node), nodeLink, Address(number), 0, byte(number)}); err != nil || !s.conf.BMC {
			return err
		}
		return plug(hub, pid, cable{managementBridge, "vm-" + node, managementLink, managementAddress(number), 1, byte(number)})
	}
	// The init is created in the node's cgroup, which therefore becomes the root of the new cgroup namespace.
	const flags = unix.CLONE_NEWNS | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC | unix.CLONE_NEWPID | unix.CLONE_NEWNET |
		unix.CLONE_NEWCGROUP
	if err := s.launch(argInit, node, flags, wiring); err != nil {
		return fmt.Errorf("%s failed to boot: %w", node, err)
	}
	return nil
}

func (s *Sandbox) startHub() error {
	return s.launch(argHub, Client, unix.CLONE_NEWNS|unix.CLONE_NEWUTS|unix.CLONE_NEWNET, s.wireHub)
}

func (s *Sandbox) each(f func(node string) error) error {
	errs := make([]error, len(s.conf.Nodes))
	var wg sync.WaitGroup
	for i, node := range s.conf.Nodes {
		wg.Go(func() { errs[i] = f(node) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// childConfig is sent to a child's standard input once its network is set up. If the parent is killed before that, the
// child reads EOF and exits.
type childConfig struct {
	Dir  string `json:"dir"`
	Node string `json:"node"`
	config
}

// readyReply is a child's reply after a successful start. Any other reply is an error message.
const readyReply = "ready"

// launch starts the hub or a node's init in new namespaces, calls wire to set up its network, and waits until it is
// ready.
func (s *Sandbox) launch(kind, node string, flags uintptr, wire func(pid int) error) error {
	log, err := os.OpenFile(filepath.Join(s.dir, node+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := &exec.Cmd{
		Path: s.conf.Executable, Args: []string{"gpcs", argSandbox, kind, s.dir, node}, Dir: "/",
		Env: nodeEnvironment(), Stderr: log, SysProcAttr: &unix.SysProcAttr{Cloneflags: flags, Setsid: true},
	}
	if s.conf.OwnClocks && kind == argInit {
		if err := ownClocks(cmd); err != nil {
			return err
		}
	}
	if group := makeCgroup(s.name, node); group != nil {
		defer group.Close()
		cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, int(group.Fd())
	}
	stdin, err1 := cmd.StdinPipe()
	stdout, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer stdin.Close()
	defer stdout.Close()
	s.trackChild(cmd)
	if err := wire(cmd.Process.Pid); err != nil {
		return err
	}
	data, err := json.Marshal(childConfig{s.dir, node, s.conf})
	if err != nil {
		return err
	}
	if _, err := stdin.Write(data); err != nil {
		return err
	}
	stdin.Close()
	return readReply(stdout)
}

func ownClocks(cmd *exec.Cmd) error {
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return err
	}
	ahead := func() string { return strconv.Itoa(3600 + rand.IntN(1e6)) } // a random clock offset in seconds
	cmd.Args = append([]string{"unshare", "--time", "--monotonic", ahead(), "--boottime", ahead(), "--", cmd.Path}, cmd.Args[1:]...)
	cmd.Path = unshare
	return nil
}

func readReply(stdout io.Reader) error {
	reply, err := io.ReadAll(stdout)
	if err != nil {
		return err
	}
	switch text := strings.TrimSpace(string(reply)); text {
	case readyReply:
		return nil
	case "":
		return errors.New("the process exited without reporting an error")
	default:
		return errors.New(text)
	}
}

var childrenMutex sync.Mutex

func (s *Sandbox) trackChild(cmd *exec.Cmd) {
	childrenMutex.Lock()
	defer childrenMutex.Unlock()
	s.children[cmd.Process.Pid] = cmd
}

// reapChild waits for a killed process, if it was started by this Sandbox.
func (s *Sandbox) reapChild(pid int) {
	childrenMutex.Lock()
	cmd := s.children[pid]
	delete(s.children, pid)
	childrenMutex.Unlock()
	if cmd != nil {
		_ = cmd.Wait() // the error only reports the kill
	}
}

// Kill powers a node off. It first disconnects the node's network atomically, and then kills all its processes. It
// returns the time of the disconnection. After UseStateImage, the node also loses its unflushed writes.
func (s *Sandbox) Kill(node string) (time.Time, error) {
	unlock, err := s.lock()
	if err != nil {
		return time.Time{}, err
	}
	defer unlock()
	leader, err := s.leader(node)
	if err != nil {
		return time.Time{}, err
	}
	hub, err := s.leader(Client)
	if err != nil {
		return time.Time{}, err
	}
	h, err := openNetlink(hub)
	if err != nil {
		return time.Time{}, err
	}
	defer h.Close()
	if link, err := h.LinkByName(portName(node)); err == nil {
		if err := h.LinkSetDown(link); err != nil {
			return time.Time{}, err
		}
	}
	at := time.Now()
	if err := killAndWait(leader); err != nil {
		return at, fmt.Errorf("cannot kill %s: %w", node, err)
	}
	s.reapChild(leader)
	return at, errors.Join(unplug(h, portName(node)), removeCgroup(s.name, node), s.dropUnflushedWrites(node))
}

// Cut drops all frames from and to the node while its link stays up. It returns the time at which the cut took effect.
func (s *Sandbox) Cut(node string) (time.Time, error) {
	err := s.setPortState(node, portDisabled)
	return time.Now(), err
}

// Heal undoes Cut.
func (s *Sandbox) Heal(node string) error { return s.setPortState(node, portForwarding) }

// Pause stops all processes of a node with SIGSTOP. The node's network stack keeps running.
func (s *Sandbox) Pause(node string) error {
	leader, err := s.leader(node)
	if err != nil {
		return err
	}
	signaled := map[int]bool{}
	for again := true; again; { // repeat until no new process has been forked
		again = false
		pids, err := namespacePIDs(leader)
		if err != nil {
			return err
		}
		for _, pid := range pids {
			if stopped(pid) || (signaled[pid] && uninterruptibleOrStopped(pid)) {
				continue
			}
			again, signaled[pid] = true, true
			_ = unix.Kill(pid, unix.SIGSTOP) // the process may have exited
		}
	}
	return nil
}

// Resume undoes Pause.
func (s *Sandbox) Resume(node string) error {
	leader, err := s.leader(node)
	if err != nil {
		return err
	}
	pids, err := namespacePIDs(leader)
	if err != nil {
		return err
	}
	for _, pid := range pids {
		_ = unix.Kill(pid, unix.SIGCONT) // the process may have exited
	}
	return nil
}

// State returns the current state of a node.
func (s *Sandbox) State(node string) (State, error) {
	if _, err := s.number(node); err != nil {
		return Off, err
	}
	leader, err := s.leader(node)
	if err != nil {
		return Off, nil
	}
	if stopped(leader) {
		return Paused, nil
	}
	if hub, err := s.leader(Client); err == nil && isCut(hub, node) {
		return IsCut, nil
	}
	return Running, nil
}
