package migration

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graphdiff"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// Replay is the result of running both schedulers on the inputs that Pacemaker has saved.
type Replay struct {
	// NotRun is the reason why no input was replayed, or "".
	NotRun    string `json:"not_run,omitempty"`
	Pacemaker string `json:"pacemaker_version,omitempty"`
	Saved     int    `json:"saved"`    // number of inputs on the node
	Replayed  int    `json:"replayed"` // the sum of Same and the lengths of Different and NotCompared
	Same      int    `json:"same"`
	// SameWithChanges counts the inputs in Same whose transition changes the role of a resource or fences a node.
	SameWithChanges int          `json:"same_with_changes"`
	Different       []Comparison `json:"different"`
	NotCompared     []Comparison `json:"not_compared"`
}

// Comparison is the result for one scheduler input.
type Comparison struct {
	Input string    `json:"input"` // file name
	Time  time.Time `json:"time"`  // execution date; the file's time if it cannot be read
	// Error is the reason why the schedulers could not be compared, or "".
	Error string `json:"error,omitempty"`
	// OnlyPacemaker and OnlyGpcs describe the actions and orderings that only one scheduler has.
	OnlyPacemaker []string `json:"only_pacemaker,omitempty"`
	OnlyGpcs      []string `json:"only_gpcs,omitempty"`
	// Intentional is true if gpcs agrees with Pacemaker once the rules in which it differs on purpose are disabled.
	Intentional bool `json:"intentional,omitempty"`

	// isSame is set only by a completed comparison, so that the zero value never counts as agreement.
	isSame, hasChanges bool
}

// Add records the result for one input.
func (r *Replay) Add(c Comparison) {
	r.Replayed++
	switch {
	case c.Error != "":
		r.NotCompared = append(r.NotCompared, c)
	case !c.isSame:
		r.Different = append(r.Different, c)
	case c.hasChanges:
		r.SameWithChanges++
		r.Same++
	default:
		r.Same++
	}
}

// CompareDecisions schedules doc as a gpcs cluster would at the time at, and compares the result with Pacemaker's
// transition graph for the same input.
func CompareDecisions(input string, doc *cib.Document, at time.Time, pacemakerGraph []byte) Comparison {
	c := Comparison{Input: input, Time: at}
	theirs, err := graphdiff.Parse(pacemakerGraph)
	if err != nil {
		c.Error = "cannot read the transition graph of crm_simulate: " + err.Error()
		return c
	}
	// crm_simulate ignores a change of only the private parameters, so gpcs must ignore it too.
	options := sched.Options{Now: at.Unix(), Sanitized: true}
	result, ours, err := scheduleGraph(doc, options)
	if err != nil {
		c.Error = "the gpcs scheduler failed: " + err.Error()
		return c
	}
	onlyTheirs, onlyOurs := graphdiff.Compare(theirs, ours)
	if onlyTheirs.IsEmpty() && onlyOurs.IsEmpty() {
		c.isSame, c.hasChanges = true, slices.ContainsFunc(ours.Actions, graphdiff.Action.ChangesRole)
		return c
	}
	c.OnlyPacemaker, c.OnlyGpcs = describeExtra(onlyTheirs, nil), describeExtra(onlyOurs, result.Summary)
	options.PacemakerCompat = true
	if _, emulated, err := scheduleGraph(doc, options); err == nil {
		onlyTheirs, onlyOurs = graphdiff.Compare(theirs, emulated)
		c.Intentional = onlyTheirs.IsEmpty() && onlyOurs.IsEmpty()
	}
	return c
}

func scheduleGraph(doc *cib.Document, options sched.Options) (*sched.Result, *graphdiff.Graph, error) {
	result, err := sched.Schedule(doc, options)
	if err != nil {
		return nil, nil, err
	}
	g, err := graphdiff.Parse(result.Graph.XML())
	return result, g, err
}

// describeExtra returns a phrase for each action and ordering. It takes the reasons for the actions from decisions.
func describeExtra(extra graphdiff.Extra, decisions []sched.Decision) (phrases []string) {
	for _, a := range extra.Actions {
		i := slices.IndexFunc(decisions, func(d sched.Decision) bool {
			if d.IsAboutNode() {
				return d.Reason != "" && a.Resource == "" && d.Resource == a.Node
			}
			return d.Reason != "" && model.BaseName(d.Resource) == model.BaseName(a.Resource) && (d.From == a.Node || d.To == a.Node)
		})
		if i >= 0 && a.ChangesRole() {
			phrases = append(phrases, fmt.Sprintf("%s (reason: %s)", a, decisions[i].Reason))
		} else {
			phrases = append(phrases, a.String())
		}
	}
	for _, o := range extra.Orderings {
		phrases = append(phrases, fmt.Sprintf("wait for '%s' before '%s'", o.First, o.Then))
	}
	return phrases
}

// checkReplay adds a finding unless the schedulers agree on every replayed input.
func (m *Result) checkReplay(r *Replay) {
	if m.Replay = r; r != nil && r.Same < r.Replayed {
		m.add(Differs, "SCHEDULER_DECISIONS", "scheduler", fmt.Sprintf("of %s, gpcs decides differently in %d, and %d could not be compared",
			report.Count(r.Replayed, "saved input"), len(r.Different), len(r.NotCompared)), "")
	}
}

// maxPhrases is the number of actions that the text shows for one scheduler and input. The JSON output has all.
const maxPhrases = 8

// text formats the replay for display. Inputs with the same difference are listed together.
func (r *Replay) text() string {
	if r.NotRun != "" {
		return "  Not compared: " + r.NotRun + ".\n"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "  The decisions of gpcs and Pacemaker %s are the same in %d of %s.\n", r.Pacemaker, r.Same, report.Count(r.Replayed, "input"))
	if r.Same > 0 {
		fmt.Fprintf(&b, "  In %d of those, a resource starts, stops or changes its role, or a node is fenced.\n", r.SameWithChanges)
	}
	if r.Replayed < r.Saved {
		fmt.Fprintf(&b, "  Only the newest %d of %d were replayed. To replay all, add --inputs=%d.\n", r.Replayed, r.Saved, r.Saved)
	}
	var details []string
	inputs := map[string][]Comparison{}
	for _, c := range slices.Concat(r.Different, r.NotCompared) {
		text := c.details()
		if inputs[text] == nil {
			details = append(details, text)
		}
		inputs[text] = append(inputs[text], c)
	}
	for _, text := range details {
		newest, more := inputs[text][0], ""
		if n := len(inputs[text]) - 1; n > 0 {
			more = fmt.Sprintf(" and %d older %s", n, report.Plural(n, "input"))
		}
		fmt.Fprintf(&b, "  * %s (%s)%s:\n%s", newest.Input, newest.Time.Format(time.DateTime), more, text)
	}
	return b.String()
}

// details returns the indented lines that explain why an input does not count as the same.
func (c Comparison) details() string {
	if c.Error != "" {
		return "    not compared: " + c.Error + "\n"
	}
	var b strings.Builder
	list := func(scheduler string, phrases []string) {
		for _, phrase := range phrases[:min(len(phrases), maxPhrases)] {
			fmt.Fprintf(&b, "    only %s would %s\n", scheduler, phrase)
		}
		if n := len(phrases) - maxPhrases; n > 0 {
			fmt.Fprintf(&b, "    and %d more for %s; see --output-format=json\n", n, scheduler)
		}
	}
	list("Pacemaker", c.OnlyPacemaker)
	list("gpcs", c.OnlyGpcs)
	if c.Intentional {
		return b.String() + "    -> this follows from an intentional difference; see docs/reference/differences.md in the gpcs manual\n"
	}
	return b.String() + "    -> no intentional difference explains this. Either Pacemaker " + version.Pacemaker +
		", which gpcs follows, differs from your version, or gpcs has a bug\n"
}
