package library

import (
	"context"
	"slices"
	"strings"
	"sync"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
)

// Command is a named command of the APIs.
type Command struct {
	Name   string     // the name in API v2, such as "acl.create_role"
	PathV1 string     // the path in API v1; empty if API v1 does not have the command
	OnlyV1 bool       // API v2 and the native API do not have the command
	Need   auth.Level // the pcsd permission that running the command requires
	// NeedsWholeCIB is true if the command is refused to callers to whom CIB ACLs apply.
	NeedsWholeCIB bool
	// PlanContactsHosts is true if a plan resolves or contacts hosts that the caller names. Planning then requires the
	// permission in Need.
	PlanContactsHosts bool
	// Params are the parameter names, separated by spaces. An optional parameter ends in "?".
	Params string

	// Exactly one of the following is set.
	decode  func(*params) command.Request // returns the request for a worker
	direct  directFunc
	rollout planFunc

	// precheck, if set, returns a query that must succeed in a worker before rollout runs. Only a worker can read the CIB
	// as the caller.
	precheck func(*params) command.Query
}

// directFunc runs a command that uses only local files, and returns its result. A result of the type report.List
// is sent as reports instead.
type directFunc func(context.Context, paths.Root, *params) (any, error)

// Commands returns all commands. The caller must not modify the slice.
func Commands() []Command { return allCommands() }

var allCommands = sync.OnceValue(func() []Command {
	return slices.Concat(aclCommands(), agentCommands(), alertCommands(), batchCommands(), boothCommands(), clusterCommands(), clusterServiceCommands(),
		corosyncCommands(), doctorCommands(), resourceOptionCommands(), operationsCommands(),
		constraintCommands(), pairConstraintCommands(), fenceDeviceCommands(), fencingCommands(), hostCommands(), nodeCommands(), qdeviceCommands(),
		queryCommands(), resourceCreationCommands(), resourceStateCommands(), resourceEditCommands(), rebootCommands(), scsiCommands(), tagCommands())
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

// PathV1 returns the path that API v1 derives from the name of a command.
func PathV1(name string) string { return strings.NewReplacer(".", "-", "_", "-").Replace(name) + "/v1" }

// notInV1 fills in need as the default permission of commands that do not exist in API v1.
func notInV1(need auth.Level, commands []Command) []Command {
	for i := range commands {
		if commands[i].Need == "" {
			commands[i].Need = need
		}
	}
	return commands
}

// inV1 fills in the defaults of commands that exist in API v1: the permission need, and the path derived from the name.
func inV1(need auth.Level, commands []Command) []Command {
	for i := range commands {
		if commands[i].PathV1 == "" {
			commands[i].PathV1 = PathV1(commands[i].Name)
		}
	}
	return notInV1(need, commands)
}

func constant(r command.Request) func(*params) command.Request {
	return func(*params) command.Request { return r }
}
