package e2e

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

// moduleCalls are the pcs commands of the Ansible modules pacemaker_cluster, pacemaker_resource and pacemaker_stonith
// (community.general). Each line has the form "query | command => error". A module runs the query before and after the
// command, and reports a change if the outputs differ. The module interprets the error text as "nothing to do".
const moduleCalls = `
property config maintenance-mode | property set maintenance-mode=true =>
property config maintenance-mode | property set maintenance-mode=false =>
resource status ip | resource create ip IPaddr2 ip=192.168.1.100 op monitor interval=20 --group site --wait=60 => already exists
resource status app | resource create app ocf:pacemaker:Dummy fake=a meta priority=2 --wait=60 => already exists
resource status app | resource disable app =>
resource status app | resource enable app =>
resource status app | resource clone app --wait=60 => already a clone resource
resource status all | resource create all ocf:pacemaker:Dummy clone interleave=true --wait=60 => already exists
resource status one | resource create one ocf:pacemaker:Stateful promotable promoted-max=1 --wait=60 => already exists
resource status later | resource create later ocf:pacemaker:Dummy meta target-role=Stopped --wait=60 => already exists
resource status ip | resource remove ip => does not exist
resource status all | resource remove all => does not exist
stonith status | stonith create power fence_file file=/etc/hostname op monitor interval=30s --wait=60 => already exists
stonith status | stonith disable power => Stopped
stonith status | stonith enable power => Starting
stonith status | stonith remove power => does not exist
`

// fileAgent is a fence agent that succeeds while a file exists.
const fileAgent = `#!/bin/sh
if [ "$1" = -o ]; then
	echo '<resource-agent name="fence_file" shortdesc="x"><longdesc>x</longdesc><parameters><parameter name="file"><content type="string"/></parameter></parameters>'
	echo '<actions><action name="off"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>'
	exit
fi
exec test -e "$(sed -n s/^file=//p)"
`

// Each module command succeeds and changes something. Repeating it changes nothing.
func TestAnsible_ModulesAreIdempotent(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_file", fileAgent)
	}
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	pcs := func(line string) (stdout, stderr string, code int) {
		r := runOn(t, c, "node1", append([]string{"pcs"}, strings.Fields(line)...)...)
		return r.Stdout, r.Stderr, r.Code
	}
	for line := range strings.Lines(strings.TrimSpace(moduleCalls)) {
		query, call, _ := strings.Cut(line, " | ")
		call, done, _ := strings.Cut(strings.TrimSpace(call), " =>")
		for _, first := range []bool{true, false} {
			before, _, _ := pcs(query)
			_, output, code := pcs(call)
			must(t, c, "node1", "pcs", "status", "wait", "60") // calls without --wait return before the resource has changed its state
			after, _, _ := pcs(query)
			if done = strings.TrimSpace(done); code != 0 && (first || done == "" || !strings.Contains(output, done)) {
				t.Errorf("pcs %s: status %d, want 0 or, the second time, %q\n%s", call, code, done, output)
			}
			if (before != after) != first {
				t.Errorf("pcs %s: want changed = %v\n%s-- then --\n%s", call, first, before, after)
			}
		}
	}
	for _, call := range []string{"stonith create lost fence_file file=/nowhere --wait=60", "stonith enable lost --wait=60"} {
		if _, output, code := pcs(call); code != 1 || !strings.Contains(output, "Error: resource 'lost' is not running on any node") {
			t.Errorf("pcs %s, for a failing device: status %d\n%s", call, code, output)
		}
	}
	for _, group := range []string{"cluster", "resource", "stonith", "constraint", "property"} { // as pacemaker_info does
		if out, _, _ := pcs(group + " config --output-format=json"); !json.Valid([]byte(out)) {
			t.Errorf("%s: no JSON: %s", group, out)
		}
	}
	must(t, c, "node1", "pcs", "cluster", "stop", "--all", "--wait=60")
	if out, output, code := pcs("cluster status"); out != "" || code != 1 { // older versions of pacemaker_cluster rely on the empty output
		t.Errorf("status of a stopped cluster = %d, %q, want 1 and no output\n%s", code, out, output)
	}
}

// The playbook in the manual creates a cluster, and changes nothing when it is run again.
func TestAnsible_DocumentedPlaybook(t *testing.T) {
	slowTier(t)
	page, err := os.ReadFile("../../docs/operate/automation.md")
	if err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("{{ nodes }}", "node1 node2", "{{ hacluster_password }}", "hacluster", "{{ groups['cluster'][0] }}", "node1")
	c := newNodes(t, 2)
	var made string
	for _, want := range []string{"changed", "unchanged"} {
		ran := 0
		for line := range strings.Lines(string(page)) {
			_, command, found := strings.Cut(strings.TrimSpace(line), "command: ")
			if !found || want == "unchanged" && strings.Contains(command, "cluster setup") { // the task's "creates" argument skips it
				continue
			}
			ran++
			if out := must(t, c, "node1", strings.Fields(fill.Replace(command))...); strings.Contains(command, "--if-not-exists") && strings.TrimSpace(out) != want {
				t.Errorf("%s: %q, want %q", command, out, want)
			}
		}
		if ran < 6 {
			t.Errorf("the page has %d commands, want at least 6", ran)
		}
		configuration := must(t, c, "node1", "pcs", "config")
		if want == "unchanged" && configuration != made {
			t.Errorf("a second run changed\n%s-- to --\n%s", made, configuration)
		}
		made = configuration
	}
}
