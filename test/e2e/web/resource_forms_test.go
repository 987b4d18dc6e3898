package web

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/chromedp"
)

// fill sets a control of the topmost dialog, or of the page if no dialog is open. The assignment is NAME=VALUE, and
// applies to the last control with that name.
func (s session) fill(assignment string) {
	s.Helper()
	name, value, _ := strings.Cut(assignment, "=")
	script := fmt.Sprintf(`((name, value) => {
		const top = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document;
		const input = [...top.querySelectorAll("[name]")].findLast((e) => e.name === name && (e.type !== "radio" || e.value === value));
		if (!input) return false;
		if (input.type === "checkbox" || input.type === "radio") input.checked = value !== "false";
		else input.value = value;
		for (const type of ["input", "change"]) input.dispatchEvent(new Event(type, { bubbles: true }));
		return input.type === "checkbox" || input.value === value;
	})(%q, %q)`, name, value)
	s.must(s.await(func() error {
		set, err := query(s.Tab, chromedp.Evaluate[bool](script))
		if err == nil && !set {
			err = fmt.Errorf("no control %q accepts the value %q", name, value)
		}
		return err
	}))
}

// formCase is one change that a user makes in the web UI.
type formCase struct {
	name, hash string
	// steps are separated by "|". A step that starts with "^" presses the button with a matching name, and "plan"
	// submits the form. "$ LINE" runs a shell command line, and "cell RESOURCE NODE_OR_STATE" opens a cell of the
	// overview. Any other step is an argument of session.fill.
	steps string
	// check is a shell command whose output must match the pattern in want. A leading "!" negates the pattern.
	check, want string
}

// runFormCases runs the cases in order, so each can build on the previous ones. It applies the plan that the steps open.
func runFormCases(t *testing.T, cases []formCase) {
	tab := adminSession(t, "node1").Tab
	for _, c := range cases {
		passed := t.Run(c.name, func(t *testing.T) {
			s := session{t, tab}
			s.awaitCurrentConfig()
			s.must(s.Show(Screen{Name: c.name, Hash: c.hash}))
			s.runSteps(c.steps)
			s.apply()
			s.awaitOutput(fixture.Cluster, c.check, regexp.MustCompile(`^!?`).ReplaceAllString(c.want, "${0}(?s)"))
		})
		if !passed {
			return
		}
	}
	// A screen may request a resource just as it is being deleted, which causes a harmless 404.
	deleted := regexp.MustCompile(`status of 404 .*/v1/why/`)
	if problems := slices.DeleteFunc(tab.Problems(), deleted.MatchString); len(problems) > 0 {
		t.Errorf("the browser reported errors: %q", problems)
	}
}

func (s session) runSteps(steps string) {
	s.Helper()
	for step := range strings.SplitSeq(steps, "|") {
		switch {
		case step == "plan":
			s.press("button", "^See the plan$")
		case strings.HasPrefix(step, "^"):
			s.press("button", step)
		case strings.HasPrefix(step, "$ "):
			sh(s.TB, "node1", step[2:])
			s.must(fixture.AwaitIdle("node1", 2*stepTimeout))
			s.awaitCurrentConfig()
			s.must(s.AwaitStable())
		case strings.HasPrefix(step, "cell "):
			words := strings.Fields(step)
			evaluate[bool](s, fmt.Sprintf(`document.querySelector('tr[data-id=%q] td:is([data-node=%[2]q], :has([data-state=%[2]q]))').click(); true`,
				words[1], words[2]))
		default:
			s.fill(step)
		}
	}
}

// createStopped creates disabled resources.
func createStopped(t *testing.T, agent, ids string) {
	sharedCluster(t)
	sh(t, "node1", "for id in "+ids+"; do pcs resource create $id "+agent+" --disabled --no-default-ops; done")
}

func TestResource_ConfigurationForms(t *testing.T) {
	tier.Slow(t)
	createStopped(t, "ocf:heartbeat:Dummy", "a")
	const main, config, show = "#/resource/a", "#/resource/a?tab=configuration", "pcs resource config a"
	runFormCases(t, []formCase{
		{"add operation", config, "^Add operation|interval=77s|_new_name=OCF_CHECK_LEVEL|^Add$|OCF_CHECK_LEVEL=10|plan", show, `interval=77s.*OCF_CHECK_LEVEL=10`},
		{"change second monitor", config, "^Change monitor 77s|interval=78s|on-fail=stop|plan", show, `interval=10s.*interval=78s on-fail=stop.*OCF_CHECK_LEVEL=10`},
		{"add failure threshold", config, "^Change monitor 78s|_new_name=failure-threshold|^Add$|failure-threshold=3|plan", show, `78s.*failure-threshold=3`},
		{"keep failure threshold", config, "^Change monitor 78s|timeout=41s|plan", show, `78s timeout=41s.*failure-threshold=3`},
		{"remove operation", config, "^Remove monitor 78s", show, `!78s`},
		{"set meta", config, "^Change meta|priority=7|_new_name=critical|^Add$|critical=false|plan", show, `critical=false.*priority=7`},
		{"remove meta", config, "^Change meta|priority=|plan", show, `!priority`},
		{"utilization", config, "^Change utilization|cpu=2|plan", show, `cpu=2`},
		{"edit", config, "^Change parameters|state=/run/a.state|failure-timeout=5min|plan", show, `state=/run/a.state.*failure-timeout=5min`},
		{"follow check", main, "^More|^Follow a check|check_id=probe|command=true|plan", "pcs resource config a probe", `follow-check=probe.*command=true`},
		{"delete check", "#/resource/probe-clone", "^More|^Delete$", "pcs resource config", `!probe`},
		{"unmanage", main, "^More|^Unmanage|with_monitor=true|plan", show, `is-managed=false.*enabled=0`},
		{"manage", main, "^Manage|plan", show, `!is-managed=false|enabled=0`},
		{"ban", main, "^More|^Ban|node=node2|lifetime=PT1H|plan", "pcs constraint --full", `cli-ban-a-on-node2.*date lt`},
		{"clear", main, "^Clear$", "pcs constraint --full", `!cli-ban`},
		{"delete", main, "^More|^Delete$", "pcs resource config", `!Resource: a `},
	})
}

func TestResource_FileForms(t *testing.T) {
	tier.Slow(t)
	createStopped(t, "ocf:heartbeat:Dummy", "a")
	sh(t, "node1", "pcs resource files add a /opt/a.conf && echo first >/opt/a.conf")
	defer sh(t, "node1", "pcs resource files remove a /opt/a.conf")
	const compare = "pcs resource files diff a"
	runFormCases(t, []formCase{
		{"copy", "#/resource/a", "^More|^Copy files|from=node1|plan", compare, `node2 have the same files`},
		{"restore", "#/resource/a", "^More|^Restore files|plan", compare, `a.conf is missing on node2`},
		{"delete", "#/resource/a", "^More|^Delete$", "pcs resource config", `!Resource: a `},
	})
}

func TestResource_GroupAndCloneForms(t *testing.T) {
	tier.Slow(t)
	createStopped(t, "ocf:heartbeat:Stateful", "a b c")
	const group, groups, all = "#/resource/g", "pcs resource group list", "pcs resource config"
	runFormCases(t, []formCase{
		{"create group", "#/create", "^Group existing|group_id=g|resource_id_list=b|^Add to|resource_id_list=a|plan", groups, `g: b a\n`},
		{"add member", group, "^Add members|resource_id_list=c|adjacent_resource_id=a|plan", groups, `g: b c a\n`},
		{"move up", group, "^Up: a$", groups, `g: b a c\n`},
		{"move down", group, "^Down: b$", groups, `g: a b c\n`},
		{"remove member", group, "^Remove a from", groups, `g: b c\n`},
		{"join group", "#/resource/a", "^More|^Add to group|group_id=g|plan", groups, `g: b c a\n`},
		{"ungroup", group, "^More|^Ungroup$", groups, `!g: `},
		{"clone", "#/resource/a", "^More|^Clone|clone-max=2|plan", all, `Clone: a-clone\s+Meta[^:]*:[^\n]*\s+clone-max=2`},
		{"clone options", "#/resource/a-clone?tab=configuration", "^Change meta|interleave=true|plan", "pcs resource config a-clone", `interleave=true`},
		{"unclone", "#/resource/a-clone", "^More|^Unclone$", all, `!Clone: a-clone`},
		{"promotable", "#/resource/b", "^More|^Make promotable|plan", "pcs resource config b-clone", `promotable=true`},
		{"create promotable", "#/create?kind=any&agent=ocf:heartbeat:Stateful", "_name=d|_place=promotable|target-role=Stopped|plan",
			"pcs resource config d-clone", `promotable=true`},
	})
}

func TestCreate_PostgreSQL(t *testing.T) {
	tier.Slow(t)
	sharedCluster(t)
	t.Cleanup(func() {
		sh(t, "node1", "pcs resource delete pg-ip pg-clone --no-stop; pcs property set maintenance-mode=")
	})
	sh(t, "node1", "pcs property set maintenance-mode=true") // the nodes have no database
	runFormCases(t, []formCase{{"create", "#/create?kind=postgresql", "resource_id=pg|ip=192.168.1.203|synchronous=if-possible|plan",
		"pcs cluster cib | grep -q replication_password || { pcs resource config pg-clone; pcs resource config pg-ip; }",
		`notify=true.*synchronous=if-possible.*ip=192.168.1.203`}})

	s := adminSession(t, "node1")
	s.navigate("#/resource/pg-clone")
	s.awaitText("Replication")
	const buttons = `Promise.all([import("./resource-actions.js"), import("./live.js")]).then(async ([actions, {live}]) =>
		actions.actionButtons({id: "pg-clone", kind: "clone"}, {nodes: ["node1"], managed: true}, await live.config())
			.flat().map((b) => b?.textContent).join())`
	if labels := evaluate[string](s, buttons); !strings.Contains(labels, ",Rolling restart,") || strings.Contains(labels, ",Restart,") {
		t.Errorf("the buttons of a running database are %s, want only a rolling restart", labels)
	}
	s.runSteps("^More|^Adopt data|node=node1|plan")
	s.awaitText("cannot adopt the data on node1 for 'pg': it is unmanaged or in maintenance mode")
}

func TestResource_Switchover(t *testing.T) {
	tier.Slow(t)
	sharedCluster(t)
	awaitSettled(t)
	promoted := regexp.MustCompile(`Promoted: \[ (\S+) \]`).FindStringSubmatch(sh(t, "node1", "pcs status resources"))
	if promoted == nil {
		t.Fatal("the sample's promotable clone is not promoted")
	}
	from, to := promoted[1], "node2"
	if from == to {
		to = "node3"
	}
	const check = "pcs constraint --full | grep -c switchover; pcs status resources"
	runFormCases(t, []formCase{
		{"over", "#/resource/db-clone", "^Switch over to " + to, check, `^0\n.*Promoted: \[ ` + to},
		{"back", "#/resource/db-clone", `^Switch over \.\.\.|node=` + from + "|plan", check, `^0\n.*Promoted: \[ ` + from},
	})
	awaitSettled(t)
}

func TestConstraints_AllKinds(t *testing.T) {
	tier.Slow(t)
	createStopped(t, "ocf:heartbeat:Dummy", "a b c")
	const screen, add, list = "#/constraints", "^Add constraint|", "pcs constraint --full"
	const twoSets = "ids=b|^Add to|ids=c|^Add to|ids=a|^Add to|^Remove c$|^Move a up$|sequential=false|" +
		"^Add a set|^Remove this set|^Add a set|ids=c|"
	runFormCases(t, []formCase{
		{"location", "#/resource/a?tab=constraints", add + `^Location \.|_node=node2|score=-20|plan`, list, `'a' avoids node 'node2' with score 20`},
		{"location with role", screen, add + `^Location \.|resource_id=db-clone|_node=node2|score=0|role=Promoted|plan`, list,
			`role=Promoted score=0.*#uname eq node2`},
		{"rule", screen, add + "^Location with a rule|resource_id=b|rule=not_defined pingd|score=-5|constraint_id=ping|plan", list,
			`id: ping.*score=-5.*not_defined pingd`},
		{"colocation", screen, add + `^Colocation \.|resource_id=a|with_resource_id=db-clone|with_resource_role=Promoted|score=5|plan`,
			list, `'a' with Promoted resource 'db-clone'.*score=5`},
		{"order", screen, add +
			`^Order \.|first_resource_id=db-clone|first_action=promote|then_resource_id=a|kind=Optional|symmetrical=false|plan`, list,
			`promote resource 'db-clone' then start resource 'a'[^\n]*\s+symmetrical=0 kind=Optional`},
		{"ticket", screen, add + `^Ticket \.|resource_id=a|ticket_key=east|loss-policy=freeze|plan`, list, `'a' depends on ticket 'east'.*loss-policy=freeze`},
		{"colocation sets", screen, add + "^Colocation with sets|" + twoSets + "score=9|plan", "pcs constraint colocation", `score=9.*'a', 'b'\s+sequential=0.*'c'`},
		{"order sets", screen, add + "^Order with sets|" + twoSets + "kind=Serialize|id=serial|plan", "pcs constraint order",
			`kind=Serialize.*'a', 'b'\s+sequential=0.*'c'`},
		{"ticket sets", screen, add + "^Ticket with sets|ids=b|^Add to|ids=c|ticket=west|plan", "pcs constraint ticket", `ticket=west.*'b', 'c'`},
		{"edit location", screen, "^Edit location-a-node2|score=7|plan", list, `'a' prefers node 'node2' with score 7`},
		{"edit rule", screen, "^Edit ping$|score=-6|plan", list, `id: ping.*score=-6.*not_defined pingd`},
		{"edit colocation", screen, "^Edit colocation-a-db|score=6|plan", list, `'a' with Promoted resource 'db-clone'[^\n]*\s+score=6`},
		{"edit order", screen, "^Edit order-db-clone-a|kind=Mandatory|plan", list,
			`promote resource 'db-clone' then start resource 'a'[^\n]*\s+symmetrical=0 kind=Mandatory`},
		{"edit ticket", screen, "^Edit ticket-east|ticket_key=north|plan", list, `'a' depends on ticket 'north'.*loss-policy=freeze`},
		{"edit sets", screen, "^Edit serial$|kind=Optional|plan", "pcs constraint order", `Set Constraint:\s+kind=Optional.*'a', 'b'\s+sequential=0.*'c'`},
		{"remove sets", screen, "^Remove serial$", list, `!serial`},
		{"remove from resource", "#/resource/b?tab=constraints", "^Remove ping$", list, `!pingd`},
		{"clear ordering", screen, "^Clear ordering|resource_id_list=a|plan", "pcs constraint order", `!'a'`},
	})
}

func TestTagsAndDefaults_Forms(t *testing.T) {
	tier.Slow(t)
	createStopped(t, "ocf:heartbeat:Dummy", "a b")
	const tags, defaults = "#/constraints", "#/settings/defaults"
	runFormCases(t, []formCase{
		{"create tag", tags, "^Create tag|tag_id=t|idref_list=a|plan", "pcs tag", `^t\s+a$`},
		{"change tag", tags, "^Change t |idref_add=b|idref_remove=a|plan", "pcs tag", `^t\s+b$`},
		{"enable tag", tags, "^Enable t$", "pcs resource config b", `!Stopped`},
		{"disable tag", tags, "^Disable t$", "pcs resource config b", `Stopped`},
		{"remove tag", tags, "^Remove t$", "pcs tag", `^$`},
		{"add defaults", defaults, "^Add resource defaults|priority=3|nvset_rule=resource ::Delay|id=r|plan", "pcs resource defaults",
			`r\s+priority=3.*resource ::Delay`},
		{"change defaults", defaults, "^Change r |priority=4|plan", "pcs resource defaults", `priority=4`},
		{"remove defaults", defaults, "^Remove r$", "pcs resource defaults", `!priority`},
		{"add operation defaults", defaults, "^Add operation defaults|timeout=45s|id=o|plan", "pcs resource op defaults", `timeout=45s`},
		{"change operation defaults", defaults, "^Change o |timeout=46s|plan", "pcs resource op defaults", `timeout=46s`},
		{"remove operation defaults", defaults, "^Remove o$", "pcs resource op defaults", `!timeout`},
	})
}

// A rejected value is reported at its field, which gets the focus. The plan dialog does not open.
func TestForm_ErrorAtField(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.navigate("#/resource/backup?tab=configuration")
	s.runSteps("^Add operation|interval=99s|timeout=soon|plan")
	s.awaitText("'soon' is not a valid timeout")
	const state = `[document.activeElement.name, document.activeElement.ariaInvalid, document.querySelectorAll("dialog[open]").length].join()`
	s.awaitScript(state, "timeout,true,1")
	s.fill("timeout=5s")
	s.awaitNoText("not a valid timeout")
}
