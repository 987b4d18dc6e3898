package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"testing"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// status is the part of the "pcs status" output that the tests compare with the UI.
type status struct {
	Nodes []struct {
		Name, State     string
		Online, Standby bool
	}
	Resources []resource
}

type resource struct {
	ID, Kind, Role string
	Nodes          []string
	Failed         bool
	Children       []resource
}

func statusOn(node string) (s status, err error) {
	out, err := fixture.Sh(node, "pcs status --output-format=json")
	if err == nil {
		err = json.Unmarshal([]byte(out), &s)
	}
	return s, err
}

// runsOn returns the nodes on which a resource is active.
func (s status) runsOn(id string) []string {
	var find func(list []resource) []string
	find = func(list []resource) []string {
		for _, r := range list {
			if r.ID == id {
				return r.Nodes
			}
			if nodes := find(r.Children); nodes != nil {
				return nodes
			}
		}
		return nil
	}
	return find(s.Resources)
}

// When a node fails, the open overview shows the failure. It then shows the recovered resources, without a reload.
func TestOverview_ShowsFailover(t *testing.T) {
	tier.Fast(t)
	s := adminSession(t, "node1")
	if now, err := statusOn("node1"); err != nil || !slices.Contains(now.runsOn("virtual_ip"), "node3") {
		sh(t, "node1", "pcs resource move virtual_ip node3")
	}
	awaitSettled(t)
	s.must(s.await(func() error {
		m, err := s.Matrix()
		if err == nil && m["virtual_ip"]["node3"] != "Started" {
			err = fmt.Errorf("virtual_ip was moved to node3, the page shows %v", m["virtual_ip"])
		}
		return err
	}))
	kill(t, "node3")
	s.awaitText(`(?i)node3\s*(lost|unclean|offline)`) // shown only until the node has been fenced and has rebooted
	s.must(s.await(func() error {
		now, err := statusOn("node1")
		if err != nil {
			return err
		}
		m, err := s.Matrix()
		if on := now.runsOn("virtual_ip"); err == nil && (len(on) != 1 || on[0] == "node3" || m["virtual_ip"][on[0]] != "Started") {
			err = fmt.Errorf("virtual_ip runs on %v and the page shows %v, want the same surviving node", on, m["virtual_ip"])
		}
		return err
	}))
}

// When the node that serves the UI fails, the UI reports it, links to the other nodes and disables all actions. When
// the node returns, the UI reconnects and shows the events that it missed.
func TestConnection_ServingNodeFails(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node2")
	s.navigate("#/node/node1")
	s.find("button", "^Standby$")
	boot := kill(t, "node2")
	s.awaitText("No response from node2")
	for _, other := range []string{"node1", "node3"} {
		s.find("link", "^"+other+"$")
	}
	for _, b := range s.findAll("button", "^(Standby|Maintenance|Fence.*)$") {
		if !b.Disabled {
			t.Errorf("%v is enabled while the node is unreachable", b)
		}
	}
	sh(t, "node1", `pcs resource update web_server op monitor timeout=41s interval=10s --reason "while node2 was down"`)
	boot()
	s.must(s.await(func() error {
		// The node lost its sessions, so the login dialog appears over the current screen.
		if fields, _ := s.Elements("textbox", "Password"); len(fields) > 0 {
			s.must(s.LoginHere(User, Password))
		}
		elements, err := s.Elements("button", "^Standby$")
		if err == nil && (len(elements) == 0 || elements[0].Disabled) {
			err = fmt.Errorf("the UI has not reconnected: %v", elements)
		}
		return err
	}))
	s.awaitNoText("No response from node2")
	s.navigate("#/events")
	for _, event := range []string{"while node2 was down", `node2 was lost`} {
		s.awaitText(regexp.QuoteMeta(event))
	}
}

// The UI retries a failed download of a module that it loads in the background.
func TestConnection_ModuleDownloadIsRetried(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	_, err := chromedp.Call(s.ctx, network.SetCacheDisabled, network.SetCacheDisabledParams{CacheDisabled: true})
	s.must(err)
	block := func(on bool) {
		_, err := chromedp.Call(s.ctx, network.SetBlockedURLs, network.SetBlockedURLsParams{URLPatterns: []*network.BlockPattern{
			{URLPattern: "*://*:*/*cell.js", Block: on}}})
		s.must(err)
	}
	tried := func(with string) {
		s.must(s.await(func() error {
			found, err := query(s.Tab, chromedp.Evaluate[bool](
				`performance.getEntriesByType("resource").some((e) => e.name.endsWith("cell.js") && `+with+`)`))
			if err == nil && !found {
				err = errors.New("cell.js was not fetched: " + with)
			}
			return err
		}))
	}
	block(true)
	s.must(s.Do(chromedp.Reload()))
	tried("e.responseStatus === 0")
	block(false)
	tried("e.responseStatus === 200")
}

func TestScreen_ReloadRecoversFromNetworkError(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	block := func(on bool) {
		_, err := chromedp.Call(s.ctx, network.SetBlockedURLs, network.SetBlockedURLsParams{URLPatterns: []*network.BlockPattern{
			{URLPattern: Address("node1") + "changes.js", Block: on}}})
		s.must(err)
	}
	block(true)
	s.navigate("#/changes")
	s.awaitText("Cannot display this page")
	block(false)
	s.press("button", "^Reload$")
	s.find("heading", "^Configuration changes$")
}
