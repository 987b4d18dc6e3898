package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/configfile"
	"gpcs/internal/admin/deletion"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status/decisions"
)

// exitDrift is the exit status of "pcs config diff" if there are differences. Errors have status 1.
const exitDrift = 2

var _ = subcommand.FrontEnd(configExport)

func configExport(ctx context.Context, c *console.Call, r configcmd.ExportConfig) error {
	text, err := r.Query(ctx, c)
	if err == nil {
		_, err = fmt.Fprint(c.Stdout, text)
	}
	return err
}

func newConfigSchema() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "config schema",
		Summary:    "Print the JSON Schema of the files that 'pcs config export' writes.",
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
		NotInPcs:   true,
	}, subcommand.WithoutArgs(func(_ context.Context, c *console.Call) error {
		_, err := c.Stdout.Write(configfile.JSONSchema())
		return err
	}))
}

var _ = subcommand.FrontEnd(configDiff)

func configDiff(ctx context.Context, c *console.Call, r configcmd.DiffConfig) (err error) {
	format, _ := c.Value("--output-format")
	if c.Has("--output-format") && format != "text" && format != "json" {
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	if r.File, err = readConfigFile(c, r.File.Name); err != nil {
		return err
	}
	result, err := r.Query(ctx, c)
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

var _ = subcommand.FrontEnd(configApply)

func configApply(ctx context.Context, c *console.Call, r configcmd.ApplyConfig) (err error) {
	if c.Has("--confirm-within") && c.Plan == nil {
		if c.ConfirmWithin, err = c.Input().ConfirmTimeout(); err != nil {
			return err
		}
		defer printRollbackTime(c)
	}
	if r.File, err = readConfigFile(c, r.File.Name); err != nil {
		return err
	}
	if c.Plan == nil {
		r.Review = func(before, after *cib.Document, differences []configfile.Difference) (bool, error) {
			return reviewConfig(ctx, c, before, after, differences)
		}
	}
	return c.Execute(ctx, r)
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
	effects, err := configEffects(c, before, after)
	if err != nil {
		return false, console.Fail("cannot compute what the cluster would do: %v", err)
	}
	fmt.Fprintln(c.Stdout)
	c.PrintLines(effects)
	if len(effects) == 0 {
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

// configEffects describes how the cluster would react to a configuration change.
func configEffects(c *console.Call, before, after *cib.Document) ([]string, error) {
	if !c.Has("--force") {
		return deletion.Effects(before, after, c.Clock())
	}
	outlook, err := decisions.Change(before, after, c.Clock())
	if err != nil {
		return nil, err
	}
	return outlook.Changes, nil
}

// readConfigFile reads a file, or standard input if name is "-". Paths of secrets are relative to its directory.
func readConfigFile(c *console.Call, name string) (configcmd.ConfigFile, error) {
	file := configcmd.ConfigFile{Name: name, Variables: map[string]string{}, ReadFile: func(path string) ([]byte, error) {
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
