package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// addUser creates a member of haclient on node1 with the permissions in allow. It removes the user when the test ends.
func addUser(t *testing.T, name, allow string) {
	t.Helper()
	sh(t, "node1", "useradd -M -G haclient "+name+" && echo "+name+":pw | chpasswd")
	permit(t, "user", name, allow)
	t.Cleanup(func() {
		sh(t, "node1", "userdel "+name)
		permit(t, "group", "haclient", "grant read write") // the default
	})
}

// permit replaces the permissions on node1. Each call writes a higher data_version, so that the other nodes adopt the
// file.
func permit(t *testing.T, kind, name, allow string) {
	t.Helper()
	file, err := json.Marshal(map[string]any{"format_version": 2, "data_version": time.Now().UnixMilli(), "clusters": []any{},
		"permissions": map[string]any{"local_cluster": []any{map[string]any{"type": kind, "name": name, "allow": strings.Split(allow, " ")}}}})
	if err != nil {
		t.Fatal(err)
	}
	sh(t, "node1", "echo "+shellQuote(string(file))+" >/var/lib/pcsd/new && mv /var/lib/pcsd/new /var/lib/pcsd/pcs_settings.conf")
}

// response is the result of session.fetch.
type response struct {
	Status int
	Text   string
}

// fetch sends a request from the page, with the same headers and session cookie as the UI.
func (s session) fetch(method, path, body string) response {
	s.Helper()
	if body == "" {
		body = "undefined"
	} else {
		body = strconv.Quote(body)
	}
	a, err := query(s.Tab, chromedp.Evaluate[response](fmt.Sprintf(`fetch(%q, {method: %q, body: %s, headers: {"X-Requested-With": "XMLHttpRequest", "Content-Type": "application/json"}})
		.then(async (a) => ({Status: a.status, Text: await a.text()}))`, path, method, body), chromedp.EvalAwaitPromise))
	s.must(err)
	return a
}

// A resource that an ACL hides from a user does not appear on any screen, in the history or in a diff.
func TestPermissions_ACLHidesResource(t *testing.T) {
	tier.Slow(t)
	sharedCluster(t)
	addUser(t, "clerk", "read write")
	before := sh(t, "node1", "cibadmin -Q -o configuration")
	sh(t, "node1", `set -e
pcs resource create treasure ocf:heartbeat:Dummy
pcs constraint location treasure prefers node2
pcs acl role create clerks read xpath /cib deny xpath "//*[@id='treasure']" deny xpath "//*[@rsc='treasure']"
pcs acl permission add clerks deny xpath /cib/configuration/acls # the rules above contain the name
pcs acl user create clerk clerks
pcs resource update treasure op monitor timeout=33s
pcs property set enable-acl=true`)
	defer func() {
		sh(t, "node1", "pcs property set enable-acl=false; pcs resource delete treasure; pcs acl user delete clerk; pcs acl "+
			"role delete clerks; pcs property unset enable-acl")
		awaitSettled(t)
		if after := sh(t, "node1", "cibadmin -Q -o configuration"); after != before {
			t.Logf("left behind:\n%s", after)
		}
	}()
	awaitSettled(t)
	s := newSession(t)
	s.must(s.Login("node1", "clerk", "pw"))
	for _, hash := range []string{"#/", "#/constraints", "#/events", "#/changes", "#/fencing", "#/node/node2", "#/create"} {
		s.navigate(hash)
		s.must(s.AwaitStable())
		if all, err := query(s.Tab, chromedp.OuterHTML(chromedp.CSS("html"))); err != nil || strings.Contains(all, "treasure") {
			text, _ := s.Tab.Text()
			t.Errorf("%s shows the hidden resource (error: %v):\n%s", hash, err, text)
		}
	}
	for _, path := range []string{"status", "config", "history", "history?kind=change", "history?resource=treasure", "blame?id=treasure", "why/treasure"} {
		// An error response may repeat the requested name to say that it does not exist.
		a := s.fetch("GET", "/api/gpcs/v1/"+path, "")
		if a.Status == 200 && strings.Contains(a.Text, "treasure") || strings.Contains(a.Text, "prefers") && strings.Contains(a.Text, "treasure") {
			t.Errorf("GET %s reveals the hidden resource: %+v", path, a)
		}
	}
	var history struct{ Stories []struct{ ID string } }
	s.must(json.Unmarshal([]byte(s.fetch("GET", "/api/gpcs/v1/history", "").Text), &history))
	for _, group := range history.Stories {
		if a := s.fetch("GET", "/api/gpcs/v1/history/"+group.ID, ""); strings.Contains(a.Text, "treasure") {
			t.Errorf("GET history/%s reveals the hidden resource: %+v", group.ID, a)
		}
	}
}

// crossOriginPage attempts cross-site request forgery. It is served from another port of the node's host, which
// browsers treat as the same site.
const crossOriginPage = `<!doctype html><title>foreign</title><iframe name=away></iframe><script>
const node = "https://node1:2224", destroy = ["/remote/cluster_destroy", "/managec/my_cluster/cluster_destroy", "/managec/my_cluster/cluster_stop?all=1", "/manage/removecluster"];
const body = JSON.stringify({command: "node.standby_unstandby_list", params: {standby: true, node_names: ["node3"]}});
for (const path of destroy) new Image().src = node + path;
for (const path of [...destroy, "/api/gpcs/v1/do", "/api/gpcs/v1/cluster"]) {
	const form = document.createElement("form"), field = document.createElement("input");
	Object.assign(form, {action: node + path, method: "post", target: "away", enctype: "text/plain"});
	Object.assign(field, {name: body.slice(0, -1) + ', "x": "', value: '"}'});
	form.append(field);
	document.body.append(form);
	form.submit();
}
const tries = [...destroy, "/api/gpcs/v1/do"].flatMap((path) => ["GET", "POST"].map((method) => [path, method]));
Promise.allSettled(tries.map(([path, method]) => fetch(node + path, {method, mode: "no-cors", credentials: "include", body: method === "POST" ? body : undefined})))
	.then(() => fetch(node + "/api/gpcs/v1/do", {method: "POST", credentials: "include", headers: {"X-Requested-With": "XMLHttpRequest"}, body: body}))
	.catch(() => {}).then(() => document.title = "tried");
</script>`

// The node rejects every request that a cross-origin page sends on behalf of a logged-in user.
func TestPermissions_CrossOriginRequestsRejected(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	before := sh(t, "node1", "cibadmin -Q -o configuration")
	tab, err := s.NewTab()
	crossOrigin := wrapTab(t, tab, err)
	responses := make(chan string, 200)
	crossOrigin.must(chromedp.Listen(crossOrigin.ctx, func(event any) {
		switch e := event.(type) {
		case *fetch.EventRequestPaused:
			go func() { // fulfill the request in the browser, because no server listens on that port
				_, _ = chromedp.Call(crossOrigin.ctx, fetch.FulfillRequest, fetch.FulfillRequestParams{RequestID: e.RequestID, ResponseCode: 200,
					ResponseHeaders: []*fetch.HeaderEntry{{Name: "Content-Type", Value: "text/html"}}, Body: []byte(crossOriginPage)})
			}()
		case *network.EventResponseReceived:
			if strings.Contains(e.Response.URL, ":2224") {
				responses <- fmt.Sprintf("%d %s", e.Response.Status, e.Response.URL)
			}
		}
	}))
	_, err = chromedp.Call(crossOrigin.ctx, fetch.Enable, fetch.EnableParams{Patterns: []*fetch.RequestPattern{{URLPattern: "https://node1:9090/*"}}})
	crossOrigin.must(err)
	crossOrigin.must(crossOrigin.Open("https://node1:9090/"))
	_, err = query(crossOrigin.Tab, chromedp.Poll[bool](`document.title === "tried"`))
	crossOrigin.must(err)
	const minResponses = 10
	_ = crossOrigin.await(func() error { // the browser's events can arrive after the page has finished
		if len(responses) < minResponses {
			return errors.New("too few responses")
		}
		return nil
	})
	count := 0
	for len(responses) > 0 {
		a := <-responses
		if count++; a[0] != '4' {
			t.Errorf("response to a cross-origin request = %s, want a 4xx status", a)
		}
	}
	t.Logf("%d responses", count)
	if count < minResponses {
		t.Errorf("got %d responses to cross-origin requests, want at least %d", count, minResponses)
	}
	if after := sh(t, "node1", "cibadmin -Q -o configuration"); after != before {
		t.Errorf("a cross-origin page changed the configuration:\n%s", after)
	}
	if out := sh(t, "node2", "pcs status"); !strings.Contains(out, "Online: [ node1 node2 node3 ]") {
		t.Errorf("not all nodes are online after the cross-origin requests:\n%s", out)
	}
}
