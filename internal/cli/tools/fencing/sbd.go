package fencing

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/conf"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
)

const sbdHelp = `Shared storage fencing tool.
Syntax:
	sbd <options> <command> <cmdarguments>
Options:
-d <devname>	Block device to use (up to 3 times; default: SBD_DEVICE of the environment)
-n <node>	Name of this node (default: its host name)
-w <dev>	Watchdog device (test-watchdog only)
-1 <N>		Watchdog timeout in seconds (create only)
-2 <N>		Slot allocation timeout in seconds (create only)
-3 <N>		Loop timeout in seconds (create only)
-4 <N>		Msgwait timeout in seconds (create only)
-h		Show this help
Commands:
create		Initialize the devices - OVERWRITES THEM
list		List the slots in use, and their messages
dump		Show the header of the devices
allocate <node>
		Allocate a slot for a node
message <node> (test|reset|off|crashdump|clear|exit)
		Write a message to a node's slot, and wait until it has taken effect
ping <node>	Write a test message and wait until the node has read it
query-watchdog	List the watchdogs of this node
test-watchdog	Test a watchdog - RESETS THIS MACHINE
gpcsd replaces 'sbd watch'. To enable it, run: pcs stonith sbd enable
`

// sbdCall is one invocation of sbd(8).
type sbdCall struct {
	*tool.Invocation
	disks          []string
	node           string // name of this node, recorded as the sender of messages
	args           []string
	timeouts       sbd.Timeouts
	watchdogDevice string
}

// sbdError is an error message that matches sbd's text exactly.
type sbdError string

func (e sbdError) Error() string { return string(e) }

const errTooFewArgs sbdError = "Not enough arguments."

// sbdTool implements sbd(8), which initializes, reads and writes SBD disks. Its output and exit statuses match sbd's,
// because fence_sbd, pcs and scripts parse them.
func sbdTool(ctx context.Context, t *tool.Invocation) int {
	s := &sbdCall{Invocation: t, timeouts: sbd.DefaultTimeouts}
	// The daemon's options are accepted too, because scripts pass them with every command.
	options, rest, err := conf.ParseSBDArgs(t.Argv)
	if err == nil {
		for _, o := range options {
			t.Options = append(t.Options, tool.GivenOption{Name: o.Name, Value: o.Value})
		}
		t.Operands = rest
		if t.HasOption("h") {
			fmt.Fprint(t.Stdout, sbdHelp)
			return tool.ExitOK
		}
		err = s.parseOptionValues()
	}
	if err == nil && len(t.Operands) == 0 {
		err = errTooFewArgs
	}
	if err != nil {
		fmt.Fprintf(t.Stderr, "%v\n%s", err, sbdHelp)
		return tool.ExitError
	}
	commands := map[string]func(context.Context) bool{"create": s.create, "list": s.list, "dump": s.dump, "allocate": s.allocate, "message": s.message,
		"ping": s.ping, "query-watchdog": s.queryWatchdog, "test-watchdog": s.testWatchdog, "watch": s.watch}
	command, ok := commands[t.Operands[0]]
	if !ok {
		fmt.Fprint(t.Stderr, sbdHelp)
		return tool.ExitError
	}
	s.args = t.Operands[1:]
	if !command(ctx) {
		fmt.Fprintln(t.Stderr, "sbd failed; see the errors above.")
		return tool.ExitError
	}
	return tool.ExitOK
}

// parseOptionValues sets the node name, the disks, the watchdog and the timeouts from the options.
func (s *sbdCall) parseOptionValues() error {
	s.node = volume.Hostname()
	limits := map[string]*time.Duration{"1": &s.timeouts.Watchdog, "2": &s.timeouts.Allocate, "3": &s.timeouts.Loop, "4": &s.timeouts.MsgWait}
	for _, o := range s.Options {
		switch o.Name {
		case "d":
			if !slices.Contains(s.disks, o.Value) {
				s.disks = append(s.disks, o.Value)
			}
		case "n":
			s.node = o.Value
		case "w":
			s.watchdogDevice = o.Value
		case "1", "2", "3", "4":
			n, err := strconv.ParseUint(o.Value, 10, 31)
			if err != nil {
				return fmt.Errorf("invalid -%s value '%s': expected a number of seconds", o.Name, o.Value)
			}
			*limits[o.Name] = time.Duration(n) * time.Second
		}
	}
	if !s.HasOption("4") { // by default, msgwait is at least twice the watchdog timeout
		s.timeouts.MsgWait = max(s.timeouts.MsgWait, 2*s.timeouts.Watchdog)
	}
	if len(s.disks) == 0 {
		s.disks = conf.SBDDisks(os.Getenv("SBD_DEVICE"))
	}
	if len(s.disks) > 3 {
		return fmt.Errorf("at most 3 devices can be used, not %d", len(s.disks))
	}
	return nil
}
