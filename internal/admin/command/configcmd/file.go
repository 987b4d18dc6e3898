package configcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/configfile"
	"gpcs/internal/admin/deletion"
	"gpcs/internal/admin/property"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/verify"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/history"
)

// ExportConfig returns the configuration as the text of a YAML file.
type ExportConfig struct{}

// Query implements Query.
func (ExportConfig) Query(ctx context.Context, env command.Env) (any, error) {
	doc, err := env.ReadCIB(ctx)
	if err == nil {
		err = env.RequireWholeConfiguration(ctx) // an incomplete file would delete the hidden parts with --prune
	}
	if err != nil {
		return nil, err
	}
	for _, r := range override.Records(doc) {
		env.Report(report.NewWarning("OVERRIDE_EXPORTED", fmt.Sprintf("The file contains the %s, but not its expiry", override.Describe(r.OverrideTarget))))
	}
	doc = configfile.DeclineAgentDefaults(doc, resource.PrimitiveDefaults(doc, command.OptionalAgents(ctx, env)))
	text, err := configfile.Export(doc, env.Agents().PrivateParameters)
	return string(text), err
}

var _ = command.Declare(command.Plain, func(*ExportConfig) command.Descriptor {
	return command.Descriptor{
		Name:       "config export",
		Summary:    "Print the configuration as YAML for 'pcs config diff' and 'pcs config apply'.",
		Details:    "Secrets are replaced by references to environment variables. corosync.conf is not included.",
		Examples:   []string{""},
		Permission: auth.Read, Plan: command.PlanCIB, NotInPcs: true,
		Syntax: command.Syntax{command.Accepts(opt.File)},
		API:    []command.API{command.NewAPI("config.export", auth.Write)},
	}
})

// ConfigFile is a YAML file in the format of ExportConfig.
type ConfigFile struct {
	Name string // for messages
	Text string
	// Variables holds the values for references of the form {env: NAME}.
	Variables map[string]string
	// ReadFile resolves references of the form {file: PATH}. It is nil for an API request, because the caller must not
	// be able to read this node's files.
	ReadFile func(path string) ([]byte, error) `json:"-"`
}

// params returns the parameters that hold the file, followed by more.
func (f *ConfigFile) params(more ...param.Param) []param.Param {
	return append([]param.Param{
		command.SetParam(&f.Name, "config"), param.Text("config", &f.Text), param.Map("secrets", &f.Variables).Optional(),
	}, more...)
}

func (f ConfigFile) parse() (*configfile.File, error) {
	sources := configfile.Sources{File: f.ReadFile, Env: func(name string) (string, bool) {
		value, isSet := f.Variables[name]
		return value, isSet
	}}
	if sources.File == nil {
		sources.File = func(string) ([]byte, error) {
			return nil, errors.New("the API does not read files. Use {env: NAME} and pass the value in 'secrets'")
		}
	}
	file, err := configfile.Parse([]byte(f.Text), sources)
	if err != nil {
		return nil, &command.Error{Report: f.invalid(err)}
	}
	return file, nil
}

func (f ConfigFile) invalid(err error) report.Report {
	r := report.Stop("CONFIG_FILE_INVALID", fmt.Sprintf("%s: %v", f.Name, err))
	if located, ok := errors.AsType[*configfile.Error](err); ok {
		r = r.With(report.Payload{"line": located.Line})
		r.Unprefixed = located.Text
	}
	return r
}

// merge merges file into doc, and returns the resulting differences and any warnings.
func (f ConfigFile) merge(ctx context.Context, env command.Env, file *configfile.File, doc *cib.Document, prune bool) (configfile.Merged,
	[]configfile.Difference, report.List) {
	out := upgrade.EnsureSchemaNew(doc, 3, 0)
	before := doc.Copy()
	file.AddAgentDefaults(doc, resource.PrimitiveDefaults(doc, command.OptionalAgents(ctx, env)))
	merged, err := file.Merge(doc, prune)
	if err != nil {
		return merged, nil, report.List{f.invalid(err)}
	}
	differences, err := file.Diff(before, doc, env.Agents().PrivateParameters)
	if err != nil {
		return merged, nil, report.List{f.invalid(err)}
	}
	if merged.UnsetVariables != nil {
		out = append(out, report.NewWarning("CONFIG_SECRETS_UNSET", "Keeping the current values of secrets whose "+
			"environment variables are not set: "+strings.Join(merged.UnsetVariables, ", ")))
	}
	for _, o := range merged.Omissions {
		out = append(out, report.NewWarning("CONFIG_DEFAULT_NOT_APPLIED", fmt.Sprintf("%s: line %d: '%s' has no %s in the "+
			"cluster either, which means %s. To get the default of a new constraint, write '%[4]s: %[6]s'",
			f.Name, merged.Lines[o.Element], cib.ID(o.Element), o.Name, o.Implied, o.Default)))
	}
	return merged, differences, out
}

// DiffConfig returns the changes that would make the configuration equal to a file, as a []configfile.Difference.
type DiffConfig struct{ File ConfigFile }

// Query implements Query.
func (r DiffConfig) Query(ctx context.Context, env command.Env) (any, error) {
	file, err := r.File.parse()
	if err != nil {
		return nil, err
	}
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	_, differences, reports := r.File.merge(ctx, env, file, doc.Copy(), true)
	reports = slices.DeleteFunc(reports, func(r report.Report) bool { return r.Code == "CIB_UPGRADE_SUCCESSFUL" })
	return append([]configfile.Difference{}, differences...), env.Conclude(reports)
}

var _ = command.Declare(command.Plain, func(r *DiffConfig) command.Descriptor {
	return command.Descriptor{
		Name:    "config diff",
		Usage:   "<file>",
		Summary: "Show how the configuration differs from a YAML file.",
		Details: "Lines with + are only in the file, and lines with - are only in the cluster. The exit status is 0 " +
			"without differences, 2 with differences, and 1 after an error. The file name - means standard input.",
		Examples:   []string{"cluster.yaml"},
		Permission: auth.Super, NotInPcs: true, Prose: true,
		ReadOnly: true,
		Syntax:   command.Syntax{command.Arg(&r.File.Name), command.Accepts(opt.File, opt.TextOrJSON)},
		API:      []command.API{command.NewAPI("config.diff", auth.Write, r.File.params()...).RequireWholeCIB()},
	}
})

// ApplyConfig merges a file into the configuration in one change.
type ApplyConfig struct {
	File ConfigFile
	// Prune deletes the configuration elements that the file does not list.
	Prune bool
	Force bool
	// Review, if set, is called before the change is made, and reports whether to proceed.
	Review func(before, after *cib.Document, differences []configfile.Difference) (bool, error) `json:"-"`
}

var _ = command.Declare(command.Reversible, func(r *ApplyConfig) command.Descriptor {
	return command.Descriptor{
		Name:    "config apply",
		Usage:   "<file> [--prune] [--yes]",
		Summary: "Change the configuration to match a YAML file.",
		Details: "The command shows the differences and the resulting cluster actions, asks for confirmation, and " +
			"makes one change that 'pcs undo' reverts. The file name - means standard input.",
		Examples:   []string{"cluster.yaml", "cluster.yaml --prune --yes --confirm-within 5min"},
		Permission: auth.Super, Plan: command.PlanCIB, NotInPcs: true, Prose: true,
		Syntax: command.Syntax{command.Arg(&r.File.Name), command.Accepts(opt.File), command.PrintedFlag(opt.Yes),
			command.Flag(opt.Prune.WithHelp("Delete everything that the file does not list."), &r.Prune),
			command.Force("Accept unknown agents, parameters and properties and other inconsistencies, and delete active "+
				"resources without stopping them first.", &r.Force),
			command.Accepts(opt.ConfirmWithin.WithHelp(
				"Roll the change back unless 'pcs apply --confirm' is run within this time."))},
		API: []command.API{command.NewAPI("config.apply", auth.Write,
			r.File.params(param.Bool("prune", &r.Prune).Optional(), param.Force(&r.Force))...).RequireWholeCIB()},
	}
})

// Run implements Change.
func (r ApplyConfig) Run(ctx context.Context, env command.Env) error {
	file, err := r.File.parse()
	if err != nil {
		return err
	}
	before, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	after := before.Copy()
	merged, reviewed, reports := r.File.merge(ctx, env, file, after, r.Prune)
	if !reports.Failed() {
		reports = append(reports, r.check(ctx, env, before, after, merged)...)
		if names := file.Unprotected(after, env.Agents().PrivateParameters); names != nil && len(reviewed) > 0 {
			reports = append(reports, report.NewWarning("CONFIG_REFERENCE_NOT_SECRET", fmt.Sprintf("The cluster does not treat "+
				"%s as secret. 'pcs config', 'pcs config export' and the history will show the value", report.Quote(names))))
		}
	}
	if !reports.Failed() && !r.Prune {
		reports = append(reports, keptSettings(env, file, after)...)
	}
	if err := env.Conclude(reports); err != nil {
		return err
	}
	if r.Review != nil {
		if proceed, err := r.Review(before, after, reviewed); err != nil || !proceed {
			return err
		}
	}
	if len(reviewed) == 0 {
		return nil
	}
	return r.store(ctx, env, before, after)
}

// store applies the difference between the configurations before and after.
func (r ApplyConfig) store(ctx context.Context, env command.Env, before, after *cib.Document) error {
	changed := report.List{report.Stop("CONFIG_CHANGED", "The configuration was changed after the file was compared with it. "+
		"Nothing was applied. Run the command again")}
	replace := func(doc *cib.Document) report.List {
		if !bytes.Equal(cib.Print(before.Configuration()), cib.Print(doc.Configuration())) {
			return changed
		}
		doc.Root().CreateAttr("validate-with", after.Root().SelectAttrValue("validate-with", ""))
		position := doc.Configuration().Index()
		doc.Root().RemoveChildAt(position)
		doc.Root().InsertChildAt(position, after.Configuration().Copy())
		return nil
	}
	if r.Force {
		return env.EditCIB(ctx, replace)
	}
	return command.StopBeforeDelete(ctx, env, command.DeletingEdit{Edit: replace, AfterStop: func(doc *cib.Document) report.List {
		if !history.Reapply(doc, before, after) { // agents may change the configuration when they stop
			return changed
		}
		return nil
	}})
}

// keptSettings reports the settings of a merged CIB that the file does not list.
func keptSettings(env command.Env, file *configfile.File, merged *cib.Document) report.List {
	const shown = 5
	unlisted, err := file.Unlisted(merged, env.Agents().PrivateParameters)
	if err != nil {
		return report.List{report.NewWarning("CONFIG_SETTINGS_KEPT", "Cannot tell which differences remain: "+err.Error())}
	}
	var paths []string
	for _, d := range unlisted {
		paths = append(paths, d.Path)
	}
	if paths = slices.Compact(paths); len(paths) == 0 {
		return nil
	}
	list := strings.Join(paths[:min(shown, len(paths))], ", ")
	if len(paths) > shown {
		list += fmt.Sprintf(" and %d more", len(paths)-shown)
	}
	return report.List{report.NewInfo("CONFIG_SETTINGS_KEPT", "Keeping the settings that the file does not list: "+list+
		". 'pcs config diff' shows what --prune would delete")}
}

// check runs the same validation on the merged CIB as the equivalent pcs commands would.
func (r ApplyConfig) check(ctx context.Context, env command.Env, before, after *cib.Document, merged configfile.Merged) report.List {
	var out report.List
	at := func(e *cib.Element, reports report.List) {
		for _, one := range reports {
			if line := merged.Lines[e]; line != 0 {
				one = one.At(fmt.Sprintf("%s: line %d: ", r.File.Name, line), "line", line)
			}
			out = append(out, one)
		}
	}
	agents := map[metadata.Name]metadata.Agent{}
	load := func(name metadata.Name) (_ metadata.Agent, reports report.List) {
		if _, loaded := agents[name]; !loaded {
			agents[name], reports = command.LoadAgent(ctx, env, name, report.Force, r.Force)
		}
		return agents[name], reports
	}
	old, primitives := primitivesByID(before), resource.NewPrimitiveCheck(after, load, r.Force)
	for _, e := range cib.Primitives(after.Section("resources")) {
		at(e, primitives.Check(old[cib.ID(e)], e))
	}
	described := func(name metadata.Name) metadata.Agent {
		if agent, loaded := agents[name]; loaded {
			return agent
		}
		agent, _ := command.LoadAgent(ctx, env, name, report.Force, true) // the agent of an unchanged resource may be missing here
		return agent
	}
	for _, f := range verify.Structure(before, after, described, r.Force) {
		at(f.Element, report.List{f.Report})
	}
	out = append(out, report.AllowForce(alert.NewErrors(after, env.Clock(), alert.BuiltinErrors(before, env.Clock())), r.Force)...)
	out = append(out, alert.NewPathWarnings(after, alert.PathErrors(before))...)
	changed, reports := property.CheckChanges(before, after, configfile.IsMaintained, propertyOptions(env, r.Force))
	at(cib.ByID(after, cib.PropertySetID), append(reports, checkFencingTimeouts(env, after, changed)...))
	if !env.Offline() {
		for _, e := range merged.ClusterOwned {
			at(e, report.List{report.NewError("CONFIG_FILE_INVALID", fmt.Sprintf("%s is maintained by the cluster and "+
				"cannot be set from a file. Remove it from the file", describeOwned(e)))})
		}
	}
	return append(out, r.checkDeleted(env, before, after)...)
}

func describeOwned(e *cib.Element) string {
	if e.Tag == "node" {
		return fmt.Sprintf("Node '%s' is not in the cluster. The list of nodes", e.SelectAttrValue("uname", ""))
	}
	return fmt.Sprintf("The property '%s'", e.SelectAttrValue("name", ""))
}

// checkDeleted warns if --force deletes active resources without stopping them first.
func (r ApplyConfig) checkDeleted(env command.Env, before, after *cib.Document) report.List {
	if !r.Force || env.Offline() {
		return nil
	}
	step, err := deletion.Next(before, after, stopmark.SparesDependents, env.Clock())
	if err != nil {
		return report.List{report.Stop("", command.SimulationError(err).Error())}
	}
	active := slices.DeleteFunc(step.Active, func(id string) bool { return cib.FindResource(after, id) != nil })
	if len(active) == 0 {
		return nil
	}
	return report.List{report.NewWarning("CANNOT_DELETE_ACTIVE_RESOURCES",
		"--prune would delete active "+command.ResourceList(active)+". Omit --force for an orderly stop")}
}

func primitivesByID(doc *cib.Document) map[string]*cib.Element {
	byID := map[string]*cib.Element{}
	for _, e := range cib.Primitives(doc.Section("resources")) {
		byID[cib.ID(e)] = e
	}
	return byID
}
