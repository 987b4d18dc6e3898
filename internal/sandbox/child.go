package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Child runs the internal subcommands that start the network hub, a node's init and the BMCs. args are the arguments
// after the program name. For any other command line, ok is false. The program named by Options.Executable must call
// Child before anything else.
func Child(args []string) (status int, ok bool) {
	if len(args) != 4 || args[0] != argSandbox || (args[1] != argHub && args[1] != argInit && args[1] != argBMC) {
		return 0, false
	}
	if args[1] == argBMC {
		fmt.Fprintln(os.Stderr, runBMCs(args[2]))
		return 1, true
	}
	var b childConfig
	input, err := io.ReadAll(os.Stdin)
	if err == nil {
		err = json.Unmarshal(input, &b)
	}
	if err != nil {
		return 1, true // the parent has exited, so the error cannot be reported
	}
	if args[1] == argHub {
		err = runHub(b)
	} else {
		err = runInit(b)
	}
	if err != nil {
		replyToParent(err.Error())
		fmt.Fprintln(os.Stderr, err)
	}
	return 1, true
}

// replyToParent sends the startup result to the parent process and closes the pipes to it. Call it only once.
func replyToParent(text string) {
	fmt.Println(text)
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		os.Stdout.Close()
		return
	}
	defer null.Close()
	_ = unix.Dup2(int(null.Fd()), 1) // closes the pipe, so the parent reads EOF
	_ = unix.Dup2(int(null.Fd()), 0)
}

// runHub keeps the bridge's network namespace alive until the process is killed.
func runHub(b childConfig) error {
	if err := unix.Sethostname([]byte(Client)); err != nil {
		return err
	}
	// With slave propagation, the hub does not pin file systems that the host unmounts.
	if err := unix.Mount("", "/", "", unix.MS_SLAVE|unix.MS_REC, ""); err != nil {
		return err
	}
	hosts := filepath.Join(b.Dir, "hosts")
	if err := os.WriteFile(hosts, []byte(hostsFile(b.Nodes)), 0o644); err != nil {
		return err
	}
	// If the host has no /etc/hosts, there is no mount point. The client can then reach the nodes only by address.
	if err := unix.Mount(hosts, "/etc/hosts", "", unix.MS_BIND, ""); err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("cannot mount /etc/hosts: %w", err)
	}
	if err := unix.Mount("sysfs", "/sys", "sysfs", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return fmt.Errorf("cannot mount /sys: %w", err)
	}
	disableBridgeNetfilter()
	replyToParent(readyReply)
	for { // without cgo, the runtime would treat select {} as a deadlock and exit
		_ = unix.Pause()
	}
}

// runInit is the main function of a node's PID 1.
func runInit(b childConfig) error {
	if err := unix.Sethostname([]byte(b.Node)); err != nil {
		return err
	}
	if err := enterDisk(b); err != nil {
		return err
	}
	if err := provision(b); err != nil {
		return fmt.Errorf("cannot write the node's files: %w", err)
	}
	if err := mountState(b); err != nil {
		return err
	}
	if err := keepBridgeAddresses(); err != nil {
		return err
	}
	if err := setBootID(); err != nil {
		return err
	}
	if b.Journal {
		if err := startJournal(); err != nil {
			return fmt.Errorf("cannot start the node's journal: %w", err)
		}
	}
	powerButton, err := startPowerButton()
	if err != nil {
		return err
	}
	var watchdogExpired <-chan struct{}
	if b.Watchdog {
		if watchdogExpired, err = startWatchdog(); err != nil {
			return err
		}
	}
	return supervise(b.Command, watchdogExpired, powerButton, func() { replyToParent(readyReply) })
}

// disableBridgeNetfilter stops bridged frames from passing through the packet filter, which container runtimes often
// enable. The hub has no filter rules, so filtering would only add latency.
func disableBridgeNetfilter() {
	for _, family := range []string{"ip", "ip6", "arp"} {
		// The file does not exist unless the br_netfilter module is loaded.
		_ = os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-"+family+"tables", []byte("0"), 0)
	}
}
