package web

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// user makes a member of haclient at node1, who may do there what allow says, and removes the
// user at the end.
func user(t *testing.T, name, allow string) {
	t.Helper()
	sh(t, "node1", "useradd -M -G haclient "+name+" && echo "+name+":pw | chpasswd")
	permit(t, "user", name, allow)
	t.Cleanup(func() {
		sh(t, "node1", "userdel "+name)
		permit(t, "group", "haclient", "grant read write") // the default
	})
}

// permit replaces the permissions on node1. Each call uses a higher version, so that the other nodes follow.
func permit(t *testing.T, kind, name, allow string) {
	t.Helper()
	file, err := json.Marshal(map[string]any{"format_version": 2, "data_version": time.Now().UnixMilli(), "clusters": []any{},
		"permissions": map[string]any{"local_cluster": []any{map[string]any{"type": kind, "name": name, "allow": strings.Split(allow, " ")}}}})
	if err != nil {
		t.Fatal(err)
	}
	sh(t, "node1", "echo "+quoted(string(file))+" >/var/lib/pcsd/new && mv /var/lib/pcsd/new /var/lib/pcsd/pcs_settings.conf")
}

// answer is what a request of the page's own kind comes to.
type answer struct {
	Status int
	Text   string
}

// asks sends a request from the page, with the header and the session that the page has.
func (s someone) asks(method, path, body string) answer {
	s.Helper()
	if body == "" {
		body = "undefined"
	} else {
		body = strconv.Quote(body)
	}
	a, err := ask(s.Tab, chromedp.Evaluate[answer](fmt.Sprintf(`fetch(%q, {method: %q, body: %s, headers: {"X-Requested-With": "XMLHttpRequest", "Content-Type": "application/json"}})
		.then(async (a) => ({Status: a.status, Text: await a.text()}))`, path, method, body), chromedp.EvalAwaitPromise))
	s.can(err)
	return a
}

// What an ACL hides from a user is nowhere: not in the page, its past, its differences.
func TestHiddenByACL(t *testing.T) {
	nodes(t)
	user(t, "clerk", "read write")
	before := sh(t, "node1", "cibadmin -Q -o configuration")
	sh(t, "node1", `set -e
pcs resource create treasure ocf:heartbeat:Dummy
pcs constraint location treasure prefers node2
pcs acl role create clerks read xpath /cib deny xpath "//*[@id='treasure']" deny xpath "//*[@rsc='treasure']"
pcs acl user create clerk clerks
pcs resource update treasure op monitor timeout=33s
pcs property set enable-acl=true`)
	defer func() {
		sh(t, "node1", "pcs property set enable-acl=false; pcs resource delete treasure; pcs acl user delete clerk; pcs acl role delete clerks; pcs property unset enable-acl")
		settled(t)
		if after := sh(t, "node1", "cibadmin -Q -o configuration"); after != before {
			t.Logf("left behind:\n%s", after)
		}
	}()
	settled(t)
	s := visitor(t)
	s.can(s.Login("node1", "clerk", "pw"))
	for _, hash := range []string{"#/", "#/constraints", "#/events", "#/changes", "#/fencing", "#/node/node2", "#/create"} {
		s.goes(hash)
		s.can(s.Rest())
		if all, err := ask(s.Tab, chromedp.OuterHTML(chromedp.CSS("html"))); err != nil || strings.Contains(all, "treasure") {
			text, _ := s.Tab.Text()
			t.Errorf("%s shows what is hidden, or %v:\n%s", hash, err, text)
		}
	}
	for _, path := range []string{"status", "config", "history", "history?kind=change", "history?resource=treasure", "blame?id=treasure", "why/treasure"} {
		// What was asked for may be named in the answer, as something that there is not.
		a := s.asks("GET", "/api/gpcs/v1/"+path, "")
		if a.Status == 200 && strings.Contains(a.Text, "treasure") || strings.Contains(a.Text, "prefers") && strings.Contains(a.Text, "treasure") {
			t.Errorf("%s: %+v", path, a)
		}
	}
	var past struct{ Stories []struct{ ID string } }
	s.can(json.Unmarshal([]byte(s.asks("GET", "/api/gpcs/v1/history", "").Text), &past))
	for _, story := range past.Stories {
		if a := s.asks("GET", "/api/gpcs/v1/history/"+story.ID, ""); strings.Contains(a.Text, "treasure") {
			t.Errorf("history/%s: %+v", story.ID, a)
		}
	}
}

// foreign is a page on another port of the node's own host, which browsers call the same site:
// it sends what a page can send to other addresses.
const foreign = `<!doctype html><title>foreign</title><iframe name=away></iframe><script>
const node = "https://node1:2224", destroy = ["/remote/cluster_destroy", "/managec/my_cluster/cluster_destroy", "/managec/my_cluster/cluster_stop?all=1", "/manage/removecluster"];
const deed = JSON.stringify({command: "node.standby_unstandby_list", params: {standby: true, node_names: ["node3"]}});
for (const path of destroy) new Image().src = node + path;
for (const path of [...destroy, "/api/gpcs/v1/do", "/api/gpcs/v1/cluster"]) {
	const form = document.createElement("form"), field = document.createElement("input");
	Object.assign(form, {action: node + path, method: "post", target: "away", enctype: "text/plain"});
	Object.assign(field, {name: deed.slice(0, -1) + ', "x": "', value: '"}'});
	form.append(field);
	document.body.append(form);
	form.submit();
}
const tries = [...destroy, "/api/gpcs/v1/do"].flatMap((path) => ["GET", "POST"].map((method) => [path, method]));
Promise.allSettled(tries.map(([path, method]) => fetch(node + path, {method, mode: "no-cors", credentials: "include", body: method === "POST" ? deed : undefined})))
	.then(() => fetch(node + "/api/gpcs/v1/do", {method: "POST", credentials: "include", headers: {"X-Requested-With": "XMLHttpRequest"}, body: deed}))
	.catch(() => {}).then(() => document.title = "tried");
</script>`

// Somebody who is logged in opens a page that means harm: nothing that it sends is done.
func TestForeignPage(t *testing.T) {
	s := administrator(t, "node1")
	before := sh(t, "node1", "cibadmin -Q -o configuration")
	tab, err := s.Another()
	evil := sit(t, tab, err)
	answers := make(chan string, 200)
	evil.can(chromedp.Listen(evil.ctx, func(event any) {
		switch e := event.(type) {
		case *fetch.EventRequestPaused:
			go func() { // the browser answers: no server listens on that port
				_, _ = chromedp.Call(evil.ctx, fetch.FulfillRequest, fetch.FulfillRequestParams{RequestID: e.RequestID, ResponseCode: 200,
					ResponseHeaders: []*fetch.HeaderEntry{{Name: "Content-Type", Value: "text/html"}}, Body: []byte(foreign)})
			}()
		case *network.EventResponseReceived:
			if strings.Contains(e.Response.URL, ":2224") {
				answers <- fmt.Sprintf("%d %s", e.Response.Status, e.Response.URL)
			}
		}
	}))
	_, err = chromedp.Call(evil.ctx, fetch.Enable, fetch.EnableParams{Patterns: []*fetch.RequestPattern{{URLPattern: "https://node1:9090/*"}}})
	evil.can(err)
	evil.can(evil.Open("https://node1:9090/"))
	_, err = ask(evil.Tab, chromedp.Poll[bool](`document.title === "tried"`))
	evil.can(err)
	close(answers)
	count := 0
	for a := range answers {
		if count++; a[0] != '4' {
			t.Errorf("a foreign page is answered %s", a)
		}
	}
	t.Logf("%d answers", count)
	if count < 10 {
		t.Errorf("only %d requests of the foreign page were answered", count)
	}
	if after := sh(t, "node1", "cibadmin -Q -o configuration"); after != before {
		t.Errorf("a foreign page changed something:\n%s", after)
	}
	if out := sh(t, "node2", "pcs status"); !strings.Contains(out, "Online: [ node1 node2 node3 ]") {
		t.Errorf("after a foreign page:\n%s", out)
	}
}
