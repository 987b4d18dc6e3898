package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/migration"
	"gpcs/internal/admin/replay"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newMigrate() *subcommand.Command {
	versionOption := opt.PacemakerVersion.WithHelp("Check against this version of Pacemaker, and do not require downloaded packages.")
	guideOptions := opt.List{opt.TextOrJSON, opt.RequestTimeout,
		opt.Force.WithHelp("Continue although the check lists items that are not carried over. It never ends maintenance mode against the plan."),
		opt.Wait.WithHelp(fmt.Sprintf("Wait at most this long for nodes, probes and other operations. The default is %d seconds.", int(defaultGuideWait.Seconds()))),
	}
	const guideStatus = "The exit status is 0 if the migration can continue or is complete, 2 if it must not continue yet, and 1 on an error."
	return subcommand.Group(command.Descriptor{
		Name:     "migrate",
		Summary:  "Migrate a Corosync and Pacemaker cluster to gpcs, or back.",
		NotInPcs: true,
	}, subcommand.New(command.Descriptor{
		Name:    "migrate check",
		Usage:   "[--inputs <count>] [--back [--pacemaker-version <version>]] [--output-format text|json] [--corosync_conf <path>]",
		Summary: "Report which parts of this node's cluster gpcs can take over.",
		Details: "The command changes nothing, so the cluster may be running. If Pacemaker is installed, it also replays " +
			"the node's saved scheduler inputs at the lowest priority, and compares the decisions of gpcs with those of crm_simulate. " +
			"With -f or --corosync_conf, it checks only those files, which may come from another machine. The exit status is 0 if " +
			"everything is supported, 2 if something is not, and 1 on an error. The replay does not affect it.",
		Syntax: command.Options(opt.File, opt.CorosyncConf, opt.TextOrJSON, versionOption,
			opt.Back.WithHelp("Report which parts of a gpcs cluster Pacemaker can take over."),
			opt.Inputs.WithHelp(fmt.Sprintf("Replay this many of the newest scheduler inputs, or none with 0. The default is %d, or as many as fit into %d seconds.",
				defaultReplayCount, int(defaultReplayBudget.Seconds()))),
		),
		Examples: []string{"", "--inputs 2000", "-f cib.xml --corosync_conf corosync.conf", "--back"},
		// The guiding commands run the check on the other nodes through their daemons.
		Permission: auth.Full,
		ReadOnly:   true,
		Delegate:   command.ToDaemon,
		Prose:      true,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(migrateCheck)), subcommand.New(command.Descriptor{
		Name:    "migrate next",
		Usage:   "[--wait=<seconds>] [--force] [--output-format text|json]",
		Summary: "Check the current stage of a migration to gpcs on all nodes, and show the next step.",
		Details: "Run the command again after each step. It changes only one thing: once gpcs runs on all nodes, it probes all resources again " +
			"and ends maintenance mode, unless that would stop, demote or move a resource or fence a node. " + guideStatus,
		Syntax:     command.Options(guideOptions...),
		Examples:   []string{"", "--wait=600"},
		Permission: auth.Super,
		Via:        []string{"resource.refresh", "cluster_property.set_properties"},
		Exempt:     command.Exemptions{Plan: "it plans its only change itself, and refuses if a resource would be disturbed"},
		Prose:      true,
	}, subcommand.WithoutArgs(func(ctx context.Context, c *console.Call) error { return guideMigration(ctx, c, false) })), subcommand.New(command.Descriptor{
		Name:    "migrate back",
		Usage:   "[--pacemaker-version <version>] [--wait=<seconds>] [--force] [--output-format text|json]",
		Summary: "Check the current stage of a migration back to Pacemaker on all nodes, and show the next step.",
		Details: "Run the command again after each step. It changes nothing. It shows the command that ends maintenance mode " +
			"only if that would not stop, demote or move a resource or fence a node. " + guideStatus,
		Syntax:     command.Options(append(opt.List{versionOption}, guideOptions...)...),
		Examples:   []string{"", "--pacemaker-version 2.1.5"},
		Permission: auth.Super,
		ReadOnly:   true,
		Prose:      true,
	}, subcommand.WithoutArgs(func(ctx context.Context, c *console.Call) error { return guideMigration(ctx, c, true) })))
}

// exitUnsupported is the exit status of "pcs migrate" if something is not carried over, or if the migration must not
// continue yet.
const exitUnsupported = 2

// The limits of a replay without --inputs.
const (
	defaultReplayCount  = 200
	defaultReplayBudget = time.Minute
)

func migrateCheck(ctx context.Context, c *console.Call) error {
	if err := checkMigrateFormat(c); err != nil {
		return err
	}
	onlyFiles := c.Has("-f") || c.Has("--corosync_conf")
	switch {
	case c.Has("--inputs") && (onlyFiles || c.Has("--back")):
		return console.Fail("--inputs replays this node's scheduler inputs, so it cannot be used with -f, --corosync_conf or --back")
	case c.Has("--pacemaker-version") && !c.Has("--back"):
		return console.Fail("--pacemaker-version can only be used with --back")
	}
	var m migration.Result
	if c.Has("--back") {
		facts, err := migrationBackFacts(c)
		if err != nil {
			return err
		}
		m = migration.CheckBack(facts)
	} else {
		facts, err := migrationFacts(c)
		if err == nil && !onlyFiles {
			facts.Replay, err = replayInputs(ctx, c)
		}
		if err != nil {
			return err
		}
		m = migration.Check(facts)
	}
	return printMigration(c, m, m.Complete)
}

func checkMigrateFormat(c *console.Call) error {
	if format, given := c.Value("--output-format"); given && format != "text" && format != "json" {
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	return nil
}

// printMigration prints a result in the selected format, and returns the error that sets the exit status.
func printMigration(c *console.Call, result interface {
	Text() string
	JSON() (string, error)
}, passed bool) (err error) {
	text := result.Text()
	if format, _ := c.Value("--output-format"); format == "json" {
		if text, err = result.JSON(); err != nil {
			return err
		}
	}
	fmt.Fprint(c.Stdout, text)
	if !passed {
		return console.ExitError{Code: exitUnsupported}
	}
	return nil
}

// replayInputs compares the two schedulers on this node's saved inputs. It returns nil with --inputs=0.
func replayInputs(ctx context.Context, c *console.Call) (*migration.Replay, error) {
	o := replay.Options{Dir: c.Root.SchedulerInputs(), Count: defaultReplayCount, Budget: defaultReplayBudget, Read: readSchedulerInput}
	if text, given := c.Value("--inputs"); given {
		count, ok := strict.Count{}.Parse(text)
		if !ok {
			return nil, console.Fail("'%s' is not a valid --inputs value. Use a number of scheduler inputs, or 0 to replay none", text)
		}
		if o.Count, o.Budget = count, 0; count == 0 {
			return nil, nil
		}
	}
	simulator, err := replay.FindSimulator(ctx, c.Root)
	if err != nil {
		return &migration.Replay{NotRun: err.Error()}, ctx.Err()
	}
	if err := replay.LowerPriority(); err != nil {
		return &migration.Replay{NotRun: "cannot lower the priority of this process: " + err.Error()}, nil
	}
	result, err := simulator.Run(ctx, o)
	if errors.Is(err, context.Canceled) {
		err = console.Fail("the replay was interrupted. To skip it, add --inputs=0")
	}
	return result, err
}

func readSchedulerInput(name string) ([]byte, error) {
	data, err := bounded.ReadFile(name, cib.MaxSize)
	if err != nil {
		return nil, err
	}
	return console.Decompress(data)
}
