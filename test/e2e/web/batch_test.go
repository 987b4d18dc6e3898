package web

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/chromedp"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// awaitNodeOutput waits until the output of a shell command on a node matches a regular expression.
func awaitNodeOutput(t *testing.T, c *failover.Cluster, node, line, pattern string) {
	t.Helper()
	var out string
	if err := wait.Poll(2*stepTimeout, stepTimeout/100, func() error {
		if out, _ = c.Sh(node, line); !regexp.MustCompile(pattern).MatchString(out) {
			return context.DeadlineExceeded
		}
		return nil
	}); err != nil {
		t.Fatalf("%s printed %q, want a match for %q", line, out, pattern)
	}
}

// typeChoice types into a select, or into a text field with suggestions.
func (s session) typeChoice(name, text string) {
	s.Helper()
	s.must(s.withElement("combobox", name, func(ctx context.Context, target *chromedp.Target, id cdp.BackendNodeID) error {
		if _, err := cdp.Call(ctx, target, dom.Focus, dom.FocusParams{BackendNodeID: id}); err != nil {
			return err
		}
		return chromedp.Do(ctx, chromedp.KeyEvent(text))
	}))
}

func (s session) browserStorage() string {
	s.Helper()
	text, err := query(s.Tab, chromedp.Evaluate[string](`JSON.stringify([sessionStorage, localStorage])`))
	s.must(err)
	return text
}

// planDummyWithAddress fills in the virtual IP wizard and opens its plan.
func (s session) planDummyWithAddress() {
	s.Helper()
	s.navigate("#/wizard/address")
	s.typeText(`^ip\b`, failover.VIP[:strings.LastIndex(failover.VIP, ".")]+".201")
	s.typeChoice("^Service agent", "ocf:heartbeat:Dummy")
	s.typeText("^Service resource name", "worker")
	s.press("button", "^See the plan$")
}

// addWizardToBatch adds a wizard's plan to the batch. It waits for the screen that the wizard opens next, because that
// navigation would replace one that the test starts earlier.
func (s session) addWizardToBatch() {
	s.Helper()
	s.press("button", "^Add to batch$")
	s.find("button", "^Group existing resources")
}

func TestBatch_AppliesDependentEditsAsOneChange(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	before := fixture.configuration
	cleanUp(t, "pcs apply --confirm || true")
	s.planDummyWithAddress()
	s.addWizardToBatch()
	s.awaitText("Batch of 2 edits")
	s.previewStandby()
	s.press("button", "^Add to batch$")
	s.awaitText("Batch of 3 edits")

	// The form offers a resource that does not exist yet but that the pending batch creates.
	_, err := query(s.Tab, chromedp.Evaluate[bool](`import("./form.js").then((m) => m.formDialog("constraint.colocation.create",
		{ fixed: { with_resource_id: "shop" }, fields: [{ name: "resource_id", label: "Follower" }] })); true`))
	s.must(err)
	s.typeChoice("^Follower", "service")
	s.press("button", "^See the plan$")
	s.awaitText("depends on the batch")
	s.press("button", "^Add to batch$")
	s.awaitText("Batch of 4 edits")

	s.must(s.Do(chromedp.Reload()))
	s.press("DisclosureTriangle", "^Batch of 4 edits")
	s.press("button", "^Remove edit 3$")
	s.awaitText("Batch of 3 edits")
	s.checkAudit("batch tray")
	if got := sh(t, "node1", queryConfiguration); got != before {
		t.Fatalf("collecting edits changed the configuration to:\n%s", got)
	}
	s.press("button", "^Review and apply$")
	s.press("checkbox", "^Roll back unless")
	s.checkAudit("batch plan")
	s.press("button", "^Apply$")
	s.awaitText(`(?s)Done\..*rolled back in 5m0s`)
	s.awaitNoText("Batch of")
	s.press("button", "^Close$")
	s.find("button", "^Roll back now$")
	s.checkAudit("confirmation banner")
	sh(t, "node1", "pcs apply --confirm")
	awaitNodeOutput(t, fixture.Cluster, "node1", "pcs history --since 1h",
		`create virtual_ip-2 .* && pcs resource create worker .* && pcs constraint colocation add service`)
	awaitNodeOutput(t, fixture.Cluster, "node1", "pcs resource status", `worker.*Started`)
	if got := sh(t, "node1", queryConfiguration); strings.Contains(got, `name="standby"`) {
		t.Errorf("the removed edit was applied:\n%s", got)
	}
	if problems := s.Problems(); len(problems) > 0 {
		t.Errorf("browser errors: %q", problems)
	}
}

func TestBatch_Discard(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.previewStandby()
	s.runSteps("^Add to batch$|^Discard$")
	s.checkAudit("discard dialog")
	s.runSteps("^Keep$")
	s.awaitText("Batch of 1 edit")
	s.runSteps("^Discard$|^Discard the batch$")
	s.awaitNoText("Batch of")
	if got := sh(t, "node1", queryConfiguration); got != fixture.configuration {
		t.Errorf("a discarded batch changed the configuration to:\n%s", got)
	}
}

// planSharedFenceDevice fills in the fencing wizard for one shared device and opens its plan.
func (s session) planSharedFenceDevice(address, user, password string) {
	s.Helper()
	s.navigate("#/wizard/fencing")
	s.press("radio", "^One shared device")
	s.typeText(`^ip\b`, address)
	s.typeText(`^username\b`, user)
	s.typeText(`^password( \(required\))?$`, password)
	s.typeChoice(`^lanplus`, "true")
	s.typeText("^Plug or VM name of node2", "vm2")
	s.press("button", "^See the plan$")
}

func TestBatch_KeepsPasswordsOutOfStorageAndEndsAtLogout(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.planSharedFenceDevice(sandbox.BMCAddress(1), sandbox.BMCUser, "Tulip-4711")
	s.addWizardToBatch()
	s.awaitText("Batch of 2 edits")
	if stored := s.browserStorage(); strings.Contains(stored, "Tulip") || !strings.Contains(stored, "stonith create") {
		t.Errorf("browser storage = %s, want the batch without its password", stored)
	}
	s.must(s.Do(chromedp.Reload()))
	s.awaitText("The password was not kept")
	if !s.findAny("button", "^Review and apply$").Disabled {
		t.Error("a batch that has lost a password can be applied")
	}
	s.press("", "^hacluster$")
	s.press("button", "^Log out$")
	s.find("button", "^Log in$")
	if stored := s.browserStorage(); strings.Contains(stored, "gpcs-batch") {
		t.Errorf("browser storage after logout = %s, want no batch", stored)
	}
}

func TestWizards_FileSystemAndSharedFenceDevice(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	for _, node := range fixture.Nodes() { // the agent requires modprobe, although tmpfs needs no module
		sh(t, node, "command -v modprobe || ln -s /bin/true /usr/sbin/modprobe")
		defer sh(t, node, `[ "$(readlink /usr/sbin/modprobe)" != /bin/true ] || rm /usr/sbin/modprobe`)
	}
	s.navigate("#/wizard/filesystem")
	s.typeText(`^device\b`, "none")
	s.typeText(`^directory\b`, "/mnt/wizard")
	s.typeText(`^fstype\b`, "tmpfs")
	s.typeChoice("^Service agent", "ocf:heartbeat:Dummy")
	s.typeText("^Service resource name", "cart")
	s.press("button", "^See the plan$")
	s.awaitText(`Edit 2: 'cart' already exists`)
	s.press("button", "^Cancel$")
	s.typeText("^Service resource name", "reader")
	s.press("button", "^See the plan$")
	s.apply()
	awaitNodeOutput(t, fixture.Cluster, "node1", "pcs resource status", `(?s)Group: service.*data.*Started.*reader.*Started`)
	sh(t, "node1", "pcs resource delete service")

	s.planSharedFenceDevice(sandbox.BMCAddress(1), sandbox.BMCUser, sandbox.BMCPassword)
	s.apply()
	awaitNodeOutput(t, fixture.Cluster, "node1", "pcs stonith config fence", `pcmk_host_map="?node1:node1;node2:vm2;node3:node3`)
}
