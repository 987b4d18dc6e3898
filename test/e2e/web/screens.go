package web

import (
	"errors"
	"fmt"

	"github.com/chromedp/chromedp"
)

// Screen is a screen or dialog of the web UI, as it appears on the sample cluster.
type Screen struct {
	Name  string   // unique; used in file names and subtest names
	Hash  string   // URL fragment
	Press []string // patterns for the names of the buttons that open the dialog, in order; they must change nothing
	Ready string   // pattern that the page's text matches when the screen has loaded; optional
}

// Screens lists every screen and dialog. The screenshots and the accessibility tests walk through it.
var Screens = []Screen{
	{Name: "overview", Hash: "#/", Ready: "Enter maintenance mode"},

	{Name: "resources", Hash: "#/resources"},
	{Name: "resource", Hash: "#/resource/web_server"},
	{Name: "resource-failed", Hash: "#/resource/mail"},
	{Name: "resource-edit", Hash: "#/resource/web_server", Press: []string{"^Edit"}, Ready: "Edit web_server"},
	{Name: "resource-move", Hash: "#/resource/web_server", Press: []string{"^Move"}, Ready: "Move web_server"},

	{Name: "resource-configuration", Hash: "#/resource/web_server?tab=configuration"},
	{Name: "resource-operation", Hash: "#/resource/web_server?tab=configuration", Press: []string{"^Add operation"}, Ready: "on-fail"},
	{Name: "resource-more", Hash: "#/resource/shop", Press: []string{"^More"}, Ready: "More actions"},
	{Name: "settings-defaults", Hash: "#/settings/defaults"},

	{Name: "constraints", Hash: "#/constraints"},
	{Name: "constraints-edit", Hash: "#/constraints", Press: []string{"^Edit order-db"}, Ready: "See the plan"},
	{Name: "constraints-sets", Hash: "#/constraints", Press: []string{"^Add constraint", "^Order with sets"}, Ready: "Set 1"},

	{Name: "nodes", Hash: "#/nodes"},
	{Name: "nodes-add", Hash: "#/nodes", Press: []string{"^Add node"}, Ready: "See the plan"},
	{Name: "node", Hash: "#/node/node1"},
	{Name: "node-fence", Hash: "#/node/node1", Press: []string{"^Fence"}, Ready: "Type node1 to confirm"},
	{Name: "node-attributes", Hash: "#/node/node1", Press: []string{"^Edit attributes"}, Ready: "See the plan"},
	{Name: "fencing", Hash: "#/fencing"},
	{Name: "fencing-level", Hash: "#/fencing", Press: []string{"^Add level"}, Ready: "See the plan"},

	{Name: "settings-properties", Hash: "#/settings", Ready: "no-quorum-policy"},
	{Name: "settings-links", Hash: "#/settings/links"},
	{Name: "settings-add-link", Hash: "#/settings/links", Press: []string{"^Add link"}, Ready: "See the plan"},
	{Name: "settings-quorum", Hash: "#/settings/quorum"},
	{Name: "settings-add-quorum", Hash: "#/settings/quorum", Press: []string{"^Add quorum device"}, Ready: "See the plan"},
	{Name: "settings-sbd", Hash: "#/settings/sbd"},
	{Name: "settings-enable-sbd", Hash: "#/settings/sbd", Press: []string{"^Enable SBD"}, Ready: "See the plan"},
	{Name: "settings-alerts", Hash: "#/settings/alerts"},
	{Name: "settings-add-alert", Hash: "#/settings/alerts", Press: []string{"^Add alert"}, Ready: "See the plan"},
	{Name: "settings-acls", Hash: "#/settings/acls"},
	{Name: "settings-add-role", Hash: "#/settings/acls", Press: []string{"^Add role"}, Ready: "See the plan"},
	{Name: "settings-permissions", Hash: "#/settings/permissions"},
	{Name: "settings-add-permission", Hash: "#/settings/permissions", Press: []string{"^Add user"}, Ready: "See the plan"},

	{Name: "plan", Hash: "#/node/node1", Press: []string{"^Standby$"}, Ready: "Expected effects"},
	{Name: "create", Hash: "#/create"},
	{Name: "wizard-address", Hash: "#/wizard/address"},
	{Name: "wizard-filesystem", Hash: "#/wizard/filesystem"},
	{Name: "wizard-fencing", Hash: "#/wizard/fencing"},

	{Name: "events", Hash: "#/events", Ready: "Not in use"},
	{Name: "changes", Hash: "#/changes"},

	{Name: "settings-file", Hash: "#/settings/file", Press: []string{"^Edit here$"}, Ready: "Secrets"},
	{Name: "nodes-reboot", Hash: "#/nodes/reboot"},
	{Name: "doctor", Hash: "#/doctor", Ready: `\d+ findings?|No problems found`},
}

// Show closes any open dialog, displays a screen and waits until it has finished rendering.
func (t *Tab) Show(s Screen) error {
	if err := t.show(s); err != nil {
		return fmt.Errorf("show screen %s: %w", s.Name, err)
	}
	return nil
}

func (t *Tab) show(s Screen) error {
	const closeDialogs = `document.querySelectorAll("dialog[open]").forEach((d) => d.close())`
	if _, err := query(t, chromedp.Evaluate[bool](closeDialogs+"; true")); err != nil {
		return err
	}
	if err := t.Screen(s.Hash); err != nil {
		return err
	}
	for _, name := range s.Press {
		if err := errors.Join(t.awaitLoaded(), t.Press("button", name)); err != nil {
			return err
		}
	}
	return errors.Join(t.Await(s.Ready), t.awaitLoaded())
}

// awaitLoaded waits until the screen in the URL has loaded its data and stopped changing.
func (t *Tab) awaitLoaded() error {
	if err := t.awaitRoute(); err != nil {
		return err
	}
	return t.AwaitStable()
}

// awaitRoute waits until the screen in the URL has replaced the previous one.
func (t *Tab) awaitRoute() error {
	const loaded = `document.querySelector("main")?.dataset.loaded === location.hash`
	return t.await(func() error {
		ok, err := query(t, chromedp.Evaluate[bool](loaded))
		if err == nil && !ok {
			err = errors.New("screen has not loaded")
		}
		return err
	})
}
