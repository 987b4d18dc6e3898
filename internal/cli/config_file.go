package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/configfile"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status/explain"
)

// exitDrift is the exit status of "pcs config diff" if there are differences. Errors have status 1.
const exitDrift = 2

func newConfigExport() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "export",
		Summary:    "Print the configuration as YAML for 'pcs config diff' and 'pcs config apply'.",
		Details:    "Secrets are replaced by references to environment variables. corosync.conf is not included.",
		Options:    opt.List{opt.File},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		NotInPcs:   true,
		Run: subcommand.WithoutArgs(func(ctx context.Context, c *console.Call) error {
			text, err := command.ExportConfig{}.Query(ctx, c)
			if err == nil {
				_, err = fmt.Fprint(c.Stdout, text)
			}
			return err
		}),
	})
}

func newConfigSchema() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "schema",
		Summary:    "Print the JSON Schema of the files that 'pcs config export' writes.",
		Examples:   []string{""},
		Permission: subcommand.Anyone,
		NotInPcs:   true,
		Run: subcommand.WithoutArgs(func(_ context.Context, c *console.Call) error {
			_, err := c.Stdout.Write(configfile.JSONSchema())
			return err
		}),
	})
}

func newConfigDiff() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "diff <file>",
		Summary: "Show how the configuration differs from a YAML file.",
		Details: "Lines with + are only in the file, and lines with - are only in the cluster. The exit status is 0 " +
			"without differences, 2 with differences, and 1 after an error. The file name - means standard input.",
		Options:    opt.List{opt.File, opt.TextOrJSON},
		Examples:   []string{"cluster.yaml"},
		Permission: subcommand.Root,
		Prose:      true,
		NotInPcs:   true,
		Run:        subcommand.Exactly(1, configDiff),
	})
}

func configDiff(ctx context.Context, c *console.Call) error {
	format, _ := c.Value("--output-format")
	if c.Has("--output-format") && format != "text" && format != "json" {
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	file, err := readConfigFile(c)
	if err != nil {
		return err
	}
	result, err := command.DiffConfig{File: file}.Query(ctx, c)
	if err != nil {
		return err
	}
	differences := result.([]configfile.Difference)
	if format == "json" {
		err = history.PrintJSON(c, differences)
	} else {
		printDifferences(c, differences)
	}
	if err == nil && len(differences) > 0 {
		return console.ExitError{Code: exitDrift}
	}
	return err
}

func printDifferences(c *console.Call, differences []configfile.Difference) {
	for _, d := range differences {
		fmt.Fprintln(c.Stdout, d)
	}
}

func newConfigApply() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "apply <file> [--prune] [--yes]",
		Summary: "Change the configuration to match a YAML file.",
		Details: "The command shows the differences and the resulting cluster actions, asks for confirmation, and makes one " +
			"change that 'pcs undo' reverts. The file name - means standard input.",
		Options: opt.List{
			opt.File, opt.Yes, opt.Prune.WithHelp("Delete everything that the file does not list."),
			opt.Force.WithHelp("Accept unknown agents, parameters and properties and other inconsistencies, and delete active resources."),
			opt.ConfirmWithin.WithHelp("Roll the change back unless 'pcs apply --confirm' is run within this time."),
		},
		Examples:   []string{"cluster.yaml", "cluster.yaml --prune --yes --confirm-within 5min"},
		Permission: subcommand.Root,
		Prose:      true,
		Plan:       subcommand.PlanCIB,
		NotInPcs:   true,
		Run:        subcommand.Exactly(1, configApply),
	})
}

func configApply(ctx context.Context, c *console.Call) error {
	if c.Has("--confirm-within") && c.Plan == nil {
		var err error
		if c.ConfirmWithin, err = confirmTimeout(c); err != nil {
			return err
		}
		defer printRollbackTime(c)
	}
	file, err := readConfigFile(c)
	if err != nil {
		return err
	}
	request := command.ApplyConfig{File: file, Prune: c.Has("--prune"), Force: c.Has("--force")}
	if c.Plan == nil {
		request.Review = func(before, after *cib.Document, differences []configfile.Difference) (bool, error) {
			return reviewConfig(ctx, c, before, after, differences)
		}
	}
	return c.Execute(ctx, request)
}

// reviewConfig prints a configuration change and the resulting cluster actions, and reports whether to proceed.
func reviewConfig(ctx context.Context, c *console.Call, before, after *cib.Document, differences []configfile.Difference) (bool, error) {
	if len(differences) == 0 {
		fmt.Fprintln(c.Stdout, "Nothing to change.")
		return false, nil
	}
	printDifferences(c, differences)
	if c.Offline() {
		return true, nil
	}
	outlook, err := explain.Change(before, after, c.Clock())
	if err != nil {
		return false, console.Fail("cannot compute what the cluster would do: %v", err)
	}
	fmt.Fprintln(c.Stdout)
	c.PrintLines(outlook.Changes)
	if len(outlook.Changes) == 0 {
		fmt.Fprintln(c.Stdout, "No resource would be started, stopped or moved.")
	}
	c.WarnAboutChange(before, after)
	switch {
	case c.Has("--yes"):
		return true, nil
	case !c.Interactive() || c.Args[0] == "-":
		return false, console.Fail("cannot prompt for confirmation without a terminal. Add --yes to apply the file. Nothing was changed")
	}
	proceed, err := c.Confirm(ctx, "the configuration will be changed")
	if err == nil && !proceed {
		err = console.ExitError{Code: 1}
	}
	return proceed, err
}

// readConfigFile reads the file that the command's argument names. Paths of secrets are relative to its directory.
func readConfigFile(c *console.Call) (command.ConfigFile, error) {
	name := c.Args[0]
	file := command.ConfigFile{Name: name, Variables: map[string]string{}, ReadFile: func(path string) ([]byte, error) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(name), path)
		}
		return bounded.ReadFile(path, cib.MaxString)
	}}
	for _, variable := range os.Environ() {
		key, value, _ := strings.Cut(variable, "=")
		file.Variables[key] = value
	}
	var data []byte
	var err error
	if name == "-" {
		file.Name = "standard input"
		data, err = bounded.ReadAll(c.Stdin, configfile.MaxSize)
	} else {
		data, err = bounded.ReadFile(name, configfile.MaxSize)
	}
	if err != nil {
		return file, console.Fail("unable to read '%s': %s", name, console.PathReason(err))
	}
	file.Text = string(data)
	return file, nil
}
