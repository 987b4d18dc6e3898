package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/cluster"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/constraint"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/stonith"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools"
)

// Main runs a pcs command line and returns the exit status. argv does not include the program name. The status is 0 on
// success and 1 on an error. Some commands use other statuses, such as 2, as pcs does.
func Main(ctx context.Context, env console.Env, argv []string) int {
	if len(argv) > 0 && argv[0] == "sandbox" {
		return sandboxMain(ctx, env, argv[1:])
	}
	if len(argv) == 1 && argv[0] == api.RunPCSArgument {
		return serveRunPCS(ctx, env)
	}
	if len(argv) == 1 && argv[0] == command.WorkerFlag {
		return serveJob(ctx, env)
	}
	out := &console.CheckedOutput{W: env.Stdout}
	env.Stdout = out
	return out.ExitStatus(runCommandLine(ctx, env.WithCommandLine("pcs", argv), argv), env.Stderr)
}

// RunTool runs the named Pacemaker or Corosync tool. ok is false if there is no such tool.
func RunTool(ctx context.Context, env console.Env, name string, argv []string) (status int, ok bool) {
	return tools.Run(ctx, Main, env, name, argv)
}

func runCommandLine(ctx context.Context, env console.Env, argv []string) int {
	root := commandTree()
	if completionRequested() {
		return complete(ctx, env, root)
	}
	cmdline, err := parseCommandLine(root, argv)
	if err != nil {
		fmt.Fprintf(env.Stderr, "Error: %v\n", err)
		if repeated := console.RepeatedOption(""); !errors.As(err, &repeated) {
			subcommand.PrintUsage(env.Stderr, root)
		}
		return 1
	}
	c := &console.Call{Env: env, CommandLine: cmdline, Cmd: root}
	resolveLegacyCloneNames(ctx, c)
	printNotes(c)
	if c.Progress = console.NewProgress(env.Stderr); c.Progress != nil {
		defer c.Progress.Close()
		c.Stdout, c.Stderr = c.Progress.Wrap(env.Stdout), c.Progress.Wrap(env.Stderr)
	}
	defer c.CloseConnections()
	if cmdline.Has("--version") {
		return finish(c, printPCSVersion(c))
	}
	if cmdline.Has("--fullhelp") {
		return finish(c, fullHelp(c))
	}
	if cmdline.Has("-h") {
		return finish(c, subcommand.Help(c, cmdline.Args))
	}
	cmd, args := subcommand.Resolve(root, c.Args)
	isProse := subcommand.DescriptorOf(cmd).Prose
	if isProse && !requestsJSON(c) {
		c.Stdout, c.Stderr = console.FitTerminal(c.Stdout), console.FitTerminal(c.Stderr)
	}
	if c.BesidePacemaker() {
		if err := checkPacemakerHost(c, cmd, args); err != nil {
			return finish(c, err)
		}
		if isProse {
			c.Stdout = ownName{c.Stdout}
		}
	}
	if status, done := delegate(ctx, c, cmd, args); done {
		return status
	}
	status := executeResolved(context.WithValue(ctx, history.MainKey{}, history.Main(Main)), c, cmd, args)
	if status == 0 {
		c.WarnUnusedReason()
	}
	return status
}

// requestsJSON reports whether the call, or the command that it wraps, has the option --output-format=json.
func requestsJSON(c *console.Call) bool {
	format, _ := c.Value("--output-format")
	// Only an argument that followed "--" can still be an option.
	if format == "" && slices.ContainsFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, "--") }) {
		if inner, err := innerCommand(c); err == nil {
			format, _ = inner.Value("--output-format")
		}
	}
	return format == "json"
}

// parseCommandLine parses argv and rewrites the syntax of older pcs versions.
func parseCommandLine(root *subcommand.Command, argv []string) (*console.CommandLine, error) {
	options := subcommand.AllOptions(root)
	argv, old := rewriteOldOptions(options, argv)
	cmdline, err := parseOptions(root, options, argv)
	if err != nil {
		return nil, err
	}
	modernize(options, cmdline, old)
	return cmdline, nil
}

func printNotes(c *console.Call) {
	for _, note := range c.Notes {
		fmt.Fprintf(c.Stderr, "Deprecation Warning: %s\n", note)
	}
}

// execute runs the command that c.Args name and returns its exit status.
func execute(ctx context.Context, root *subcommand.Command, c *console.Call) int {
	cmd, args := subcommand.Resolve(root, c.Args)
	return executeResolved(ctx, c, cmd, args)
}

// executeResolved is like execute, for a caller that has already found the command and its arguments.
func executeResolved(ctx context.Context, c *console.Call, cmd *subcommand.Command, args []string) int {
	err := subcommand.Run(ctx, c, cmd, args)
	c.WarnAboutFaults(ctx, err)
	return finish(c, err)
}

// finish prints a command's error, followed by the usage if it is a usage error, and returns the exit status.
func finish(c *console.Call, err error) int {
	var exit console.ExitError
	var usage console.UsageError
	var unknown console.UnknownCommand
	switch {
	case err == nil:
		return 0
	case errors.As(err, &usage):
		usage.Print(c.Stderr)
		subcommand.PrintUsage(c.Stderr, c.Cmd)
	case errors.As(err, &exit):
		return exit.Code
	case errors.Is(err, console.ErrUsage):
		subcommand.PrintUsage(c.Stderr, c.Cmd)
	case errors.As(err, &unknown):
		printUnknownCommand(c, unknown)
	case errors.Is(err, rollout.ErrFailed):
		fmt.Fprintf(c.Stderr, "Error: %v\n", console.ErrUnable)
	default:
		fmt.Fprintf(c.Stderr, "Error: %v\n", err)
	}
	return 1
}

// printUnknownCommand prints the usage, as pcs does, followed by the error. If there are subcommands with a similar
// spelling, it suggests them instead of listing all subcommands.
func printUnknownCommand(c *console.Call, unknown console.UnknownCommand) {
	near := c.Cmd.SuggestionsFor(string(unknown))
	if len(near) == 0 {
		subcommand.PrintUsage(c.Stderr, c.Cmd)
		fmt.Fprintf(c.Stderr, "\nError: %v\n", unknown)
		return
	}
	subcommand.PrintUsageLine(c.Stderr, c.Cmd)
	fmt.Fprintf(c.Stderr, "\nError: %v, did you mean %s?\n", unknown, report.Quote(near))
}

var tree struct {
	once sync.Once
	root *subcommand.Command
}

// commandTree returns the root command. All calls share one tree, because building it takes longer than most commands.
// The caller must not modify it.
func commandTree() *subcommand.Command {
	tree.once.Do(func() {
		tree.root = newRoot()
		subcommand.Walk(tree.root, func(*subcommand.Command) {}) // cobra sorts the subcommands on first use
	})
	return tree.root
}

func newRoot() *subcommand.Command {
	root := subcommand.Group(command.Descriptor{
		Summary: "Configure and control a high-availability cluster.",
		Details: "Use 'pcs <command> --help' for the options and examples of a command.",
		Syntax:  command.Options(opt.File, opt.CorosyncConf, opt.RequestTimeout),
	}, topLevelCommands()...)
	subcommand.AddDeclared(root)
	subcommand.SetLayout(root, subcommand.Layout{Sections: helpSections, Guides: helpGuides})
	return root
}

// topLevelCommands returns the direct subcommands of pcs.
func topLevelCommands() []*subcommand.Command {
	return append([]*subcommand.Command{
		constraint.New(),
		cluster.New(),
		cluster.NewHost(),
		newCIB(),
		newNode(),
		cluster.NewPcsd(),
		newProperty(),
		resource.New(),
		cluster.NewQuorum(),
		status.New(status.SharedHandlers{Quorum: cluster.QuorumStatus, Booth: cluster.BoothStatus, Qdevice: cluster.QdeviceStatus}),
		resource.NewTag(),
		newAlert(),
		newACL(),
		newConfig(),
		stonith.New(),
		newPlan(),
		newWhy(),
		newIncident(),
		newExplain(),
		cluster.NewBooth(),
		cluster.NewQdevice(),
		cluster.NewClient(),
		cluster.NewDR(),
		newMigrate(),
		newPostgreSQL(),
		newVersion(),
	}, history.Commands()...)
}
