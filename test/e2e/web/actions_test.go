package web

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/tier"
)

const history = "pcs history --since 1h"

// createJob is a step that creates the resource job, which starts on node1.
const createJob = "$ pcs resource create job ocf:heartbeat:Dummy --disabled && pcs constraint location job prefers node1=10 && pcs resource enable job|"

func TestResource_Actions(t *testing.T) {
	tier.Slow(t)
	const screen, status = "#/resource/job", "pcs resource status job"
	const fail, failures = "$ crm_resource --fail -r job -N node3|", "pcs resource failcount show job"
	runFormCases(t, []formCase{
		{"move from a cell", "#/", createJob + "cell job node2|^Move here$", status, `Started node2`},
		{"move", screen, "^Move|^Move here$", status, `Started node1`},
		{"restart", screen, "^Restart$", history, `pcs resource restart job`},
		{"refresh", screen, "^More|^Refresh$", history, `pcs resource refresh job`},
		{"clean up from a cell", "#/", "cell mail failed|^Clean up$", history, `pcs resource cleanup mail node=node`},
		{"clean up from an alarm", "#/", "$ pcs resource disable mail --wait=120 && pcs resource cleanup mail|" +
			"$ pcs resource move job node3|" + fail + "^Clean up$", failures, `No failcounts`},
		{"edit a group", "#/resource/shop", "^Edit|priority=4|plan", "pcs resource config shop", `priority=4`},
		{"undo a deletion", screen, "$ pcs resource delete job|^Undo$", "pcs resource config", `Resource: job `},
	})
}

func TestCreate_Placements(t *testing.T) {
	tier.Slow(t)
	const dummy, stopped = "#/create?kind=any&agent=ocf:heartbeat:Dummy", "|target-role=Stopped|plan"
	runFormCases(t, []formCase{
		{"virtual IP", "#/create", "_name=vip|ip=192.168.1.202" + stopped, "pcs resource config vip", `IPaddr2.*ip=192.168.1.202`},
		{"in a group", dummy, "_name=a|_place=group|_group=shop" + stopped, "pcs resource group list", `shop: cart payments a`},
		{"clone", dummy, "_name=b|_place=clone" + stopped, "pcs resource config b-clone", `Clone: b-clone`},
	})
}

func TestFenceDevice_Forms(t *testing.T) {
	tier.Slow(t)
	const screen, config, show = "#/resource/spare", "#/resource/spare?tab=configuration", "pcs stonith config spare"
	create := fmt.Sprintf("_name=spare|ip=%s|username=%s|password=%s|lanplus=true|pcmk_host_list=node3|plan",
		sandbox.BMCAddress(3), sandbox.BMCUser, sandbox.BMCPassword)
	runFormCases(t, []formCase{
		{"create", "#/create?kind=fence&agent=stonith:fence_ipmilan", create, show, `pcmk_host_list=node3`},
		// The form never receives the password, and must not remove it.
		{"edit", screen, "^Edit|pcmk_host_list=node2|plan", show, `password=` + sandbox.BMCPassword + `.*pcmk_host_list=node2`},
		{"clean up", screen, "$ crm_resource --fail -r spare -N $(crm_resource -W -Q -r spare)|^Clean up$", "pcs resource failcount show", `!spare`},
		{"disable", screen, "^Disable$", show, `target-role=Stopped`},
		{"enable", screen, "^Enable$", show, `!target-role=Stopped`},
		{"end a timed disable", screen, "$ pcs stonith disable spare --for 1h|^End now$", show, `!target-role=Stopped`},
		{"meta", config, "^Change meta|priority=3|plan", show, `priority=3`},
		{"add operation", config, "^Add operation|name=start|interval=0s|timeout=77s|plan", show, `timeout=77s`},
		{"change operation", config, "^Change start|timeout=78s|plan", show, `timeout=78s`},
		{"remove operation", config, "^Remove start", show, `!78s`},
		{"delete", screen, "^Edit|^Delete", "pcs stonith config", `!spare`},
	})
}

// The button on an alarm or on an expiring override clears the reported condition.
func TestOverview_AlarmAndOverrideButtons(t *testing.T) {
	tier.Slow(t)
	sharedCluster(t)
	cleanUp(t, "pcs cluster start node3 --wait")
	const job, node, properties = "pcs resource config job", "pcs node attribute node3", "pcs property config"
	runFormCases(t, []formCase{
		{"manage", "#/", createJob + "$ pcs resource unmanage job|^Manage$", job, `!is-managed=false`},
		{"clear ban", "#/", "$ for n in 1 2 3; do pcs resource ban job node$n; done|^Delete constraint$", "pcs resource status job", `Started`},
		{"enable", "#/", "$ pcs constraint colocation add job with backup|^Enable backup$", "pcs resource status job", `Started`},
		{"leave maintenance", "#/", "$ pcs node maintenance node3|^Leave maintenance$", node, `!maintenance=on`},
		{"turn off", "#/", "$ pcs property set maintenance-mode=true|^Turn off$", properties, `maintenance-mode=false`},
		{"end standby", "#/", "$ pcs node standby node3 --for 1h|^End now$", node, `!standby=on`},
		{"end maintenance mode", "#/", "$ pcs property set maintenance-mode=true --for 1h|^End now$", properties, `!maintenance-mode=true`},
		{"end disable", "#/", "$ pcs resource disable job --for 1h|^End now$", job, `!target-role=Stopped`},
		{"end unmanage", "#/", "$ pcs resource unmanage job --for 1h|^End now$", job, `!is-managed=false`},
		{"start node", "#/", "$ pcs cluster stop node3|^Start node3$", "pcs status nodes", `Online: node1 node2 node3`},
	})
}

// A rejected command runs only after the user has previewed it with the force option.
func TestPlan_Force(t *testing.T) {
	tier.Slow(t)
	runFormCases(t, []formCase{
		{"invalid property value", "#/settings", "^Edit batch-limit$|batch-limit=many|plan|^Override and preview$", "pcs property config", `batch-limit=many`},
		{"duplicate constraint", "#/constraints",
			`^Add constraint|^Colocation \.|resource_id=web_server|with_resource_id=virtual_ip|score=5|plan|^Override and preview$`,
			"pcs constraint colocation", `score=5`},
	})
}

// awaitRows waits until the overview shows exactly the given resources.
func (s session) awaitRows(want ...string) {
	s.Helper()
	s.must(s.await(func() error {
		m, err := s.Matrix()
		if got := slices.Sorted(maps.Keys(m)); err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("rows of the overview = %q, want %q", got, want)
		}
		return err
	}))
}

// The filter and theme controls work. They change only what is displayed.
func TestView_FiltersAndTheme(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.press("button", "^Members of shop$")
	s.awaitScript(`String(document.querySelector("tr[data-id=cart]"))`, "null")
	s.press("searchbox", "^Filter by")
	s.must(s.Key("cart"))
	s.awaitRows("cart", "shop")

	s.press("", "^hacluster$")
	s.press("radio", "^Dark$")
	s.awaitScript(`document.documentElement.dataset.scheme + " " + localStorage.getItem("gpcs-colours")`, "dark dark")
	s.press("radio", "^System$")
	s.must(s.Key("\x1b"))

	sh(t, "node1", "pcs resource meta backup priority=4711")
	s.navigate("#/events")
	s.awaitText("priority=4711")
	s.fill("resource=cart")
	s.awaitNoText("priority=4711")
	s.fill("resource=backup")
	s.awaitText("priority=4711")
	s.fill("user=nobody")
	s.awaitText("No events match the filter")

	s.navigate("#/changes")
	s.press("DisclosureTriangle", "priority=4711")
	s.press("button", "^View configuration$")
	s.awaitText(`(?s)Configuration after.*web_server`)
	s.checkAudit("configuration after a change")
	if text := evaluate[string](s, `document.querySelector("dialog[open] pre").innerText`); !strings.Contains(text, "4711") {
		t.Errorf("the configuration after the change lacks its value:\n%s", text)
	}
}
