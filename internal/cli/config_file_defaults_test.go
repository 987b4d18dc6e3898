package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/test/testutil/filetest"
)

// unfencingAgent is a fence agent that requires unfencing, as fence_scsi does.
const unfencingAgent = `#!/bin/sh
echo '<resource-agent name="fence_disk"><parameters/><actions><action name="on" on_target="1" automatic="1"/>
<action name="off"/><action name="monitor"/></actions></resource-agent>'
`

// cibFiles runs pcs on CIB files in a temporary root directory.
type cibFiles struct {
	t    *testing.T
	root paths.Root
}

func newCIBFiles(t *testing.T) cibFiles {
	f := cibFiles{t, paths.Root(t.TempDir())}
	filetest.Write(t, f.root.Join("/usr/sbin/fence_disk"), unfencingAgent, 0o755)
	return f
}

// pcs runs commands that are separated by semicolons, and returns the output of the last one.
func (f cibFiles) pcs(file, commands, stdin string) string {
	f.t.Helper()
	var stdout, stderr strings.Builder
	for line := range strings.SplitSeq(commands, ";") {
		stdout.Reset()
		args := []string{"-f", filepath.Join(string(f.root), file)}
		for _, arg := range strings.Fields(line) {
			args = append(args, strings.ReplaceAll(arg, "~", " "))
		}
		env := console.Env{Stdin: strings.NewReader(stdin), Stdout: &stdout, Stderr: &stderr, Root: f.root}
		if status := Main(f.t.Context(), env, args); status != 0 {
			f.t.Fatalf("pcs %s with the input %q exited with %d:\n%s%s", line, stdin, status, &stdout, &stderr)
		}
	}
	return stdout.String()
}

// For each kind of object, a minimal file must give the same configuration as the minimal command.
func TestConfigApply_HasTheDefaultsOfTheCommands(t *testing.T) {
	const dummy, stateful = "ocf:pacemaker:Dummy", "ocf:pacemaker:Stateful"
	const base = "resource create a " + dummy + "; resource create s " + stateful + " promotable; stonith create f fence_disk"
	const primitive = "{r: {agent: " + dummy + "}}"
	// These attributes mean the same if they are omitted.
	withoutNeutral := strings.NewReplacer("first-action: start, ", "", ", first-action: start", "", "rsc-role: Started, ", "", ", rsc-role: Started", "",
		"    first-action: start\n", "", "    rsc-role: Started\n", "")
	for command, file := range map[string]string{
		"resource create r " + dummy:                    "resources: " + primitive,
		"resource create r " + dummy + " clone":         "resources: {r-clone: {type: clone, resources: " + primitive + "}}",
		"resource create r " + dummy + " --group g":     "resources: {g: {type: group, resources: " + primitive + "}}",
		"resource create r " + stateful + " promotable": "resources: {r-clone: {type: clone, meta: {promotable: true}, resources: {r: {agent: " + stateful + "}}}}",
		"resource create r " + dummy + " --no-default-ops op monitor timeout=5s op start timeout=9s": "resources: {r: {agent: " + dummy +
			", operations: [{name: monitor, timeout: 5s}, {name: start, timeout: 9s}]}}",
		"resource bundle create b container podman image=i":        "resources: {b: {type: bundle, podman: {image: i}}}",
		"stonith create d fence_disk":                              "resources: {d: {agent: stonith:fence_disk}}",
		"stonith create d fence_disk meta priority=1":              "resources: {d: {agent: stonith:fence_disk, meta: {priority: 1}}}",
		"stonith level add 1 regexp%n f":                           "fencing-levels: [{index: 1, target-pattern: n, devices: f}]",
		"constraint location a prefers n1":                         "constraints: {location-a-n1-INFINITY: {type: location, rsc: a, node: n1}}",
		"constraint location a rule defined~x":                     "constraints: {location-a: {type: location, rsc: a, rules: [{when: defined x}]}}",
		"constraint colocation add a with s-clone id=c":            "constraints: {c: {type: colocation, rsc: a, with-rsc: s-clone}}",
		"constraint colocation add a with Promoted s-clone id=c":   "constraints: {c: {type: colocation, rsc: a, with-rsc: s-clone, with-rsc-role: Master}}",
		"constraint colocation set a f setoptions id=c":            "constraints: {c: {type: colocation, sets: [{resources: [a, f]}]}}",
		"constraint order promote s-clone then a id=c":             "constraints: {c: {type: order, first: s-clone, first-action: promote, then: a}}",
		"constraint order stop f then a id=c":                      "constraints: {c: {type: order, first: f, first-action: stop, then: a}}",
		"constraint order a then promote s-clone id=c":             "constraints: {c: {type: order, first: a, then: s-clone, then-action: promote}}",
		"constraint order set a f setoptions id=c":                 "constraints: {c: {type: order, sets: [{resources: [a, f]}]}}",
		"constraint ticket add t a id=c":                           "constraints: {c: {type: ticket, ticket: t, rsc: a}}",
		"constraint ticket set a f setoptions ticket=t id=c":       "constraints: {c: {type: ticket, ticket: t, sets: [{resources: [a, f]}]}}",
		"property set no-quorum-policy=freeze":                     "properties: {no-quorum-policy: freeze}",
		"resource defaults update priority=1":                      "resource-defaults: {priority: 1}",
		"resource op defaults update timeout=9s":                   "operation-defaults: {timeout: 9s}",
		"tag create t a":                                           "tags: {t: {members: [a]}}",
		"alert create id=x path=/p; alert recipient add x value=v": "alerts: {x: {path: /p, recipients: [{value: v}]}}",
		"acl role create o read xpath /cib; acl user create u o":   "acls: {roles: {o: {permissions: [{kind: read, xpath: /cib}]}}, users: {u: {roles: [o]}}}",
	} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			f := newCIBFiles(t)
			want := withoutNeutral.Replace(f.pcs("command.xml", base+";"+command+"; config export", ""))
			got := withoutNeutral.Replace(f.pcs("file.xml", base+"; config apply -; config export", file))
			if diff := cmp.Diff(want, strings.ReplaceAll(got, "c-resource_set", "c_set")); diff != "" {
				t.Errorf("apply of %q (-command +file):\n%s", file, diff)
			}
			if got := f.pcs("command.xml", "config apply -", file); got != "Nothing to change.\n" {
				t.Errorf("apply of %q after the command = %q, want no change", file, got)
			}
		})
	}
}

// A default is neither a difference after it was applied, nor added to an object that lacks it.
func TestConfigApply_DefaultsChangeOnlyNewObjects(t *testing.T) {
	// This is also how version 0.2 exported the CIB below.
	const file = `resources:
  a: {agent: ocf:pacemaker:Dummy}
  d: {agent: stonith:fence_disk}
constraints:
  c: {type: colocation, rsc: a, with-rsc: d}
  o: {type: order, first: d, first-action: stop, then: a}
`
	f := newCIBFiles(t)
	f.pcs("new.xml", "config apply -; config diff -", file)
	filetest.Write(t, f.root.Join("old.xml"), `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes/><resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
<primitive id="d" class="stonith" type="fence_disk"/></resources><constraints><rsc_colocation id="c" rsc="a" with-rsc="d"/>
<rsc_order id="o" first="d" first-action="stop" then="a"/></constraints></configuration><status/></cib>`, 0o600)
	exported := f.pcs("old.xml", "config diff -; config export", file)
	f.pcs("old.xml", "config diff -", exported)
	if copied := f.pcs("copy.xml", "config apply -; config diff -; config export", exported); copied != exported {
		t.Errorf("export of a copy = %s, want %s", copied, exported)
	}
	for _, want := range []string{"operations: []", `provides: ""`, "score: 0", "then-action: stop"} {
		if !strings.Contains(exported, want) {
			t.Errorf("export = %s, want it to contain %q", exported, want)
		}
	}
	changed := strings.Replace(file, "first-action: stop", "first-action: demote", 1)
	if got := f.pcs("old.xml", "config apply -; config export", changed); !strings.Contains(got, "then-action: start") {
		t.Errorf("export after a change of first-action = %s, want then-action: start", got)
	}
}

func TestConfigApply_UnchangedResourceNeedsNoAgent(t *testing.T) {
	f := newCIBFiles(t)
	filetest.Write(t, f.root.Join("cib.xml"), `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes/><resources><primitive id="d" class="stonith" type="fence_absent"><meta_attributes id="m"/>
</primitive></resources><constraints/></configuration><status/></cib>`, 0o600)
	if got := f.pcs("cib.xml", "config apply - --prune", f.pcs("cib.xml", "config export", "")); got != "Nothing to change.\n" {
		t.Errorf("apply of the export = %q, want no change", got)
	}
}
