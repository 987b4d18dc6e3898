package daemons

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cli/subcommand"
)

// activity is something that an administrator or a service does.
type activity struct {
	// forms holds the alternatives. In each, ";" separates steps, and "/" the steps that revert them. generator.fill replaces the
	// placeholders.
	forms  []string
	weight int
}

// recipes holds the commands that get arguments of their own, and more weight. Any other command that changes something is drawn
// with the examples from its help, unless omitted gives a reason.
var recipes = map[string]activity{
	"property set":          {[]string{"maintenance-mode=true / pcs property set maintenance-mode=false", "maintenance-mode=true / pcs property unset maintenance-mode", "maintenance-mode=true --for 20s"}, 30},
	"node maintenance":      {[]string{"{node} / pcs node unmaintenance {node}", "{node} / pcs node unmaintenance --all", "{node} --for 20s"}, 15},
	"resource unmanage":     {[]string{"{resource} / pcs resource manage {resource}", "{resource} --monitor / pcs resource manage {resource} --monitor"}, 15},
	"resource refresh":      {[]string{"", "", "{resource}", "node={node}"}, 30},
	"resource cleanup":      {[]string{"", "{resource}", "node={node}"}, 10},
	"cluster stop":          {[]string{"{member} / pcs cluster start {member}", "{member} / pcs cluster start {member}", "{local} / pcs cluster start {member}", "{member} --force / pcs cluster start {member}", "--all / pcs cluster start {member}; pcs cluster start --all", "{local} --pacemaker / pcs cluster start {member}"}, 50},
	"cluster kill":          {[]string{"{local} / pcs cluster start {member}"}, 3},
	"cluster disable":       {[]string{"{member} / pcs cluster enable {member}; pcs cluster start {member}"}, 2},
	"cluster node remove":   {[]string{"node3 / pcs cluster node add node3 --start --enable"}, 5},
	"cluster reboot":        {[]string{"--rolling --yes"}, 2},
	"cluster cib-push":      {[]string{"{batch}"}, 15},
	"cluster config update": {[]string{"totem token={token}"}, 2},
	"node standby":          {[]string{"{node} / pcs node unstandby {node}", "{node} / pcs node unstandby {node}", "{node} --for 20s"}, 12},
	"resource disable":      {[]string{"{resource} / pcs resource enable {resource}", "{resource} / pcs resource enable {resource}", "{resource} --for 20s"}, 10},
	"resource ban":          {[]string{"{top} {node} / pcs resource clear {top}", "db-clone {node} --promoted / pcs resource clear db-clone"}, 8},
	"resource move":         {[]string{"{top} {member}", "db-clone {member} --promoted"}, 5},
	"resource restart":      {[]string{"{resource}", "{resource} {member}"}, 6},
	"resource relocate run": {[]string{"{top}"}, 2},
	"resource update":       {[]string{"{primitive} mode={mode}", "{primitive} op monitor interval=4s on-fail={on-fail}", "{primitive} op monitor interval=4s on-fail={on-fail}", "{primitive} op {start-or-stop} interval=0s on-fail={on-fail}"}, 30},
	"resource meta":         {[]string{"{primitive} allow-migrate=true", "solo allow-migrate=true", "solo allow-migrate=true", "{primitive} migration-threshold=1", "{resource} resource-stickiness={score}"}, 12},
	"resource create":       {[]string{"{creation} / pcs resource delete {new}"}, 8},
	"resource delete":       {[]string{"{primitive}"}, 2},
	"resource clone":        {[]string{"solo / pcs resource unclone solo"}, 1},
	"resource unclone":      {[]string{"solo"}, 1},
	"constraint location":   {[]string{"{top} prefers {member}={score}"}, 5},
	"constraint rule add":   {[]string{"solo-on-node1 score=10 '#uname eq {member}'"}, 1},
	"stonith fence":         {[]string{"{member}"}, 5},
	"stonith confirm":       {[]string{"{member} --force"}, 1},
	"undo":                  {[]string{"--yes"}, 10},
	"apply":                 {[]string{"--confirm-within 20s -- {change}", "--confirm-within 20s -- {change} / pcs apply --confirm"}, 8},
}

// otherActivities holds what is not a command of pcs.
var otherActivities = map[string]activity{
	"crash":    {[]string{"crash {primitive}", "crash {primitive}", "crash db {member}", "fail {primitive} start; crash {primitive}"}, 40},
	"fail":     {[]string{"fail {primitive} stop", "fail {primitive} stop; crash {primitive}", "fail db promote", "fail db demote", "fail {primitive} migrate_to", "fail {primitive} migrate_from"}, 12},
	"renumber": {[]string{"renumber {new-ids} / renumber {ids}"}, 3},
}

// themes lists the work that most often meets faults in practice. A history gets each theme with a chance of 2 in 5, and then one
// activity from each of its lists. Settings affect only later work, so a history begins with them.
var themes = []struct{ settings, work []string }{
	{work: []string{"property set", "node maintenance"}},
	{work: []string{"resource unmanage", "node maintenance", "node standby", "resource disable"}},
	{work: []string{"resource refresh", "resource cleanup"}},
	{work: []string{"cluster stop"}},
	{work: []string{"cluster stop", "cluster kill", "cluster node remove", "cluster reboot", "renumber", "stonith fence"}},
	{work: []string{"undo", "apply", "cluster cib-push"}},
	{settings: []string{"resource update"}, work: []string{"crash", "fail"}},
	{settings: []string{"resource meta"}, work: []string{"node standby", "resource ban", "resource move"}},
}

// omitted holds the reasons why commands are not drawn, by the beginning of their names. A command that is not recorded in the
// history has given its reason in its declaration.
var omitted = map[string]string{
	"booth":                 "no layout has several sites",
	"dr":                    "no layout has several sites",
	"postgresql":            "it needs a real server; see test/safety/nemesis/postgresql",
	"resource bundle":       "it needs a container runtime",
	"resource follow":       "its check needs a real service",
	"application":           "it needs systemd; see TestApplication in test/lab",
	"migrate":               "it needs Pacemaker",
	"cluster edit":          "it needs an editor",
	"config apply":          "it needs a file; cluster cib-push makes the same changes",
	"cluster drill":         "it needs the kernel's firewall",
	"cluster link":          "the simulated hosts have one address",
	"cluster node rename":   "the test knows the hosts by their names",
	"cluster node add":      "it needs a host that the layout lacks, except to revert cluster node remove",
	"cluster node delete":   "it is another name of cluster node remove",
	"cluster auth":          "it reads a password",
	"client":                "it reads a password",
	"host":                  "it would take away the tokens that other commands need",
	"cluster protect":       "the layout sets the fencing, on which the guarantees depend",
	"quorum device":         "the layout sets the fencing, on which the guarantees depend",
	"stonith sbd":           "the layout sets the fencing, on which the guarantees depend",
	"stonith create":        "the layout sets the fencing, on which the guarantees depend",
	"stonith update":        "the layout sets the fencing, on which the guarantees depend",
	"stonith delete":        "the layout sets the fencing, on which the guarantees depend",
	"stonith remove":        "the layout sets the fencing, on which the guarantees depend",
	"stonith disable":       "the layout sets the fencing, on which the guarantees depend",
	"stonith level add":     "the layout sets the fencing, on which the guarantees depend",
	"quorum expected-votes": "it breaks the assumption that all nodes count the same votes",
	"quorum unblock":        "it breaks the assumption that all nodes count the same votes",
}

// exampleNames translates the names in the examples to those of the layouts. It keeps the order of the dependencies.
var exampleNames = strings.NewReplacer("fence-node1", "fence", "db-clone", "db-clone", "db", "solo", "vip", "fs", "frontend", "app",
	"node1", "{member}", "2h", "20s", "30min", "20s", "10min", "1d")

// networkAddress matches the examples that name a host outside the layout.
var networkAddress = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+|://|example\.com`)

// commandActivities returns an activity for each command that changes something and is not omitted, by name.
func commandActivities() map[string]activity {
	all := map[string]activity{}
	subcommand.Walk(commandTree(), func(cmd *subcommand.Command) {
		d := subcommand.DescriptorOf(cmd)
		if !subcommand.HasHandler(cmd) || isReadOnly(d) || d.Hidden || d.ReplacedBy != "" || d.Exempt.History != "" || isOmitted(d.Name) {
			return
		}
		a, hasRecipe := recipes[d.Name]
		if a.forms = slices.Clone(a.forms); !hasRecipe {
			a.weight = 1
			for _, example := range slices.DeleteFunc(slices.Clone(d.Examples), networkAddress.MatchString) {
				a.forms = append(a.forms, exampleNames.Replace(example))
			}
		}
		for i, form := range a.forms {
			a.forms[i] = "pcs " + d.Name + " " + form
		}
		all[d.Name] = a
	})
	return all
}

func isOmitted(name string) bool {
	for prefix := range omitted {
		if name == prefix || strings.HasPrefix(name, prefix+" ") || strings.HasPrefix(name, prefix+"-") {
			return true
		}
	}
	return false
}

func TestRecipes_CoverEveryCommand(t *testing.T) {
	all := commandActivities()
	for name, a := range all {
		if len(a.forms) == 0 {
			t.Errorf("pcs %s has no example that a simulated cluster can run. Add it to recipes, or give a reason in omitted", name)
		}
	}
	for name := range recipes {
		if _, isDrawn := all[name]; !isDrawn {
			t.Errorf("recipes has pcs %s, which is omitted or does not exist", name)
		}
	}
	for prefix := range omitted {
		if cmd, args := subcommand.Resolve(commandTree(), strings.Fields(prefix)); len(args) > 0 && len(cmd.SuggestionsFor(args[0])) == 0 {
			t.Errorf("omitted has pcs %s, which does not exist", prefix)
		}
	}
}
