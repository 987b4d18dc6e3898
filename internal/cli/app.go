package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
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
	status, _ := runCommandLine(ctx, env, argv)
	return status
}

// RunTool runs the named Pacemaker or Corosync tool. ok is false if there is no such tool.
func RunTool(ctx context.Context, env console.Env, name string, argv []string) (status int, ok bool) {
	return tools.Run(ctx, Main, env, name, argv)
}

// runCommandLine implements Main. It also returns the arguments and options as they were before the command ran, or nil
// if it has not parsed argv.
func runCommandLine(ctx context.Context, env console.Env, argv []string) (status int, given *console.CommandLine) {
	switch {
	case len(argv) > 0 && argv[0] == "sandbox":
		return sandboxMain(ctx, env, argv[1:]), nil
	case len(argv) == 1 && argv[0] == api.RunPCSArgument:
		return serveRunPCS(ctx, env), nil
	case len(argv) == 1 && argv[0] == command.WorkerFlag:
		return serveJob(ctx, env), nil
	}
	root, out := commandTree(), &console.CheckedOutput{W: env.Stdout}
	env.Stdout = out
	env = env.WithCommandLine("pcs", argv)
	if completionRequested() {
		return out.ExitStatus(complete(ctx, env, root), env.Stderr), nil
	}
	parsed, err := parseCommandLine(root, argv)
	if err != nil {
		fmt.Fprintf(env.Stderr, "Error: %v\n", err)
		if repeated := console.RepeatedOption(""); !errors.As(err, &repeated) {
			subcommand.PrintUsage(env.Stderr, root)
		}
		return 1, nil
	}
	given = &console.CommandLine{Args: slices.Clone(parsed.Args), Values: maps.Clone(parsed.Values)}
	return out.ExitStatus(runCommand(ctx, env, parsed), env.Stderr), given
}

// runCommand prints the help that the options request, or else runs the command, in this process or in gpcsd.
func runCommand(ctx context.Context, env console.Env, parsed *parsedCommand) int {
	c := &console.Call{Env: env, CommandLine: parsed.CommandLine, Cmd: parsed.cmd.Root()}
	resolveLegacyCloneNames(ctx, c, parsed)
	printNotes(c)
	if c.Progress = console.NewProgress(env.Stderr); c.Progress != nil {
		defer c.Progress.Close()
		c.Stdout, c.Stderr = c.Progress.Wrap(env.Stdout), c.Progress.Wrap(env.Stderr)
	}
	defer c.CloseConnections()
	if c.Has("--version") {
		return finish(c, printPCSVersion(c))
	}
	if c.Has("--fullhelp") {
		return finish(c, fullHelp(c))
	}
	if c.Has("-h") {
		return finish(c, subcommand.Help(c, c.Args))
	}
	if d := parsed.descriptor(); d.Prose && !d.WrapsCommand {
		format, _ := c.Value("--output-format")
		adaptProseOutput(c, format)
	}
	if c.BesidePacemaker() {
		if err := checkPacemakerHost(c, parsed); err != nil {
			return finish(c, err)
		}
	}
	if status, done := delegate(ctx, c, parsed); done {
		return status
	}
	status := execute(context.WithValue(ctx, history.MainKey{}, history.Main(Main)), c, parsed)
	if status == 0 {
		c.WarnUnusedReason()
	}
	return status
}

// adaptProseOutput fits the output of c to the terminal, unless format is "json". On a Pacemaker host, it also corrects
// the program name in suggested commands. A command that wraps another one calls it itself, because the wrapped command
// line may select the format.
func adaptProseOutput(c *console.Call, format string) {
	if format != "json" {
		c.Stdout, c.Stderr = console.FitTerminal(c.Stdout), console.FitTerminal(c.Stderr)
	}
	if c.BesidePacemaker() {
		c.Stdout = ownName{c.Stdout}
	}
}

func printNotes(c *console.Call) {
	for _, note := range c.Notes {
		fmt.Fprintf(c.Stderr, "Deprecation Warning: %s\n", note)
	}
}

// execute runs a command in this process and returns its exit status. c must have the command line of parsed.
func execute(ctx context.Context, c *console.Call, parsed *parsedCommand) int {
	err := subcommand.Run(ctx, c, parsed.cmd, parsed.args)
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
		newApplication(),
		newPostgreSQL(),
		newVersion(),
	}, history.Commands()...)
}
