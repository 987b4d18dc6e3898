package daemons

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/test/safety/histories"
)

// style says how a history mixes activities and faults. Each leads to one of the oracle's classes of periods.
type style int

const (
	withRestarts     style = iota // each activity alone, with a tolerated fault; the history runs twice
	withCommands                  // activities in quick succession, and tolerated faults
	withSingleFaults              // one severe fault at a time
	withOverlaps                  // anything
)

// generator writes a history. Each history uses only a few kinds of activity and fault, and mostly one node and one resource.
// Steps that interact thus meet far more often than they would by chance.
type generator struct {
	*rand.Rand
	layout
	style
	activities []activity
	deck       []int             // the activities that are still to be drawn before any is repeated
	faults     []string          // the kinds of severe fault
	favorites  map[string]string // the value that a placeholder usually has
	steps      []string
	reverts    []string // the steps that would revert earlier ones
	serial     int
}

var allActivities = sync.OnceValue(func() map[string]activity {
	all := commandActivities()
	maps.Copy(all, otherActivities)
	return all
})

// generate returns the history of a seed.
func generate(seed uint64) histories.History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), favorites: map[string]string{}}
	g.style = pick(g, withRestarts, withCommands, withCommands, withSingleFaults, withOverlaps, withOverlaps)
	h := histories.History{Layout: g.randomLayout()}
	var err error
	g.layout, err = parseLayout(h.Layout)
	check(err)
	g.selectActivities()
	for range 1 + g.IntN(2) {
		g.faults = append(g.faults, pick(g, "cut", "cut", "cut", "poweroff", "poweroff", "kill", "breakkey", "hang"))
	}
	for range map[bool]int{true: 4, false: 8}[g.style == withRestarts] + g.IntN(8) {
		g.addEpisode()
	}
	// Whatever state the history has reached, a restart must not change it. No other step in its period can explain an action.
	g.add("settle; " + pick(g, "restart ", "kill ") + pick(g, "all", "all", g.fill("{member}")) + "; settle")
	for len(g.reverts) > 0 {
		g.add(g.takeRevert())
		g.add("settle")
	}
	for _, line := range g.steps {
		h.Steps = append(h.Steps, histories.Split(line))
	}
	return h
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// randomLayout gives most histories to the layouts that the manual recommends.
func (g *generator) randomLayout() histories.Line {
	name := pick(g, "tutorial-pair", "tutorial-pair", "protected-pair", "protected-pair", "protected-pair", "protected-pair", "bmc-trio",
		"bmc-trio", "bmc-trio", "bmc-pair", pick(g, "fabric-pair", "fabric-trio"))
	line := histories.Line{name}
	add := func(condition bool, option string) {
		if condition {
			line = append(line, option)
		}
	}
	hasDatabase, extra := !g.oneIn(3) && name != "tutorial-pair", pick(g, "", "", "", "remote", "guest")
	add(!layouts[name].fabric && !g.oneIn(4), "ip")
	add(layouts[name].isProtected && !g.oneIn(6), "site")
	add(hasDatabase, "database")
	add(hasDatabase && g.oneIn(3), "permanent-scores")
	add(hasDatabase && g.oneIn(4), "scoring-monitor")
	add(extra != "" && layouts[name].hasPowerDevice(), extra)
	add(g.style != withRestarts && g.oneIn(2), "sticky")
	add(g.oneIn(10), "delayed-start")
	add(g.oneIn(4), "token="+pick(g, "1s", "1s", "10s"))
	return append(line, fmt.Sprint("timing=", g.IntN(1000)))
}

// selectActivities selects the activities of some themes, and one or two of any kind. It adds the steps for the themes' settings.
func (g *generator) selectActivities() {
	for _, t := range themes {
		if g.IntN(5) >= 2 {
			continue
		}
		if t.settings != nil {
			setting := g.randomActivity(t.settings)
			g.activities = append(g.activities, setting)
			g.addForm(setting.forms)
			g.add("settle")
		}
		g.activities = append(g.activities, g.randomActivity(t.work))
	}
	for range 1 + g.IntN(2) {
		g.activities = append(g.activities, g.randomActivity(slices.Sorted(maps.Keys(allActivities()))))
	}
}

func (g *generator) randomActivity(names []string) activity {
	total := 0
	for _, name := range names {
		total += allActivities()[name].weight
	}
	n := g.IntN(total)
	return allActivities()[names[slices.IndexFunc(names, func(name string) bool { n -= allActivities()[name].weight; return n < 0 })]]
}

// add adds steps that ";" separates.
func (g *generator) add(steps string) {
	for line := range strings.SplitSeq(steps, ";") {
		line = strings.TrimSpace(line)
		if before, rest, isLocal := strings.Cut(line, "@"); isLocal { // see {local}
			shell, after, _ := strings.Cut(rest, " ")
			line = shell + ": " + before + after
		} else if strings.HasPrefix(line, "pcs ") {
			line = pick(g, "any", "any", "any", pick(g, g.memberNames()...)) + ": " + line
		}
		if line != "settle" || len(g.steps) > 0 && g.steps[len(g.steps)-1] != line {
			g.steps = append(g.steps, line)
		}
	}
}

func (g *generator) takeRevert() string {
	i := g.IntN(len(g.reverts))
	steps := g.reverts[i]
	g.reverts = slices.Delete(g.reverts, i, i+1)
	return steps
}

// addActivity adds an activity, or reverts an earlier one.
func (g *generator) addActivity() {
	if g.IntN(len(g.reverts)+6) >= 6 {
		g.add(g.takeRevert())
		return
	}
	if len(g.deck) == 0 {
		g.deck = g.Perm(len(g.activities))
	}
	forms := g.activities[g.deck[0]].forms
	g.deck = g.deck[1:]
	g.addForm(forms)
}

// addForm adds one of an activity's forms.
func (g *generator) addForm(forms []string) {
	usable := slices.DeleteFunc(slices.Clone(forms), func(form string) bool { return g.lacksDatabase && strings.Contains(form, " db") })
	if len(usable) > 0 {
		forms = usable
	}
	form := strings.Replace(pick(g, forms...), "pcs cluster cib-push {batch}", g.randomBatch(), 1)
	steps, revert, _ := strings.Cut(g.fill(form), " / ")
	if g.add(steps); revert != "" && !slices.Contains(g.reverts, revert) {
		g.reverts = append(g.reverts, revert)
	}
}

// randomBatch returns changes in a file, which are pushed together, as in the tutorials.
func (g *generator) randomBatch() string {
	steps := "pcs cluster cib new.xml"
	for range 2 + g.IntN(2) {
		steps += "; pcs -f new.xml " + g.fill(pick(g, "resource create {creation}", "{change}"))
	}
	return steps + "; " + pick(g, "pcs cluster cib-push new.xml --config / pcs undo --yes", "pcs apply --confirm-within 20s -- cluster cib-push new.xml --config")
}

func (g *generator) addEpisode() {
	pause := func() string { return "wait " + g.randomTime(pick(g, time.Second, 10*time.Second)) }
	switch g.style {
	case withRestarts:
		g.add(g.toleratedFault(true))
		if !g.oneIn(4) {
			g.addActivity()
		}
		g.add("settle")
	case withCommands:
		if g.oneIn(4) {
			g.add(g.toleratedFault(g.oneIn(2)))
		}
		g.addActivity()
		g.add(pick(g, "settle", pause(), pause()))
	case withSingleFaults:
		if g.oneIn(2) {
			g.addActivity()
			g.add(pick(g, "settle", pause()))
			return
		}
		g.add("settle; " + g.severeFault(g.oneIn(3)) + "; " + pause())
		if g.oneIn(2) {
			g.addActivity()
		}
		g.add("settle")
	case withOverlaps:
		for range g.IntN(3) / 2 * (1 + g.IntN(2)) {
			g.add(pick(g, g.severeFault(g.oneIn(2)), g.severeFault(g.oneIn(2)), g.toleratedFault(g.oneIn(2))))
		}
		g.addActivity()
		g.add(pick(g, "settle", pause(), pause(), pause(), pause()))
	}
}

func (g *generator) randomTime(longest time.Duration) string {
	return (10*time.Millisecond + time.Duration(g.Int64N(int64(longest)))).Round(10 * time.Millisecond).String()
}

// trigger returns the options that aim a fault at one of the next agent calls.
func (g *generator) trigger(isAimed bool) string {
	if !isAimed {
		return ""
	}
	return fmt.Sprintf(" when='%d%s'", 1+g.IntN(1+g.IntN(10)), pick(g, "", "", " ends")) + pick(g, "", " after=1ms", " after=50ms")
}

func (g *generator) toleratedFault(isAimed bool) string {
	target, trigger := g.fill("{member}"), g.trigger(isAimed)
	switch g.IntN(10) {
	case 0, 1:
		return "cut " + target + " from=all for=" + g.randomTime(min(g.tolerated()*3/4-10*time.Millisecond, 4*time.Second)) + trigger
	case 2, 3:
		target = "all"
	case 4:
		if g.style != withRestarts {
			return pick(g, "restart "+target+"; status "+pick(g, g.memberNames()...)+" after="+g.randomTime(time.Second/2), "faildisk "+target+" for="+g.randomTime(time.Minute))
		}
	}
	return pick(g, "restart ", "restart ", "kill ") + target + trigger
}

func (g *generator) severeFault(isAimed bool) string {
	hosts := slices.DeleteFunc(g.hostNames(), func(name string) bool { return name == guestNode })
	target, length := pick(g, g.fill("{member}"), g.fill("{member}"), pick(g, hosts...)), pick(g, 2*g.tolerance(), 90*time.Second)
	kind, options := pick(g, g.faults...), " for="+g.randomTime(length)
	switch {
	case kind == "cut" && g.oneIn(3):
		options += " from=" + pick(g, "all", pick(g, slices.DeleteFunc(hosts, func(name string) bool { return name == target })...))
	case kind == "poweroff" && g.oneIn(3):
		options, g.reverts = "", append(g.reverts, "poweron "+target)
	case (kind == "breakkey" || kind == "hang") && !slices.Contains(g.memberNames(), target):
		kind = "poweroff"
	}
	return kind + " " + target + options + g.trigger(isAimed)
}

var placeholder = regexp.MustCompile(`\{[a-z-]+\}`)

// fill replaces the placeholders of a form. Each has the same value throughout the form.
func (g *generator) fill(form string) string {
	values := map[string]string{}
	for placeholder.MatchString(form) {
		form = placeholder.ReplaceAllStringFunc(form, func(name string) string {
			if _, isKnown := values[name]; !isKnown {
				values[name] = g.value(strings.Trim(name, "{}"))
			}
			return values[name]
		})
	}
	return form
}

func (g *generator) value(name string) string {
	usually := func(choices ...string) string {
		if g.favorites[name] == "" {
			g.favorites[name] = pick(g, choices...)
		}
		return pick(g, g.favorites[name], g.favorites[name], pick(g, choices...))
	}
	database := map[bool]string{true: "solo", false: "db"}[g.lacksDatabase]
	switch g.serial++; name {
	case "member":
		return usually(g.memberNames()...)
	case "local":
		return "@{member} "
	case "node":
		return map[bool]string{true: remoteNode, false: "{member}"}[g.remote && g.oneIn(3)]
	case "primitive":
		if g.hasSite {
			return usually("solo", "fs", "web", database, siteServerResource, siteServerResource)
		}
		return usually("solo", "solo", "fs", "web", database)
	case "resource":
		return pick(g, "{primitive}", "{primitive}", "{top}", map[bool]string{true: "vm", false: "{primitive}"}[g.guest])
	case "top":
		tops := []string{"solo", "app", strings.Replace(database, "db", "db-clone", 1)}
		if g.hasSite {
			tops = append(tops, siteGroup, siteGroup)
		}
		return usually(tops...)
	case "new":
		return fmt.Sprint("new", g.serial)
	case "creation":
		return "{new} ocf:sim:service op monitor interval=4s " + usually("", "--group app", "--group extra", "--group extra")
	case "change":
		return pick(g, "resource create {creation}", "resource disable {resource}", "node standby {node}", "resource update {primitive} mode={mode}",
			"resource ban {top} {node}", "property set maintenance-mode=true", "resource unmanage {resource}")
	case "mode":
		return fmt.Sprint("m", g.serial)
	case "on-fail":
		return usually("restart", "stop", "stop", "block", "ignore", "standby", "fence")
	case "start-or-stop":
		return pick(g, "start", "stop")
	case "score":
		return pick(g, "7", "777", "INFINITY")
	case "token":
		return fmt.Sprint(max(g.token, 3*time.Second).Milliseconds() + 100)
	case "ids", "new-ids":
		ids := g.memberIDs()
		if name == "new-ids" {
			ids[g.timing%uint64(len(ids))] += 10 // the change of two IDs at once would end the quorum
		}
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
	}
	panic("unknown placeholder " + name)
}

func TestGenerate_WritesValidFiles(t *testing.T) {
	recommended := 0
	const seeds = 500
	for seed := range uint64(seeds) {
		text := generate(seed).String()
		h, err := histories.Parse(text)
		if err == nil {
			_, _, err = parseHistory(h)
		}
		if err != nil || h.String() != text || generate(seed).String() != text {
			t.Fatalf("the history of seed %d is invalid, or changes when it is read or generated again: %v\n%s", seed, err, text)
		}
		if slices.Contains([]string{"tutorial-pair", "protected-pair", "bmc-trio"}, h.Layout[0]) {
			recommended++
		}
	}
	if recommended < seeds*3/4 {
		t.Errorf("%d of %d histories have a recommended layout, want three quarters", recommended, seeds)
	}
}
