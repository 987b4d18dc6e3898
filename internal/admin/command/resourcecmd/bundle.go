package resourcecmd

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/admin/bundle"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// EditBundle creates or changes a bundle.
type EditBundle struct {
	ID    string
	Parts bundle.Parts
	// Create creates the bundle. Reset replaces all of its options. If neither is set, the given options are changed.
	Create, Reset bool
	Wait          command.Wait
}

// Run implements Change.
func (r EditBundle) Run(ctx context.Context, env command.Env) error {
	apply := bundle.Reset
	switch {
	case r.Create:
		apply = bundle.Create
	case !r.Reset:
		return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
			return bundle.Update(doc, r.ID, r.Parts)
		})
	}
	if err := env.EditCIB(ctx, func(doc *cib.Document) report.List { return apply(doc, r.ID, r.Parts) }); err != nil {
		return err
	}
	return r.Wait.Await(ctx, env, []string{r.ID}, r.Parts.Starts())
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *EditBundle) []command.Descriptor {
	const newOptions = "[network <network options>] [port-map <port options>]... " +
		"[storage-map <storage options>]... [meta <meta options>] [--disabled] [--wait[=n]]"
	describe := func(create, reset bool, d command.Descriptor) command.Descriptor {
		d.Permission, d.Plan, d.Fixed = auth.Write, command.PlanCIB, command.Fixed(&r.Create, create, command.Fixed(&r.Reset, reset)...)
		d.Syntax = slices.Concat(command.Syntax{command.Arg(&r.ID), command.Irregular(0, r.parse, r.print)}, d.Syntax,
			command.Syntax{command.Accepts(opt.File), command.Flag(opt.ForceValidation, &r.Parts.Force), command.WaitOption(&r.Wait)})
		d.Via, d.FormAt = []string{api.PathChange}, 1
		d.Form = func(*command.Input) grammar.Form { return (&EditBundle{Create: create, Reset: reset}).form() }
		return d
	}
	return []command.Descriptor{describe(true, false, command.Descriptor{
		Name:     "resource bundle create",
		Usage:    "<bundle id> container <container type> [<container options>] " + newOptions,
		Summary:  "Create a bundle.",
		Details:  "To run a resource inside it, use 'pcs resource create' with 'bundle <bundle id>'.",
		Examples: []string{"web-bundle container podman image=nginx replicas=2 network control-port=3122"},
		Syntax:   command.Syntax{command.Flag(opt.Disabled, &r.Parts.Disabled), command.Accepts(opt.IfNotExists)},
	}), describe(false, true, command.Descriptor{
		Name:     "resource bundle reset",
		Usage:    "<bundle id> [container <container options>] " + newOptions,
		Summary:  "Replace all options of a bundle.",
		Examples: []string{"web-bundle container image=nginx network control-port=3122"},
		Syntax:   command.Syntax{command.Flag(opt.Disabled, &r.Parts.Disabled)},
	}), describe(false, false, command.Descriptor{
		Name: "resource bundle update",
		Usage: "<bundle id> [container <container options>] [network <network options>] " +
			"[port-map (add <port options>) | (delete | remove <id>...)]... " +
			"[storage-map (add <storage options>) | (delete | remove <id>...)]... [meta <meta options>] [--wait[=n]]",
		Summary:  "Change options of a bundle.",
		Details:  "An empty value removes an option.",
		Examples: []string{"web-bundle container replicas=3 port-map add port=80"},
	})}
})

func (r *EditBundle) parse(_ context.Context, in *command.Input) error {
	err := r.form().Read(in.Args)
	if err == nil && r.Create && !in.Offline() {
		warnIfEngineMissing(in, r.Parts.Type)
	}
	return err
}

func (r *EditBundle) print(l command.Line) command.Line {
	p := r.Parts
	l = l.Section("container", command.Line{}.Arg(p.Type).Pairs("", p.Container).Args...).Pairs("network", p.Network)
	printMaps := func(keyword string, add []edit.Pairs, remove []string) {
		for _, options := range add {
			l = l.Arg(keyword, command.Choose(r.Create || r.Reset, "", "add")).Pairs("", options)
		}
		if len(remove) > 0 {
			l = l.Arg(keyword, "delete").Arg(remove...)
		}
	}
	printMaps("port-map", p.Ports, p.RemovePorts)
	printMaps("storage-map", p.Storage, p.RemoveStorage)
	return l.Pairs("meta", p.Meta)
}

// form returns the syntax of the arguments that follow the bundle ID.
func (r *EditBundle) form() grammar.Form {
	parts, onlyNew := &r.Parts, r.Create || r.Reset
	return grammar.Form{
		{Read: checkBundleKeywords},
		{Name: "container", Takes: "container options...", Read: func(s *grammar.Clause) (err error) {
			args := s.Args
			if r.Create && !strings.Contains(args[0], "=") {
				parts.Type, args = args[0], args[1:]
			}
			parts.Container, err = grammar.ParsePairs(args)
			return err
		}},
		{Name: "network", Takes: "network options...", Read: grammar.Pairs(&parts.Network)},
		{Name: "port-map", Takes: "port options...",
			Read: bundleMapParser("port-map", onlyNew, &parts.Ports, &parts.RemovePorts)},
		{Name: "storage-map", Takes: "storage options...",
			Read: bundleMapParser("storage-map", onlyNew, &parts.Storage, &parts.RemoveStorage)},
		{Name: "meta", Takes: "meta options...", Read: grammar.Pairs(&parts.Meta)},
	}
}

// checkBundleKeywords rejects arguments before the first keyword, and keywords without arguments.
func checkBundleKeywords(all *grammar.Clause) error {
	if len(all.Args) > 0 {
		return grammar.ErrUsage
	}
	for _, name := range []string{"meta", "container", "network", "port-map", "storage-map"} {
		parsed := all.After(name)
		if parsed == nil {
			continue
		}
		empty := len(parsed.Args) == 0
		if strings.HasSuffix(name, "-map") { // each occurrence defines a separate map
			empty = slices.ContainsFunc(parsed.Occurrences, func(args []string) bool { return len(args) == 0 })
		}
		if empty {
			return grammar.Fail("No %s options specified", name)
		}
	}
	return nil
}

// bundleMapParser returns the parser of the keyword "port-map" or "storage-map". If onlyNew is true, the arguments
// are the options of a new map. Otherwise, they are "add" followed by options, or "remove" or "delete" followed by IDs.
func bundleMapParser(kind string, onlyNew bool, add *[]edit.Pairs, remove *[]string) func(*grammar.Clause) error {
	return func(s *grammar.Clause) error {
		for _, args := range s.Occurrences {
			if !onlyNew {
				subcommandName := args[0]
				args = args[1:]
				switch {
				case len(args) > 0 && (subcommandName == "remove" || subcommandName == "delete"):
					*remove = append(*remove, args...)
					continue
				case len(args) > 0 && subcommandName == "add":
				default:
					return grammar.Fail("When using '%s' you must specify either 'add' and options or either "+
						"of 'delete' or 'remove' and id(s)", kind)
				}
			}
			pairs, err := grammar.ParsePairs(args)
			if err != nil {
				return err
			}
			*add = append(*add, pairs)
		}
		return nil
	}
}

// warnIfEngineMissing warns if the container engine, or its resource agent, is not installed on this node.
func warnIfEngineMissing(env command.Env, engine string) {
	if !slices.Contains([]string{"docker", "podman"}, engine) {
		return
	}
	missing, agent := "", metadata.Name{Standard: "ocf", Provider: "heartbeat", Type: engine}
	if !slices.ContainsFunc(filepath.SplitList(paths.AgentPath), func(dir string) bool {
		info, err := os.Stat(env.RootDir().Join(filepath.Join(dir, engine)))
		return err == nil && info.Mode()&0o111 != 0
	}) {
		missing = engine
	} else if !env.Agents().Installed(agent) {
		missing = "agent " + agent.String()
	}
	if missing != "" {
		env.Report(report.NewWarning("BUNDLE_ENGINE_MISSING", missing+" is not installed on this node. "+
			"The bundle's containers can run only on nodes where it is installed"))
	}
}
