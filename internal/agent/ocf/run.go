package ocf

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

// action implements one agent action and returns the OCF exit status.
type action func(context.Context, *Call) int

// agent holds the metadata and the action handlers of an agent.
type agent struct {
	describe func(*Call) meta
	actions  map[string]action
}

func agents() map[string]agent {
	return map[string]agent{
		"ClusterMon":   clusterMon(),
		"Dummy":        dummy(),
		"HealthCPU":    healthCPU(),
		"HealthIOWait": healthIOWait(),
		"HealthSMART":  healthSMART(),
		"Stateful":     stateful(),
		"SysInfo":      sysInfo(),
		"attribute":    attribute(),
		"controld":     controld(),
		"ifspeed":      ifspeed(),
		"ping":         ping(),
		"remote":       remote(),
	}
}

// TypeFromPath returns the agent type that program, the argv[0] of this process, selects. ok is true if program ends in
// resource.d/pacemaker/TYPE and TYPE is a built-in agent.
func TypeFromPath(program string) (typ string, ok bool) {
	dir, typ := path.Split(program)
	if !strings.HasSuffix(dir, "/resource.d/"+paths.OCFProvider+"/") {
		return "", false
	}
	return typ, slices.Contains(paths.OCFAgents(), typ)
}

// Metadata returns the metadata XML of the agent typ, or "" if there is no such agent.
func Metadata(root paths.Root, typ string) string {
	a, ok := agents()[typ]
	if !ok {
		return ""
	}
	var b strings.Builder
	a.describe(&Call{Type: typ, Root: root, Vars: map[string]string{}}).print(&b, typ)
	return b.String()
}

// RecentParameters returns the parameters that Pacemaker has added to an agent since release 2.1.5.
func RecentParameters(typ string) []string {
	switch typ {
	case "HealthCPU", "HealthIOWait":
		return []string{"dampening"}
	case "controld":
		return []string{"allow_fencing_disabled"}
	}
	return nil
}

// Run runs the action and returns the OCF exit status.
func (c *Call) Run(ctx context.Context) int {
	a, ok := agents()[c.Type]
	if !ok {
		return errInstalled
	}
	switch c.Action {
	case "meta-data":
		a.describe(c).print(c.Stdout, c.Type)
		return success
	case "usage", "help":
		c.usage(a)
		return success
	}
	do, ok := a.actions[c.Action]
	if !ok {
		c.usage(a)
		return errUnimplemented
	}
	return do(ctx, c)
}

func (c *Call) usage(a agent) {
	names := []string{"meta-data"}
	for name := range a.actions {
		names = append(names, name)
	}
	slices.Sort(names)
	fmt.Fprintf(c.Stdout, "usage: %s {%s}\n\nParameters are read from the environment, as specified by OCF 1.1.\n", c.Type, strings.Join(names, "|"))
}

// noop implements an action that has nothing to do.
func noop(context.Context, *Call) int { return success }

// Main fills in c from the process environment and args, runs it and returns the exit status. tool runs the Pacemaker
// tools.
func Main(ctx context.Context, c Call, args []string, tool Program) int {
	c.Vars = map[string]string{}
	for _, kv := range os.Environ() {
		name, value, _ := strings.Cut(kv, "=")
		c.Vars[name] = value
	}
	if c.Action = c.Vars["__OCF_ACTION"]; len(args) > 0 {
		c.Action = args[0]
	}
	c.Host, _ = os.Hostname() // Host stays empty on error
	c.Tool, c.Exec, c.Now, c.Sleep = tool, execute, time.Now, ctxtime.Sleep
	return c.Run(ctx)
}

// execute is a Program that runs an installed command and returns its combined output.
func execute(ctx context.Context, name string, args ...string) (string, int) {
	out, err := launch.Command(name, args...).CombinedOutput(ctx)
	if code, exited := launch.ExitCode(err); exited || ctx.Err() != nil {
		return string(out), code
	}
	return err.Error(), noProgram
}
