package configfile

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"gpcs/internal/cib"
	"gpcs/test/testutil/filetest"
)

// complete is a configuration file that uses every form in the vocabulary, formatted exactly as Export writes it.
const complete = `properties:
  stonith-enabled: true
  no-quorum-policy: stop
resource-defaults:
  - id: nights
    rules:
      - {score: INFINITY, when: date-spec hours=0-5}
    values: {resource-stickiness: 0}
  - id: days
    values: {resource-stickiness: "010"}
nodes: {node1: {id: 1, attributes: {rack: "no"}}, node2: {id: 2}}
resources:
  bmc:
    agent: stonith:fence_ipmilan
    params: {ip: 192.0.2.1, password: {env: SECRET_BMC_PASSWORD}}
    operations: []
  site:
    type: group
    resources:
      vip:
        agent: ocf:heartbeat:IPaddr2
        params: {ip: 192.0.2.10, cidr_netmask: 24}
        operations:
          - {name: monitor, interval: 30s}
          - {name: start, timeout: 20s}
      web:
        agent: systemd:nginx
        meta: {target-role: Stopped}
        operations: []
constraints:
  near: {type: colocation, rsc: bmc, with-rsc: site, score: -1}
  ping: {type: location, rsc: site, rules: [{score: -INFINITY, when: pingd lt 1 or not_defined pingd}]}
fencing-levels:
  - {target: node1, index: 1, devices: bmc}
tags:
  front: {members: [vip, web]}
acls:
  roles:
    viewer: {permissions: [{kind: read, xpath: /cib}]}
  users:
    alice: {roles: [viewer]}
`

var testSources = Sources{
	Env: func(name string) (string, bool) { return "hunter2-old", name == "SECRET_BMC_PASSWORD" },
	File: func(path string) ([]byte, error) {
		return []byte("hunter2-new\r\n"), map[string]error{"gone": os.ErrNotExist}[path]
	},
}

// apply merges a file into doc and returns the differences.
func apply(doc *cib.Document, text string, prune bool) (string, error) {
	file, err := Parse([]byte(text), testSources)
	if err != nil {
		return "", err
	}
	before := doc.Copy()
	if _, err := file.Merge(doc, prune); err != nil {
		return "", err
	}
	differences, err := file.Diff(before, doc, nil)
	var lines []string
	for _, d := range differences {
		lines = append(lines, d.String())
	}
	return strings.Join(lines, "\n"), err
}

func completeCIB(t *testing.T) *cib.Document {
	t.Helper()
	doc := cib.New("pacemaker-3.1", "3.1.0")
	if _, err := apply(doc, complete, false); err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestExport_RoundTrip(t *testing.T) {
	doc := completeCIB(t)
	text, err := Export(doc, nil)
	if diff := cmp.Diff(complete, string(text)); diff != "" || err != nil {
		t.Errorf("Export: error %v, diff (-want +got):\n%s", err, diff)
	}
	before := string(doc.Bytes())
	if _, err := apply(doc, complete, true); err != nil || string(doc.Bytes()) != before {
		t.Errorf("second apply: error %v, diff:\n%s", err, cmp.Diff(before, string(doc.Bytes())))
	}
}

func TestParse_EditorVariants(t *testing.T) {
	for name, data := range filetest.EditorVariants(complete) {
		got, err := apply(completeCIB(t), data, true)
		if strings.HasPrefix(data, "\t") {
			if err == nil || !strings.Contains(err.Error(), "line 1: invalid YAML: indent with spaces") {
				t.Errorf("%s: error %v, want one about tabs", name, err)
			}
		} else if got != "" || err != nil {
			t.Errorf("%v: differences %q, error %v, want neither", name, got, err)
		}
	}
}

func TestMerge(t *testing.T) {
	const vip = "agent: ocf:heartbeat:IPaddr2"
	inSite := func(members string) string { return "resources: {site: {type: group, resources: {" + members + "}}}" }
	for _, test := range []struct {
		name, file string
		prune      bool
		want       string
	}{
		{"unlisted settings stay", inSite("vip: {" + vip + ", params: {ip: 192.0.2.11}}"), false,
			"~ resources.site.resources.vip.params.ip: 192.0.2.10 -> 192.0.2.11"},
		{"a new interval replaces the monitor", inSite("vip: {" + vip + ", operations: [{name: monitor, interval: 5s}]}"), false,
			"- resources.site.resources.vip.operations: {name: monitor, interval: 30s}\n" +
				"+ resources.site.resources.vip.operations: {name: monitor, interval: 5s}"},
		{"group order", inSite("web: {agent: systemd:nginx}, vip: {" + vip + "}"), false,
			"~ resources.site.resources: order vip, web -> order web, vip"},
		{"a new member does not reorder the existing ones", inSite("fs: {agent: lsb:fs}, vip: {" + vip + "}"), false,
			"+ resources.site.resources.fs: {agent: lsb:fs}"},
		{"a moved resource keeps its settings", "resources: {web: {agent: systemd:nginx}}", false,
			"- resources.site.resources.web: {agent: systemd:nginx, meta: {target-role: Stopped}}\n" +
				"+ resources.web: {agent: systemd:nginx, meta: {target-role: Stopped}}"},
		{"a constraint is replaced as a whole", "constraints: {ping: {type: location, rsc: site, node: node1, score: 5}}", false,
			"- constraints.ping.rules: [{score: -INFINITY, when: \"pingd lt 1 or not_defined pingd\"}]\n" +
				"+ constraints.ping.score: 5\n+ constraints.ping.node: node1"},
		{"a secret is compared but not shown", "resources: {bmc: {agent: stonith:fence_ipmilan, params: {password: {file: p}, x: {file: p}}}}", false,
			"~ resources.bmc.params.password: (secret) -> (secret)\n+ resources.bmc.params.x: (secret)"},
		{"an unset variable keeps the secret", strings.Replace(complete, "SECRET_BMC_PASSWORD", "OTHER", 1), true, ""},
		{"a colocation is mandatory by default", "constraints: {near: {type: colocation, rsc: bmc, with-rsc: site}}", false,
			"~ constraints.near.score: -1 -> INFINITY"},
		{"a location and its rule are mandatory by default",
			"constraints: {a: {type: location, rsc: bmc, node: node1}, b: {type: location, rsc: bmc, rules: [{when: defined x}]}}", false,
			"+ constraints.a: {type: location, rsc: bmc, score: INFINITY, node: node1}\n" +
				`+ constraints.b: {type: location, rsc: bmc, rules: [{score: INFINITY, when: "defined x"}]}`},
		{"a monitor has the default interval of pcs", "resources: {bmc: {agent: stonith:fence_ipmilan, operations: [{name: monitor}]}}", false,
			"+ resources.bmc.operations: [{name: monitor, interval: 60s}]"},
		{"prose is not a secret", "resources: {bmc: {agent: stonith:fence_ipmilan, description: 'Resets the password: daily'}}", false,
			`+ resources.bmc.description: "Resets the password: daily"`},
		{"a value that contains another parameter's unusual password is a secret",
			inSite("vip: {" + vip + ", params: {nic: hunter2-old0}}"), false, "+ resources.site.resources.vip.params.nic: (secret)"},
		{"a version directive", "# cluster\n%YAML 1.2\n---\nnodes: {}", false, ""},
		{"node IDs are not changed", "nodes: {node1: {id: 7}}", false, ""},
		{"anchors", "nodes: {node1: &n {utilization: {cpu: 4}}, node2: {<<: *n}}", false,
			"+ nodes.node1.utilization: {cpu: 4}\n+ nodes.node2.utilization: {cpu: 4}"},
		{"prune", strings.NewReplacer("        meta: {target-role: Stopped}\n", "", "nodes: {", "#").Replace(complete), true,
			"- nodes.node1.attributes: {rack: no}\n- resources.site.resources.web.meta: {target-role: Stopped}"},
	} {
		if got, err := apply(completeCIB(t), test.file, test.prune); got != test.want || err != nil {
			t.Errorf("%s: error %v, differences:\n%s\nwant:\n%s", test.name, err, got, test.want)
		}
	}
}

func TestExport_KeepsAMissingScoreIneffective(t *testing.T) {
	doc := completeCIB(t)
	cib.ByID(doc, "near").RemoveAttr("score")
	if text, err := Export(doc, nil); err != nil || !strings.Contains(string(text), "with-rsc: site, score: 0}") {
		t.Errorf("Export = %s, %v, want the colocation with the score 0", text, err)
	}
}

// The values of webhook recipients are secret, so only their IDs distinguish them in the file.
func TestMerge_SecretRecipients(t *testing.T) {
	const first, second = "{id: one, value: {env: SECRET_ONE_VALUE}}", "{id: two, value: {env: SECRET_TWO_VALUE}}"
	alert := func(recipients string) string {
		return "alerts: {chat: {path: /bin/true, recipients: [" + recipients + "]}}"
	}
	original := cib.New("pacemaker-3.1", "3.1.0")
	file, err := Parse([]byte(alert(first+", "+second)), Sources{Env: func(name string) (string, bool) { return "https://chat/" + name, true }})
	if err == nil {
		_, err = file.Merge(original, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	if text, err := Export(original, nil); err != nil || !strings.Contains(string(text), first) {
		t.Errorf("Export = %s, %v, want it to contain %s", text, err, first)
	}
	for recipients, want := range map[string]string{
		second:                                 "- alerts.chat.recipients: {id: one, value: (secret)}",
		"{value: {env: A}}, {value: {env: B}}": "",
		"{value: {env: SECRET_TWO_VALUE}}":     "- alerts.chat.recipients: {id: one, value: (secret)}", // exported by version 0.2
		"{value: {env: B}}":                    `line 1: cannot tell which recipient of alert "chat" this is, because B is not set`,
	} {
		got, err := apply(original.Copy(), alert(recipients), true)
		if err != nil {
			got, _, _ = strings.Cut(err.Error(), ". ")
		}
		if got != want {
			t.Errorf("apply(%s) = %q, want %q", recipients, got, want)
		}
	}
	if got, err := apply(original.Copy(), alert("{value: {env: B}}"), false); got != "" || err != nil {
		t.Errorf("apply of an unidentified recipient without prune = %q, %v, want no change", got, err)
	}
}

// A web UI session would get such a copy masked, and applying that file would overwrite the value.
func TestExport_OmitsCopiesOfAnUnusualPassword(t *testing.T) {
	for password, want := range map[string]string{"Tulip-1": "args: {env: SECRET_DB_ARGS}", "public": "args: -x public"} {
		doc := cib.New("pacemaker-3.9", "3.19.0")
		file, err := Parse([]byte("resources: {db: {agent: 'ocf:x:y', params: {password: {env: P}, args: -x "+password+"}}}"),
			Sources{Env: func(string) (string, bool) { return password, true }})
		if err == nil {
			_, err = file.Merge(doc, false)
		}
		if err != nil {
			t.Fatal(err)
		}
		if text, err := Export(doc, nil); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("Export() with the password %s = %s, %v, want it to contain %s", password, text, err, want)
		}
	}
}

func TestExport_KeepsEmoji(t *testing.T) {
	const text = "resources:\n  db:\n    agent: ocf:x:y\n    description: ready 🚀 \ue00001f680 \\U0001F680\n    params: {note: \"🚀\\n🚀\"}\n    operations: []\n"
	doc := cib.New("pacemaker-3.9", "3.19.0")
	if _, err := apply(doc, text, false); err != nil {
		t.Fatal(err)
	}
	if got, err := Export(doc, nil); err != nil || string(got) != text {
		t.Errorf("Export() = %q, %v, want %q", got, err, text)
	}
}

func TestErrorsNameTheLine(t *testing.T) {
	const db = "resources:\n  db:\n    agent: ocf:x:y\n"
	for file, want := range map[string]string{
		"# nothing\n":                                         "the file is empty",
		"properties:\n\ta: b":                                 "line 2: invalid YAML",
		"properties: {}\n---\nnodes: {}":                      "line 2: the file must contain only one",
		"\nresource: {}":                                      `line 2: unknown key "resource"`,
		"properties:\n  a: 1\n  a: 2":                         `line 3: "a" is already defined on line 2`,
		"properties:\n  a: #b":                                "line 2: a value is missing",
		"properties:\n  a: !vault b":                          "line 2: the YAML tag !vault",
		"properties: &a\n  a: *a":                             "too deeply nested after expanding its aliases: the limit is 100 levels",
		"properties:\n  a: ! test -e x":                       "line 2: the YAML tag ! is not",
		"\ufeffproperties: {é: ü, a: &x ! 'b'}":               "line 1: the YAML tag ! is not",
		"properties:\r\n  b: |\r\n    ! c\r\n  a:\r\n    ! b": "line 5: the YAML tag ! is not",
		"properties:\n  a: !!b c":                             "line 2: the YAML tag !!b",
		"tags: [" + strings.Repeat("a,", maxNodes) + "]":      "it has about 2000002 keys and values, and the limit is 2000000",
		"resources:\n  db: {agent: mysql}":                    `line 2: "mysql" is not a full agent name`,
		"resources:\n  db: {}":                                `line 2: resource "db" needs an agent`,
		"resources:\n  site: {agent: lsb:x}":                  `line 2: "site" exists as a group`,
		db + "    params: {password: s3cret}":                 "line 4: this value is a secret",
		db + "    params: {password: {env: NONE}}":            "line 4: the environment variable NONE is not set",
		db + "    params: {password: {file: gone}}":           "line 4: cannot read the secret",
		db + "    operations:\n    - {timeout: 1s}":           "line 5: op in",
		db + "    description: log in with password=s3cret":   "line 4: this value is a secret",
		"```yaml\nnodes: {}\n```\n":                           "line 1: remove this Markdown code fence",
		"properties:\n  a:\u00a0b":                            "line 2: replace the no-break space",
		"properties:\n\u00a0\u00a0a: b":                       "line 2: replace the no-break space",
		"tags: {a: &a " + strings.Repeat("x", MaxSize/8) + ", b: [" + strings.Repeat("*a,", 8) + "]}": "the limit is 16777216 bytes",
		"nodes:\n  node3: {}":                                                 `line 2: node "node3" is not in the cluster`,
		"constraints:\n  c: {rsc: vip}":                                       `line 2: the type of "c" must be one of`,
		"constraints:\n  c: {type: order, first: vip, then: x}":               "line 2: rsc_order in",
		"constraints:\n  c: {type: location, rsc: vip, rules: [{when: a b}]}": "line 2: 'a b' is not a valid rule",
		"resources:\n  vip: {agent: lsb:a}\n  web: {agent: lsb:b}":            `line 3: moving "web" would leave the group "site" empty`,
		db + "  g:\n    type: group\n    resources: {db: {agent: lsb:a}}":     `line 6: "db" is already defined on line 2`,
	} {
		if _, err := apply(completeCIB(t), file, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("apply(%.200q) = %v, want an error with %q", file, err, want)
		}
	}
}

func TestJSONSchema(t *testing.T) {
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(JSONSchema()))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("config.json", document); err != nil {
		t.Fatal(err)
	}
	schema := compiler.MustCompile("config.json")
	for file, valid := range map[string]bool{
		complete: true, "resource: {}": false, "resources: {a: {agent: x, param: {}}}": false, "constraints: {c: {rsc: a}}": false,
	} {
		var value any
		if err := yaml.Unmarshal([]byte(file), &value); err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(value); (err == nil) != valid {
			t.Errorf("Validate(%q) = %v, want valid = %t", file, err, valid)
		}
	}
}

func FuzzApply(f *testing.F) {
	f.Add(complete)
	f.Fuzz(func(t *testing.T, text string) {
		doc := completeCIB(t)
		if _, err := apply(doc, text, true); err == nil && doc.Violations() != nil {
			t.Errorf("the merged CIB is invalid: %v", doc.Violations())
		}
	})
}

func BenchmarkApply2000(b *testing.B) {
	var text strings.Builder
	text.WriteString("resources:\n")
	for i := range 2000 {
		fmt.Fprintf(&text, "  r%d: {agent: 'ocf:pacemaker:Dummy', params: {fake: %d}, operations: [{name: monitor, interval: 10s}]}\n", i, i)
	}
	for b.Loop() {
		if _, err := apply(cib.New("pacemaker-3.1", "3.1.0"), text.String(), false); err != nil {
			b.Fatal(err)
		}
	}
}

func TestParse_KeepsExclamationMarksInValues(t *testing.T) {
	for _, value := range []string{`"! a"`, `'! a'`, "a ! b", "|-\n    ! a", "&x a # ! b", "!!str a"} {
		if _, err := Parse([]byte("properties:\n  a: "+value+"\n"), Sources{}); err != nil {
			t.Errorf("Parse() of the value %q = %v, want no error", value, err)
		}
	}
}
