package resource

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/admin/bundle"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// bundleCommand adds the common options and the handler to spec, a command that creates or changes a bundle.
func bundleCommand(spec subcommand.Spec, create, reset bool) *subcommand.Command {
	spec.Options = append(spec.Options, opt.File, opt.Force.WithHelp("Allow options that fail validation."), opt.Wait)
	spec.Permission, spec.Plan = subcommand.Write, subcommand.PlanCIB
	spec.FormAt = 1
	spec.Form = func(*console.Call) grammar.Form {
		return bundleForm(new(bundle.Parts), create, create || reset)
	}
	spec.Run = subcommand.AtLeast(1, func(ctx context.Context, c *console.Call) error { return editBundle(ctx, c, create, reset) })
	return subcommand.New(spec)
}

func newBundleCreate() *subcommand.Command {
	return bundleCommand(subcommand.Spec{
		Use: "create <bundle id> container <container type> [<container options>] [network <network options>] " +
			"[port-map <port options>]... [storage-map <storage options>]... [meta <meta options>] [--disabled] [--wait[=n]]",
		Summary:  "Create a bundle.",
		Details:  "To run a resource inside it, use 'pcs resource create' with 'bundle <bundle id>'.",
		Options:  opt.List{opt.Disabled, opt.IfNotExists},
		Examples: []string{"web-bundle container podman image=nginx replicas=2 network control-port=3122"},
	}, true, false)
}

func newBundleReset() *subcommand.Command {
	return bundleCommand(subcommand.Spec{
		Use: "reset <bundle id> [container <container options>] [network <network options>] [port-map <port options>]... " +
			"[storage-map <storage options>]... [meta <meta options>] [--disabled] [--wait[=n]]",
		Summary:  "Replace all options of a bundle.",
		Options:  opt.List{opt.Disabled},
		Examples: []string{"web-bundle container image=nginx network control-port=3122"},
	}, false, true)
}

func newBundleUpdate() *subcommand.Command {
	return bundleCommand(subcommand.Spec{
		Use: "update <bundle id> [container <container options>] [network <network options>] " +
			"[port-map (add <port options>) | (delete | remove <id>...)]... " +
			"[storage-map (add <storage options>) | (delete | remove <id>...)]... [meta <meta options>] [--wait[=n]]",
		Summary:  "Change options of a bundle.",
		Details:  "An empty value removes an option.",
		Examples: []string{"web-bundle container replicas=3 port-map add port=80"},
	}, false, false)
}

func newBundle() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "bundle", Summary: "Manage bundles, which run resources in containers."},
		newBundleCreate(), newBundleReset(), newBundleUpdate(),
	)
}

func editBundle(ctx context.Context, c *console.Call, create, reset bool) error {
	parts := bundle.Parts{Disabled: c.Has("--disabled"), Force: c.Has("--force")}
	if err := bundleForm(&parts, create, create || reset).Read(c.Args[1:]); err != nil {
		return err
	}
	if create && !c.Has("-f") {
		warnIfEngineMissing(c, parts.Type)
	}
	wait, err := c.Input().ResourceWaitOption()
	if err != nil {
		return err
	}
	return c.Execute(ctx, command.EditBundle{ID: c.Args[0], Parts: parts, Create: create, Reset: reset, Wait: wait})
}

// warnIfEngineMissing prints a warning if the container engine, or its resource agent, is not installed on this node.
func warnIfEngineMissing(c *console.Call, engine string) {
	if !slices.Contains([]string{"docker", "podman"}, engine) {
		return
	}
	missing := ""
	if !slices.ContainsFunc(filepath.SplitList(paths.AgentPath), func(dir string) bool {
		return c.Installed(console.Program{Name: engine, Path: filepath.Join(dir, engine)})
	}) {
		missing = engine
	} else if agent := (metadata.Name{Standard: "ocf", Provider: "heartbeat", Type: engine}); !c.Agents().Installed(agent) {
		missing = "agent " + agent.String()
	}
	if missing != "" {
		c.Report(report.NewWarning("BUNDLE_ENGINE_MISSING",
			missing+" is not installed on this node. The bundle's containers can run only on nodes where it is installed"))
	}
}

// bundleForm returns the syntax of the arguments that follow a bundle ID. Parsing stores the values in parts.
func bundleForm(parts *bundle.Parts, create, onlyNew bool) grammar.Form {
	return grammar.Form{
		{Read: checkBundleKeywords},
		{Name: "container", Takes: "container options...", Read: func(s *grammar.Clause) (err error) {
			args := s.Args
			if create && !strings.Contains(args[0], "=") {
				parts.Type, args = args[0], args[1:]
			}
			parts.Container, err = grammar.ParsePairs(args)
			return err
		}},
		{Name: "network", Takes: "network options...", Read: grammar.Pairs(&parts.Network)},
		{Name: "port-map", Takes: "port options...", Read: mapParser("port-map", onlyNew, &parts.Ports, &parts.RemovePorts)},
		{Name: "storage-map", Takes: "storage options...", Read: mapParser("storage-map", onlyNew, &parts.Storage, &parts.RemoveStorage)},
		{Name: "meta", Takes: "meta options...", Read: grammar.Pairs(&parts.Meta)},
	}
}

// checkBundleKeywords rejects arguments before the first keyword, and keywords without arguments.
func checkBundleKeywords(all *grammar.Clause) error {
	if len(all.Args) > 0 {
		return console.ErrUsage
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
			return console.Fail("No %s options specified", name)
		}
	}
	return nil
}

// mapParser returns the parser of the keyword "port-map" or "storage-map". If onlyNew is true, the arguments are the
// options of a new map. Otherwise, they are "add" followed by options, or "remove" or "delete" followed by IDs.
func mapParser(kind string, onlyNew bool, add *[]edit.Pairs, remove *[]string) func(*grammar.Clause) error {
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
					return console.Fail("When using '%s' you must specify either 'add' and options or either of 'delete' or 'remove' and id(s)", kind)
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
