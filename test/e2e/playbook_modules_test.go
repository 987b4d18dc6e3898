package e2e

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

// moduleCalls are what Ansible's modules pacemaker_cluster, _resource and _stonith of the
// collection community.general type: what they ask before and after, what they do, and
// behind => the words in an error by which they know that it was done before. What a module
// changed is the difference between the two answers.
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

// fileAgent is a fence device that answers while a file is there.
const fileAgent = `#!/bin/sh
if [ "$1" = -o ]; then
	echo '<resource-agent name="fence_file" shortdesc="x"><longdesc>x</longdesc><parameters><parameter name="file"><content type="string"/></parameter></parameters>'
	echo '<actions><action name="off"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>'
	exit
fi
exec test -e "$(sed -n s/^file=//p)"
`

// Each of the modules' calls ends well and changes something, and a second one does not.
func TestPlaybookModules(t *testing.T) {
	c := members(t, 2)
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_file", fileAgent)
	}
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	pcs := func(line string) (stdout, stderr string, code int) {
		r := do(t, c, "node1", append([]string{"pcs"}, strings.Fields(line)...)...)
		return r.Stdout, r.Stderr, r.Code
	}
	for line := range strings.Lines(strings.TrimSpace(moduleCalls)) {
		ask, call, _ := strings.Cut(line, " | ")
		call, done, _ := strings.Cut(strings.TrimSpace(call), " =>")
		for _, first := range []bool{true, false} {
			before, _, _ := pcs(ask)
			_, said, code := pcs(call)
			must(t, c, "node1", "pcs", "status", "wait", "60") // calls without --wait return before the resource has changed its state
			after, _, _ := pcs(ask)
			if done = strings.TrimSpace(done); code != 0 && (first || done == "" || !strings.Contains(said, done)) {
				t.Errorf("pcs %s: status %d, want 0 or, the second time, %q\n%s", call, code, done, said)
			}
			if (before != after) != first {
				t.Errorf("pcs %s: first is %v\n%s-- then --\n%s", call, first, before, after)
			}
		}
	}
	for _, call := range []string{"stonith create lost fence_file file=/nowhere --wait=60", "stonith enable lost --wait=60"} {
		if _, said, code := pcs(call); code != 1 || !strings.Contains(said, "Error: resource 'lost' is not running on any node") {
			t.Errorf("pcs %s, of a device that does not answer: status %d\n%s", call, code, said)
		}
	}
	for _, noun := range []string{"cluster", "resource", "stonith", "constraint", "property"} { // as pacemaker_info does
		if out, _, _ := pcs(noun + " config --output-format=json"); !json.Valid([]byte(out)) {
			t.Errorf("%s: no JSON: %s", noun, out)
		}
	}
	must(t, c, "node1", "pcs", "cluster", "stop", "--all", "--wait=60")
	if out, said, code := pcs("cluster status"); out != "" || code != 1 { // an earlier pacemaker_cluster goes by the empty output
		t.Errorf("of a stopped cluster: status %d, %q\n%s", code, out, said)
	}
}

// The playbook of docs/automation.md makes a cluster, and changes nothing when it is run again.
func TestPlaybookOfTheDocuments(t *testing.T) {
	page, err := os.ReadFile("../../docs/automation.md")
	if err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("{{ nodes }}", "node1 node2", "{{ hacluster_password }}", "hacluster", "{{ groups['cluster'][0] }}", "node1")
	c := nodes(t, 2)
	var made string
	for _, want := range []string{"changed", "unchanged"} {
		ran := 0
		for line := range strings.Lines(string(page)) {
			_, command, found := strings.Cut(strings.TrimSpace(line), "command: ")
			if !found || want == "unchanged" && strings.Contains(command, "cluster setup") { // by what it creates
				continue
			}
			ran++
			if out := must(t, c, "node1", strings.Fields(fill.Replace(command))...); strings.Contains(command, "--if-not-exists") && strings.TrimSpace(out) != want {
				t.Errorf("%s: %q, want %q", command, out, want)
			}
		}
		if ran < 6 {
			t.Errorf("the page has %d commands only", ran)
		}
		configuration := must(t, c, "node1", "pcs", "config")
		if want == "unchanged" && configuration != made {
			t.Errorf("a second run changed\n%s-- to --\n%s", made, configuration)
		}
		made = configuration
	}
}
