package simhost

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
)

// Command is a started command.
type Command struct {
	Path  string
	Args  []string // without the program's name
	Env   map[string]string
	Input string
	// Stderr is the standard error. Like the standard output, it is delivered when the program returns.
	Stderr io.Writer

	files []*os.File // the inherited launch.Cmd.ExtraFiles
}

// Program runs a command in the process p, and returns its standard output and exit code. It must have no more effect once
// p.Context has ended.
type Program func(p *Process, c Command) (output string, code int)

// Process is a simulated process, and the machine as that process sees it. After the process has ended, its sockets are
// closed and it can neither open new ones nor start or signal other processes.
type Process struct {
	Host *Host

	w        *World
	bootedAt time.Time
	info     machine.Process
	ctx      context.Context
	cancel   context.CancelFunc
	done     chan struct{}
	status   syscall.WaitStatus
	handles  bool     // SIGTERM only ends ctx
	record   *os.File // see launch.Cmd.CreateRecord; may be nil
	open     map[closer]bool
	cgroup   string // the resource whose agent is this process or has created it, or ""
}

// closer is a socket, a mapping or a device. The caller of closeLocked holds World.mu.
type closer interface{ closeLocked() }

var _ machine.Machine = (*Process)(nil)

// Go runs main as a process that handles SIGTERM, which ends its context. If the host is off or hung, the process is dead at once.
func (h *Host) Go(main func(p *Process)) *Process {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	p := h.newProcess()
	if p.handles = true; !h.isRunning() {
		p.exit(syscall.WaitStatus(syscall.SIGKILL))
		return p
	}
	go func() {
		main(p)
		h.w.mu.Lock()
		defer h.w.mu.Unlock()
		p.exit(0)
	}()
	return p
}

func (h *Host) newProcess() *Process {
	h.w.lastPID++
	pid := h.w.lastPID
	p := &Process{Host: h, w: h.w, bootedAt: h.bootedAt, done: make(chan struct{}), open: map[closer]bool{},
		info: machine.Process{PID: pid, Group: pid, Session: pid, StartTime: strconv.Itoa(pid)}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	h.processes[pid] = p
	return p
}

// Context ends when the process gets a signal or has ended.
func (p *Process) Context() context.Context { return p.ctx }

// Done is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Killed reports whether a signal or a power loss has ended the process.
func (p *Process) Killed() bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	return p.status.Signaled()
}

// Terminate sends SIGTERM.
func (p *Process) Terminate() {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.signal(syscall.SIGTERM)
}

// Sleep waits for d. It returns false if the context of the process ends first.
func (p *Process) Sleep(d time.Duration) bool {
	select {
	case <-p.ctx.Done():
	case <-time.After(d):
	}
	return p.ctx.Err() == nil
}

func (p *Process) signal(signal syscall.Signal) {
	if p.handles && signal == syscall.SIGTERM {
		p.cancel()
	} else if signal != 0 {
		p.exit(syscall.WaitStatus(signal))
	}
}

func (p *Process) exit(status syscall.WaitStatus) {
	if p.info.Exited {
		return
	}
	p.info.Exited, p.status = true, status
	delete(p.Host.processes, p.info.PID)
	for socket := range p.open {
		socket.closeLocked()
	}
	if p.record != nil {
		fmt.Fprintln(p.record, "exit", uint32(status))
		check(p.record.Close())
	}
	p.cancel()
	close(p.done)
}

// HasKernel implements machine.Machine.
func (p *Process) HasKernel() bool { return false }

// BootTime is the uptime with which a host begins. A test must let at least this time pass between a reset and the next boot.
const BootTime = 8 * time.Second

// SinceBoot implements machine.Machine.
func (p *Process) SinceBoot() time.Duration {
	return BootTime + time.Since(p.bootedAt)
}

// Nanosleep implements machine.Machine. It ends the calling goroutine if the process ends first.
func (p *Process) Nanosleep(d time.Duration) {
	time.Sleep(d)
	select {
	case <-p.done:
		runtime.Goexit()
	default:
	}
}

// Start implements machine.Machine. Like the launcher, it keeps the command's record up to date after p has ended.
func (p *Process) Start(ctx context.Context, cmd *launch.Cmd) (_ machine.Child, err error) {
	if _, err := os.Stat(cmd.Path); err != nil {
		return nil, err
	}
	p.w.mu.Lock()
	if p.info.Exited || ctx.Err() != nil {
		p.w.mu.Unlock()
		return nil, context.Canceled
	}
	started := p.Host.newProcess()
	started.cgroup = environment(cmd.Env)["OCF_RESOURCE_INSTANCE"]
	if cmd.CreateRecord != nil {
		started.record = must(cmd.CreateRecord())
		fmt.Fprintf(started.record, "launch\npid %d %s\n", started.info.PID, started.info.StartTime)
	}
	files := started.inheritLocked(cmd.ExtraFiles)
	p.w.mu.Unlock()
	if cmd.BeforeExec != nil {
		cmd.BeforeExec(started.info.PID)
	}
	c := &child{parent: p, process: started, stdout: cmd.Stdout, stderr: cmd.Stderr}
	go c.run(Command{Path: cmd.Path, Args: cmd.Args[1:], Env: environment(cmd.Env), files: files}, inherit(cmd.Stdin))
	return c, nil
}

func environment(pairs []string) map[string]string {
	env := map[string]string{}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		env[name] = value
	}
	return env
}

// inherit returns a child's standard input. A file is duplicated, because the parent closes it.
func inherit(stdin io.Reader) io.ReadCloser {
	switch stdin := stdin.(type) {
	case nil:
		return io.NopCloser(strings.NewReader(""))
	case *os.File:
		return duplicate(stdin)
	}
	return io.NopCloser(stdin)
}

func duplicate(f *os.File) *os.File {
	return os.NewFile(uintptr(must(syscall.Dup(int(f.Fd())))), f.Name())
}

// inheritLocked returns duplicates of files, which are closed when p exits.
func (p *Process) inheritLocked(files []*os.File) (inherited []*os.File) {
	for _, f := range files {
		own := duplicate(f)
		inherited, p.open[inheritedFile{own}] = append(inherited, own), true
	}
	return inherited
}

type inheritedFile struct{ *os.File }

func (f inheritedFile) closeLocked() { _ = f.Close() } // the program may have closed it

// child implements machine.Child.
type child struct {
	parent, process *Process
	stdout, stderr  io.Writer // may be nil
}

func (c *child) run(command Command, stdin io.ReadCloser) {
	p := c.process
	command.Input = string(must(io.ReadAll(stdin)))
	check(stdin.Close())
	var errorOutput strings.Builder
	command.Stderr = &errorOutput
	output, code := p.Host.program(command)(p, command)
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if !p.info.Exited && c.stdout != nil {
		_, _ = io.WriteString(c.stdout, output) // a parent that has ended has closed the file
	}
	if !p.info.Exited && c.stderr != nil {
		_, _ = io.WriteString(c.stderr, errorOutput.String())
	}
	p.exit(syscall.WaitStatus(code << 8))
}

func (c *child) PID() int { return c.process.info.PID }

func (c *child) Wait(ctx context.Context) error {
	select {
	case <-c.process.done:
	case <-c.parent.done:
		return launch.ErrStatusLost
	case <-ctx.Done():
		_ = c.parent.Kill(c.PID(), syscall.SIGKILL) // the child may have just exited
		return ctx.Err()
	}
	if c.process.status != 0 {
		return &launch.ExitError{Status: c.process.status}
	}
	return nil
}

// Process implements machine.Machine.
func (p *Process) Process(pid int) (machine.Process, bool) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if found := p.Host.processes[pid]; found != nil {
		return found.info, true
	}
	return machine.Process{}, false
}

// AllProcesses implements machine.Machine.
func (p *Process) AllProcesses() (list []machine.Process, err error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	for _, found := range p.Host.processes {
		list = append(list, found.info)
	}
	return list, nil
}

// Kill implements machine.Machine. Each process is alone in its group.
func (p *Process) Kill(pid int, signal syscall.Signal) error {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	target := p.Host.processes[max(pid, -pid)]
	if target == nil || p.info.Exited {
		return syscall.ESRCH
	}
	target.signal(signal)
	return nil
}
