package library

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
)

// Command is a named command of the APIs.
type Command struct {
	// API holds the command's names and permission. Its Params only describe the parameters.
	command.API
	// Params lists the parameter names, separated by spaces. An optional parameter ends in "?".
	Params string

	parameters []api.CommandParameter
	// Exactly one of the following is set.
	decode func(*decoder) command.Request // returns the request for a worker
	local  func() localCall
}

// localCall is one call of a command that runs in gpcsd instead of a worker. Its functions read the variables to which
// params are bound.
type localCall struct {
	params []param.Param
	// direct runs a command that uses only local files, and returns its result. A result of the type report.List is
	// sent as reports instead.
	direct func(context.Context, paths.Root) (any, error)
	// rollout, which is set instead of direct, creates the plan of a command that involves several nodes.
	rollout   func(context.Context, *rollout.Env) (*rollout.Plan, error)
	overrides *command.NodeOverrides // for rollout
	// precheck, if set, returns a query that must succeed in a worker before rollout runs. Only a worker can read the
	// CIB as the caller.
	precheck func() command.Query
}

// decoder holds the parameters of a call, and the results of decoding them other than the request.
type decoder struct {
	*param.Values
	// find is set to Find, which the command table cannot reference without an initialization cycle.
	find  func(name string) (Command, bool)
	steps []Command // the commands of a batch
	local localCall // set if the command runs in gpcsd
}

func newCommand(declared command.API) Command {
	c := Command{API: declared, parameters: param.Describe(declared.Params)}
	var names []string
	for _, p := range c.parameters {
		if p.Optional {
			p.Name += "?"
		}
		names = append(names, p.Name)
	}
	c.Params = strings.Join(names, " ")
	return c
}

// localCommand returns a command that runs in gpcsd. It is in API v1, by default at the path derived from its name.
func localCommand(declared command.API, newCall func() localCall) Command {
	declared.PathV1, declared.Params = cmp.Or(declared.PathV1, command.PathV1(declared.Name)), newCall().params
	c := newCommand(declared)
	c.local = newCall
	return c
}

// Commands returns all commands, sorted by name. The caller must not modify the slice.
func Commands() []Command { return allCommands() }

var allCommands = sync.OnceValue(func() []Command {
	all := slices.Concat(agentCommands(), clusterCommands(), qdeviceCommands(), scsiCommands(), []Command{batchCommand()})
	for _, declared := range command.Commands() {
		for i, endpoint := range declared.API {
			c := newCommand(endpoint)
			c.decode = func(d *decoder) command.Request { return declared.Decode(i, d.Values) }
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b Command) int { return strings.Compare(a.Name, b.Name) })
	return all
})

// Find returns the command that has the given name in API v2.
func Find(name string) (Command, bool) {
	return find(func(c Command) bool { return c.Name == name && !c.OnlyV1 })
}

// FindV1 returns the command that has the given path in API v1.
func FindV1(path string) (Command, bool) {
	return find(func(c Command) bool { return c.PathV1 != "" && c.PathV1 == path })
}

func find(matches func(Command) bool) (Command, bool) {
	if i := slices.IndexFunc(Commands(), matches); i >= 0 {
		return Commands()[i], true
	}
	return Command{}, false
}
