package listing

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/admin/shell"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// pairCommand returns the command prefix for a command line that contains these pairs. The
// prefix ends the options with "--" if a name starts with a dash.
func pairCommand(command string, pairs edit.Pairs) string {
	if slices.ContainsFunc(pairs, func(p edit.Pair) bool { return strings.HasPrefix(p.Name, "-") }) {
		return "pcs -- " + command + " "
	}
	return "pcs " + command + " "
}

// omitted warns that a resource is left out of the output because it contains fence devices.
func omitted(kind, id string, devices []string, what string) report.Report {
	return report.NewWarning("STONITH_UNSUPPORTED", fmt.Sprintf("%s '%s' contains stonith %s: %s, which is unsupported. The %s will be omitted.",
		kind, id, report.Plural(len(devices), "resource"), edit.QuoteSorted(devices), what))
}

// WithoutStonith returns r without fence devices and without the groups, clones and bundles that contain only fence
// devices. "pcs resource" commands cannot recreate fence devices. The reports list what was omitted.
func (r Resources) WithoutStonith() (Resources, report.List) {
	stonith := map[string]bool{}
	kept := Resources{[]Primitive{}, []CloneInfo{}, []Group{}, []Bundle{}}
	for _, p := range r.Primitives {
		if stonith[p.ID] = p.IsStonith(); !stonith[p.ID] {
			kept.Primitives = append(kept.Primitives, p)
		}
	}
	var out report.List
	for _, b := range r.Bundles {
		if b.Member != nil && stonith[*b.Member] {
			out = append(out, omitted("Bundle resource", b.ID, []string{*b.Member}, "bundle resource"))
		} else {
			kept.Bundles = append(kept.Bundles, b)
		}
	}
	gone := map[string][]string{} // fence devices of each omitted group
	for _, g := range r.Groups {
		good, bad := partition(g.Members, stonith)
		switch {
		case len(bad) > 0 && len(good) == 0:
			out = append(out, omitted("Group", g.ID, bad, "group"))
			gone[g.ID] = bad
			continue
		case len(bad) > 0:
			out = append(out, omitted("Group", g.ID, bad, "stonith "+report.Plural(len(bad), "resource")))
			g.Members = good
		}
		kept.Groups = append(kept.Groups, g)
	}
	for _, c := range r.Clones {
		switch {
		case stonith[c.Member]:
			out = append(out, omitted("Clone", c.ID, []string{c.Member}, "clone"))
		case gone[c.Member] != nil:
			out = append(out, omitted("Clone", c.ID, gone[c.Member], "clone"))
		default:
			kept.Clones = append(kept.Clones, c)
		}
	}
	return kept, out
}

// partition splits ids into those that are not set in marked and those that are.
func partition(ids []string, marked map[string]bool) (plain, hit []string) {
	for _, id := range ids {
		if marked[id] {
			hit = append(hit, id)
		} else {
			plain = append(plain, id)
		}
	}
	return plain, hit
}

// Stonith returns only the fence devices in r.
func (r Resources) Stonith() Resources {
	kept := Resources{[]Primitive{}, []CloneInfo{}, []Group{}, []Bundle{}}
	for _, p := range r.Primitives {
		if p.IsStonith() {
			kept.Primitives = append(kept.Primitives, p)
		}
	}
	return kept
}

// Filter returns the resources with the given IDs and their members. If ids is empty, it returns r.
func (r Resources) Filter(ids []string) Resources {
	if len(ids) == 0 {
		return r
	}
	want := map[string]bool{}
	for _, id := range ids {
		want[id] = true
	}
	for _, c := range r.Clones {
		want[c.Member] = want[c.Member] || want[c.ID]
	}
	for _, g := range r.Groups {
		for _, m := range g.Members {
			want[m] = want[m] || want[g.ID]
		}
	}
	kept := Resources{[]Primitive{}, []CloneInfo{}, []Group{}, []Bundle{}}
	for _, b := range r.Bundles {
		if want[b.ID] {
			kept.Bundles = append(kept.Bundles, b)
			if b.Member != nil {
				want[*b.Member] = true
			}
		}
	}
	for _, p := range r.Primitives {
		if want[p.ID] {
			kept.Primitives = append(kept.Primitives, p)
		}
	}
	for _, g := range r.Groups {
		if want[g.ID] {
			kept.Groups = append(kept.Groups, g)
		}
	}
	for _, c := range r.Clones {
		if want[c.ID] {
			kept.Clones = append(kept.Clones, c)
		}
	}
	return kept
}

// Commands returns the pcs commands that recreate the resources.
func (r Resources) Commands() []string {
	var commands []string
	inBundle := map[string]string{}
	for _, b := range r.Bundles {
		if b.Type == nil {
			continue
		}
		commands = append(commands, bundleCommand(b))
		commands = append(commands, descriptionCommand(b.ID, b.Description)...)
		if b.Member != nil {
			inBundle[*b.Member] = b.ID
			if p := r.primitive(*b.Member); p != nil {
				commands = append(commands, primitiveCommands(*p, b.ID)...)
			}
		}
	}
	for _, p := range r.Primitives {
		if inBundle[p.ID] == "" {
			commands = append(commands, primitiveCommands(p, "")...)
		}
	}
	for _, g := range r.Groups {
		commands = append(commands, shell.JoinContinued("pcs resource group add "+edit.ShellQuote(g.ID), "  "+strings.Join(shell.QuoteAll(g.Members), " ")))
		if pairs := nvset.FirstPairs(g.Meta); len(pairs) > 0 {
			commands = append(commands, shell.JoinContinued(pairCommand("resource meta", pairs)+edit.ShellQuote(g.ID),
				"  "+strings.Join(edit.ShellPairs(pairs), " ")))
		}
		commands = append(commands, descriptionCommand(g.ID, g.Description)...)
	}
	for _, c := range r.Clones {
		pairs := nvset.FirstPairs(c.Meta)
		parts := []string{pairCommand("resource clone", pairs) + edit.ShellQuote(c.Member) + " " + edit.ShellQuote(c.ID)}
		if len(pairs) > 0 {
			parts = append(parts, "  meta "+strings.Join(edit.ShellPairs(pairs), " "))
		}
		commands = append(commands, shell.JoinContinued(parts...))
		commands = append(commands, descriptionCommand(c.ID, c.Description)...)
	}
	return commands
}

func descriptionCommand(id string, text *string) []string {
	if text == nil || *text == "" {
		return nil
	}
	args := []string{id, *text}
	if strings.HasPrefix(*text, "-") {
		args = []string{id, "--", *text}
	}
	return []string{"pcs cib element description " + shell.Join(args)}
}

func primitiveCommands(p Primitive, bundle string) []string {
	commandGroup, agent := "resource", p.Agent.Type
	if p.IsStonith() {
		commandGroup = "stonith"
	} else {
		if p.Agent.Provider != nil {
			agent = *p.Agent.Provider + ":" + agent
		}
		agent = p.Agent.Standard + ":" + agent
	}
	parts := []string{fmt.Sprintf("pcs %s create --no-default-ops --force -- %s %s", commandGroup, edit.ShellQuote(p.ID), edit.ShellQuote(agent))}
	if pairs := nvset.FirstPairs(p.Instance); len(pairs) > 0 {
		parts = append(parts, "  "+strings.Join(edit.ShellPairs(pairs), " "))
	}
	if len(p.Operations) > 0 {
		parts = append(parts, "  op")
		for _, op := range p.Operations {
			pairs := append(op.pairs(), edit.OptionalPair("description", op.Description)...)
			options := append(edit.Pairs{pairs[0], {Name: "id", Value: op.ID}}, pairs[1:]...)
			parts = append(parts, "    "+edit.ShellQuote(op.Name)+" "+strings.Join(edit.ShellPairs(options), " "))
		}
	}
	if pairs := nvset.FirstPairs(p.Meta); len(pairs) > 0 {
		parts = append(parts, "  meta "+strings.Join(edit.ShellPairs(pairs), " "))
	}
	if bundle != "" {
		parts = append(parts, "  bundle "+edit.ShellQuote(bundle))
	}
	commands := []string{shell.JoinContinued(parts...)}
	if pairs := nvset.FirstPairs(p.Utilization); len(pairs) > 0 {
		commands = append(commands, shell.JoinContinued(pairCommand("resource utilization", pairs)+edit.ShellQuote(p.ID),
			"  "+strings.Join(edit.ShellPairs(pairs), " ")))
	}
	return append(commands, descriptionCommand(p.ID, p.Description)...)
}

func bundleCommand(b Bundle) string {
	parts := []string{pairCommand("resource bundle create", nvset.FirstPairs(b.Meta)) + edit.ShellQuote(b.ID), "  container " + *b.Type}
	parts = append(parts, "    "+strings.Join(edit.ShellPairs(b.Container.pairs()), " "))
	if b.Network != nil {
		if pairs := b.Network.pairs(); len(pairs) > 0 {
			parts = append(parts, "  network "+strings.Join(edit.ShellPairs(pairs), " "))
		}
	}
	for _, p := range b.Ports {
		parts = append(parts, "  port-map "+strings.Join(edit.ShellPairs(p.pairs()), " "))
	}
	for _, s := range b.Storage {
		parts = append(parts, "  storage-map "+strings.Join(edit.ShellPairs(s.pairs()), " "))
	}
	if pairs := nvset.FirstPairs(b.Meta); len(pairs) > 0 {
		parts = append(parts, "  meta "+strings.Join(edit.ShellPairs(pairs), " "))
	}
	return shell.JoinContinued(parts...)
}

// ResourceGroups returns one line per group, sorted by group ID, that lists the members in order.
func ResourceGroups(r Resources) []string {
	var lines []string
	for _, g := range r.Groups {
		lines = append(lines, g.ID+": "+strings.Join(g.Members, " "))
	}
	sort.Strings(lines)
	return lines
}
