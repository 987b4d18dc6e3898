package web

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/chromedp"
)

// apply applies the open plan and closes its dialog.
func (s session) apply() {
	s.Helper()
	s.press("button", "^Apply$")
	s.awaitText(`Done\.|The command failed\.`)
	const dialogs = `[...document.querySelectorAll("dialog[open]")].map((d) => d.innerText).join("\n")`
	if text := evaluate[string](s, dialogs); !strings.Contains(text, "Done.") || strings.Contains(text, "The command failed.") {
		s.Fatalf("applying the plan failed: %q", text)
	}
	s.press("button", "^Close$")
}

// evaluate runs JavaScript in the page and returns its result. It waits for the result if that is a promise.
func evaluate[T any](s session, script string) T {
	s.Helper()
	result, err := query(s.Tab, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
	s.must(err)
	return result
}

// cleanUp runs a shell command line on node1 when the test ends.
func cleanUp(t *testing.T, line string) {
	t.Cleanup(func() {
		sh(t, "node1", line)
		awaitSettled(t)
	})
}

// Every choice of every constraint form can be submitted, and creates the constraint that it describes.
func TestConstraints_FormsCreateConstraints(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node1", "for id in a b c; do pcs resource create $id ocf:heartbeat:Dummy --disabled; done; "+
		"pcs resource create p ocf:heartbeat:Stateful promotable --disabled")
	cleanUp(t, "for id in a b c p; do pcs resource delete $id; done")
	s.navigate("#/constraints")
	s.find("heading", "^Add a simple constraint$")
	for _, c := range []struct{ form, choices, want string }{
		{"Location", "a,prefers,node1", "resource 'a' prefers node 'node1'"},
		{"Location", "a,avoids,node2", "resource 'a' avoids node 'node2'"},
		{"Colocation", "a,where,b", "resource 'a' with resource 'b'\n    score=INFINITY"},
		{"Colocation", "c,never where,a", "resource 'c' with resource 'a'\n    score=-INFINITY"},
		{"Colocation", "b,where,p-clone (promoted)", "resource 'b' with Promoted resource 'p-clone'"},
		{"Order", "p-clone (promoted),c", "promote resource 'p-clone' then start resource 'c'"},
		{"Order", "b,a", "start resource 'b' then start resource 'a'"},
	} {
		evaluate[bool](s, fmt.Sprintf(`(() => {
			const form = document.querySelector('form[aria-label="%s constraint"]'), choices = %q.split(",");
			form.querySelectorAll("select").forEach((s, n) => (s.value = [...s.options].find((o) => o.text === choices[n]).value));
			form.querySelector("button").click();
			return true;
		})()`, c.form, c.choices))
		s.apply()
		if out := sh(t, "node1", "pcs constraint"); !strings.Contains(out, c.want) {
			t.Errorf("constraints after submitting %s lack %q:\n%s", c.choices, c.want, out)
		}
	}
}

// Moving the focus out of a field does not move the controls below it, so the first click on them works.
func TestCreate_ClickAfterTyping(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.navigate("#/create")
	const position = `document.querySelector("[name=_place]").getBoundingClientRect().top + scrollY`
	s.find("textbox", "^cidr_netmask$")
	s.must(s.AwaitStable())
	before := evaluate[float64](s, position)
	s.typeText("^cidr_netmask$", "24")
	if after := evaluate[float64](s, position); after != before {
		t.Errorf("focusing a field moved the controls below it from y=%v to y=%v", before, after)
	}
	s.must(s.PressOnce("radio", "^With others"))
	s.find("combobox", "^Group")
}

// The form omits monitors with a check level, and keeps the other monitors when the user modifies one of them.
func TestCreate_Monitors(t *testing.T) {
	tier.Fast(t)
	s := adminSession(t, "node1")
	cleanUp(t, "pcs resource delete resource")
	roles := evaluate[string](s, `import("./fields.js").then((m) => {
		const monitor = (role) => ({ name: "monitor", options: [{ name: "role", value: role }] });
		const fields = m.newOperationFields({ monitors: [monitor("Promoted"), monitor("Unpromoted")] });
		fields.querySelector("input").value = "7s";
		return fields.read().map((o) => o.role).join(" ");
	})`)
	if roles != "Promoted Unpromoted" {
		t.Errorf("roles of the monitors after modifying one = %q, want both roles", roles)
	}

	s.navigate("#/create?kind=any&agent=ocf:heartbeat:nginx")
	s.awaitText("create resource ocf:heartbeat:nginx")
	// With the default file, the probe would find the sample's web server, and the cluster would stop it.
	s.fill("configfile=/etc/nginx/other.conf")
	s.press("", "^Meta attributes$")
	s.fill("target-role=Stopped")
	s.press("button", "^See the plan$")
	s.apply()
	if out := sh(t, "node1", "pcs resource config resource"); strings.Count(out, "monitor:") != 1 || strings.Contains(out, "OCF_CHECK_LEVEL") {
		t.Errorf("want one monitor without a check level:\n%s", out)
	}
}

func TestResource_RemoveOperationAndDelete(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node1", "pcs resource create job ocf:heartbeat:Dummy --no-default-ops op monitor interval=10s monitor interval=20s")
	cleanUp(t, "pcs resource delete job || true")
	s.navigate("#/resource/job?tab=configuration")
	s.press("button", "^Remove monitor 20s$")
	s.apply()
	if out := sh(t, "node1", "pcs resource config job"); strings.Count(out, "monitor:") != 1 {
		t.Errorf("want one monitor after removing the other:\n%s", out)
	}
	s.press("button", "^Edit")
	s.press("button", "^Delete")
	s.apply()
	s.awaitText("Resource job not found")
	s.awaitNoText("Edit job")
}

// Quoting changes a password's text, so the command line must be built from a masked value.
func TestCreate_PreviewMasksQuotedPassword(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	got := evaluate[string](s, `import("./fields.js").then((m) => {
		const form = document.createElement("form");
		form.append(Object.assign(document.createElement("input"), { type: "password", name: "password", value: "it's a" }));
		const preview = m.commandPreview(form, () => ["stonith.update", { stonith_id: "f", instance_attributes: { password: "it's a" } }]);
		return preview.draw().then(() => preview.element.textContent);
	})`)
	if !strings.Contains(got, "password=*****") || strings.Contains(got, "s a") {
		t.Errorf("command line = %q, want a masked password", got)
	}
}

func TestCreate_ShortAgentNameAndIPMIVersion(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.navigate("#/create?kind=any")
	s.fill("agent=nginx")
	s.awaitText(`pcs resource create resource ocf:heartbeat:nginx`)
	s.navigate("#/create?kind=fence&agent=stonith:fence_ipmilan")
	s.awaitText(`pcs stonith create fence fence_ipmilan lanplus=true`)
}

// The API omits a value that is empty.
func TestValueList_ShowsEmptyValue(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	got := evaluate[string](s, `import("./components.js").then((m) => m.valueList([{ name: "fake" }]).textContent)`)
	if got != "fake" {
		t.Errorf("text of an option without a value = %q, want only its name", got)
	}
}
