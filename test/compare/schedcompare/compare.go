package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graphdiff"
	"gpcs/test/compare/parity"
)

// levels lists the parts of the output that are compared, the most important first:
//
//   - end: gpcs fails, panics or hangs.
//   - actions: the resource and fencing actions in the graph, and their nodes.
//   - placement: the status that Pacemaker reads from the CIB that each stack leaves after the transition.
//   - decisions: the transition summary, including its reasons.
//   - before, after: the status that each stack prints before and after the transition.
//   - status: the nodes, resources and failures in the XML output of crm_mon.
//   - notify: the notification variables and host attributes that agents receive.
//   - graph: all actions, including pseudo-actions, and their inputs.
//   - execution: the order in which the simulation runs the actions.
//   - scores: the node scores and promotion scores.
var levels = []string{"end", "actions", "placement", "decisions", "before", "after", "status", "notify", "graph", "execution", "scores"}

// result holds the compared text of each level.
type result map[string]string

// comparison holds the results of both stacks for one input.
type comparison struct {
	real, ours result
	differing  []string // levels
}

// compare runs both stacks on an input. It returns nil if Pacemaker rejects the input.
func (p *pacemaker) compare(in *input) *comparison {
	real := p.simulate(in)
	if !real.OK {
		return nil
	}
	doc := in.doc
	if in.native {
		doc = doc.Copy()
		setOption(doc, "dc-version", "3.0.0-gpcs")
	}
	ours := simulate(runGPCS, cib.Print(doc), in.args, real.Before)
	c := &comparison{real: parseOutput(real), ours: parseOutput(ours)}
	if ours.OK && c.real["after"] != c.ours["after"] { // either the placement differs, or only the way it is printed
		c.real["placement"], c.ours["placement"] = p.statusOf(real.After), p.statusOf(ours.After)
	}
	for _, l := range levels {
		if c.real[l] != c.ours[l] {
			c.differing = append(c.differing, l)
		}
	}
	return c
}

// statusOf returns the status that Pacemaker prints for a saved CIB, or its error.
func (p *pacemaker) statusOf(saved string) string {
	r := parseOutput(p.simulate(&input{doc: parseSaved(saved)}))
	return r["end"] + r["before"]
}

func (p *pacemaker) simulate(in *input) output {
	text := cib.Print(in.doc)
	return p.cached(text, in.args, func() output { return simulate(p.run, text, in.args, "") })
}

// sameOutcome reports whether both stacks run the same actions and reach the same placement.
func (c *comparison) sameOutcome() bool {
	return !slices.ContainsFunc(c.differing, func(l string) bool { return l == "end" || l == "actions" || l == "placement" })
}

var riskyAction = regexp.MustCompile(`^ours: (\S+_(start|promote|migrate_from)_0|stonith\S*) `)

// risky reports whether gpcs starts, promotes or fences something that Pacemaker does not.
func (c *comparison) risky() bool {
	return slices.ContainsFunc(c.lines("actions"), riskyAction.MatchString)
}

// lines returns the lines of a level that only one stack has.
func (c *comparison) lines(level string) []string { return diffLines(c.real[level], c.ours[level]) }

func parseOutput(out output) result {
	if !out.OK {
		return result{"end": out.Summary}
	}
	summary := normalize(anyScoreLine.ReplaceAllString(out.Summary, ""))
	r := result{
		"before":    parity.Block(summary, "Current cluster status:"),
		"decisions": parity.Block(summary, "Transition Summary:"),
		"execution": parity.Block(summary, "Executing Cluster Transition:"),
		"after":     parity.Block(summary, "Revised Cluster Status:"),
		"scores":    scoreLines(out.Summary),
		"status":    statusLines(out.Status),
	}
	_, edges, _ := graphdiff.Canonical(out.Graph)
	_, r["graph"], _ = strings.Cut(edges, "\n") // drop the graph's own attributes, whose names vary between releases
	r["actions"], r["notify"] = actionLines(out.Graph)
	return r
}

// actionLines returns a line for each action of a graph that runs an agent or fences a node, and a line for each
// notification variable and host attribute of those actions.
func actionLines(graph string) (actions, variables string) {
	g, err := graphdiff.Parse([]byte(graph))
	if err != nil {
		return err.Error(), ""
	}
	var names, values []string
	for _, a := range g.Actions {
		name := fmt.Sprint(a.Key, " ", a.Operation, " on ", a.Node)
		names = append(names, name)
		for _, v := range a.Attributes {
			if agentVariable.MatchString(v.Key) {
				words := strings.Fields(v.Value)
				if strings.Contains(v.Key, "_all_") || strings.Contains(v.Key, "_available_") {
					slices.Sort(words) // these lists are in the order of a hash table
				}
				values = append(values, fmt.Sprintf("%s: %s=%q", name, v.Key, strings.Join(words, " ")))
			}
		}
	}
	slices.Sort(names)
	slices.Sort(values)
	return strings.Join(names, "\n"), strings.Join(values, "\n")
}

var agentVariable = regexp.MustCompile(`^CRM_meta_(notify|physical_host|container|clone|promoted_|globally_unique|op_target_rc)`)

// statusLines returns a line for each attribute of the nodes, resources and failures in the XML output of crm_mon.
// Resources are identified by their position, because clone instances have the same ID.
func statusLines(text string) string {
	doc, err := cib.ParseElement([]byte(text))
	if err != nil {
		return text
	}
	var lines []string
	var walk func(path string, e *cib.Element)
	walk = func(path string, e *cib.Element) {
		seen := map[string]int{}
		for _, k := range e.ChildElements() {
			name := k.Tag + "[" + id(k) + cib.Value(k, "op_key") + "]"
			seen[name]++
			name = fmt.Sprint(path, "/", name, seen[name])
			for _, a := range k.Attr {
				if a.Key != "removed" { // 3.0.2 added this synonym of "orphaned"
					lines = append(lines, name+" "+a.Key+"="+a.Value)
				}
			}
			walk(name, k)
		}
	}
	for _, section := range []string{"nodes", "resources", "failures"} {
		walk(section, ensureChild(doc, section))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

var blanks = regexp.MustCompile(`[ \t]+`)

// flags matches a list of flags in parentheses. Their order varies between releases.
var flags = regexp.MustCompile(`\([a-z]+(, [a-z]+)+\)`)

// normalize removes the differences in wording between releases from a summary.
func normalize(text string) string {
	var out []string
	for _, l := range strings.Split(text, "\n") {
		l = strings.TrimRight(l, " \t")
		indent := len(l) - len(strings.TrimLeft(l, " "))
		if l == "" {
			continue
		}
		l = strings.NewReplacer("(maintenance", "(unmanaged", ", maintenance", ", unmanaged",
			" (not installed)", "", " (invalid parameter)", "", " (Not installed)", "", " (Invalid parameter)", "",
			"termination was requested", "fencing was requested").Replace(l)
		l = flags.ReplaceAllStringFunc(l, func(list string) string {
			each := strings.Split(list[1:len(list)-1], ", ")
			slices.Sort(each)
			return "(" + strings.Join(each, ", ") + ")"
		})
		l = l[:indent] + blanks.ReplaceAllString(strings.TrimSpace(l), " ")
		out = append(out, l)
	}
	return strings.Join(out, "\n") + "\n"
}

var (
	scoreLine    = regexp.MustCompile(`^(?:\* )?(?:\S+: )?(\S+) (allocation|promotion) score on (\S+): (\S+)$`)
	anyScoreLine = regexp.MustCompile(`(?m)^(.* (allocation|promotion) score .*|Assignment Scores:|.*Only 'private' parameters.*)$`)
)

// scoreLines returns the sorted score lines without the name of the function that printed them.
func scoreLines(text string) string {
	var out []string
	for _, l := range strings.Split(text, "\n") {
		m := scoreLine.FindStringSubmatch(strings.TrimSpace(l))
		if m != nil && m[3] != "none" {
			out = append(out, strings.Join(m[1:], " "))
		}
	}
	slices.Sort(out)
	return strings.Join(slices.Compact(out), "\n")
}

// diffLines returns the lines that occur in only one of the two texts.
func diffLines(real, ours string) []string {
	count := map[string]int{}
	for _, l := range strings.Split(real, "\n") {
		count[l]++
	}
	for _, l := range strings.Split(ours, "\n") {
		count[l]--
	}
	var out []string
	for l, n := range count {
		switch {
		case n > 0:
			out = append(out, "real: "+l)
		case n < 0:
			out = append(out, "ours: "+l)
		}
	}
	slices.Sort(out)
	return out
}

// save writes an input and the differences that it causes to dir.
func (c *comparison) save(dir string, in *input) {
	check(os.MkdirAll(dir, 0o755))
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s %s\n", in.name, in.description, strings.Join(in.args, " "))
	for _, l := range c.differing {
		fmt.Fprintf(&b, "== %s\n%s\n", l, strings.Join(c.lines(l), "\n"))
	}
	check(os.WriteFile(filepath.Join(dir, "input.xml"), cib.Print(in.doc), 0o644))
	check(os.WriteFile(filepath.Join(dir, "difference"), []byte(b.String()), 0o644))
}
