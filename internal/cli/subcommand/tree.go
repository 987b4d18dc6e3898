package subcommand

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/base/getopt"
)

// Command is a node of the command tree. Create one with New or Group.
type Command = cobra.Command

// node holds the declaration and the handler of a Command.
type node struct {
	descriptor command.Descriptor
	run        Handler // nil for a group that only dispatches
	isGroup    bool    // the first argument must be a subcommand
	layout     Layout  // only in the root
}

type nodeKey struct{}

func nodeOf(cmd *Command) *node { return cmd.Context().Value(nodeKey{}).(*node) }

// DescriptorOf returns the declaration of a command. The caller must not modify it.
func DescriptorOf(cmd *Command) *command.Descriptor { return &nodeOf(cmd).descriptor }

// Options returns the options that a command accepts in addition to opt.Global.
func Options(cmd *Command) opt.List { return DescriptorOf(cmd).Syntax.Options() }

// HasHandler reports whether a command does something itself, as opposed to only having subcommands.
func HasHandler(cmd *Command) bool { return nodeOf(cmd).run != nil }

// Dispatches reports whether cmd is a group that, given these arguments, only prints help or reports an unknown
// subcommand.
func Dispatches(cmd *Command, args []string) bool {
	n := nodeOf(cmd)
	return n.isGroup && (len(args) > 0 || n.run == nil)
}

// New creates a command that has no request type. Arguments that do not name a subcommand go to run.
func New(d command.Descriptor, run Handler, subcommands ...*Command) *Command {
	// cobra is used only for the command tree, lookup and suggestions. Run executes the
	// command, so the command's context is free to hold the node.
	cmd := &Command{Args: cobra.ArbitraryArgs, SuggestionsMinimumDistance: 2}
	cmd.Run = func(*Command, []string) {} // cobra suggests only commands that have a Run function
	cmd.SetContext(context.WithValue(context.Background(), nodeKey{}, &node{}))
	define(cmd, d, run)
	Add(cmd, subcommands...)
	return cmd
}

// define sets the declaration and the handler of a command.
func define(cmd *Command, d command.Descriptor, run Handler) {
	if d.ReplacedBy != "" {
		d.Hidden, d.Summary = true, "Deprecated. Use 'pcs "+d.ReplacedBy+"'."
	}
	n := nodeOf(cmd)
	n.descriptor, n.run = d, run
	_, name := splitName(cmp.Or(d.Name, "pcs"))
	cmd.Use, cmd.Hidden = strings.TrimSpace(name+" "+d.Usage), d.Hidden
	if strings.HasPrefix(name, "[") {
		cmd.Aliases = []string{strings.Trim(name, "[]")} // "[show]" is typed as "show" or omitted
	}
}

// splitName splits the name of a command into the name of its group and its last word.
func splitName(name string) (group, word string) {
	split := strings.LastIndexByte(name, ' ')
	return name[:max(split, 0)], name[split+1:]
}

// Group creates a command whose first argument must be a subcommand. Without
// arguments, it runs its Default subcommand, or else prints its usage.
func Group(d command.Descriptor, subcommands ...*Command) *Command {
	return GroupWithHandler(d, nil, subcommands...)
}

// GroupWithHandler is like Group, but calls run if there are no arguments.
func GroupWithHandler(d command.Descriptor, run Handler, subcommands ...*Command) *Command {
	cmd := New(d, run)
	nodeOf(cmd).isGroup = true
	Add(cmd, subcommands...)
	return cmd
}

// Add adds subcommands to a command, each under its name and its synonym.
func Add(cmd *Command, subcommands ...*Command) {
	for _, sub := range subcommands {
		cmd.AddCommand(sub)
		d, run := *DescriptorOf(sub), nodeOf(sub).run
		if group := nodeOf(cmd); group.isGroup && d.Default {
			g := &group.descriptor
			group.run, g.Syntax, g.ReadOnly = run, d.Syntax, d.ReadOnly
			g.Permission, g.Plan, g.Delegate = d.Permission, d.Plan, d.Delegate
		}
		if d.Synonym != "" {
			d.Name, d.Synonym = strings.TrimSuffix(d.Name, sub.Name())+d.Synonym, sub.Name()
			cmd.AddCommand(New(d, run))
		}
	}
}

// Walk calls visit for cmd and for all commands below it, in alphabetical order.
func Walk(cmd *Command, visit func(*Command)) {
	visit(cmd)
	for _, sub := range cmd.Commands() {
		Walk(sub, visit)
	}
}

// AllOptions returns each option that the parser recognizes, once. The options
// are parsed before the command is known, because they may precede its name.
func AllOptions(root *Command) opt.List {
	var all opt.List
	seen := map[getopt.Option]bool{}
	add := func(options opt.List) {
		for _, o := range options {
			if !seen[o.Option] {
				seen[o.Option], all = true, append(all, o)
			}
		}
	}
	add(opt.Global)
	add(opt.Legacy)
	Walk(root, func(cmd *Command) { add(Options(cmd)) })
	return all
}

// findMu serializes the calls of Command.Find, which writes to the commands that it visits.
var findMu sync.Mutex

// Resolve returns the command that args name, and the remaining arguments. It is safe for concurrent use.
func Resolve(root *Command, args []string) (*Command, []string) {
	findMu.Lock()
	defer findMu.Unlock()
	cmd, rest, err := root.Find(args)
	if err != nil { // not expected: every command accepts arbitrary arguments
		return root, args
	}
	return cmd, rest
}
