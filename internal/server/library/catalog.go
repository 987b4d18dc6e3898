package library

import (
	"slices"
	"strings"
	"sync"

	"gpcs/internal/admin/command"
	_ "gpcs/internal/admin/command/all" // registers the commands
)

// Command is a named command of the APIs.
type Command struct {
	command.Endpoint
	// Params lists the parameter names, separated by spaces. An optional parameter ends in "?".
	Params string
}

func newCommand(e command.Endpoint) Command {
	var names []string
	for _, p := range e.Parameters {
		if p.Optional {
			p.Name += "?"
		}
		names = append(names, p.Name)
	}
	return Command{e, strings.Join(names, " ")}
}

// Commands returns all commands, sorted by name. The caller must not modify the slice.
func Commands() []Command { return allCommands() }

var allCommands = sync.OnceValue(func() (all []Command) {
	for _, e := range command.Endpoints() {
		all = append(all, newCommand(e))
	}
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
