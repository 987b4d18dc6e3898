package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/configfile"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/test/testutil/filetest"
)

const valuesCIB = `<cib validate-with="pacemaker-3.9" crm_feature_set="3.19.0" admin_epoch="0" epoch="5" num_updates="0">
<configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
<primitive id="r" class="ocf" provider="pacemaker" type="Dummy"><operations/></primitive>
<primitive id="c" class="ocf" provider="gpcs" type="check"><operations/>
  <instance_attributes id="c-i"><nvpair id="c-tcp" name="tcp" value="127.0.0.1:80"/></instance_attributes></primitive>
<primitive id="db" class="ocf" provider="gpcs" type="postgresql"><operations/>
  <instance_attributes id="db-i"><nvpair id="db-p" name="replication_password" value="hunter2"/></instance_attributes></primitive>
<primitive id="f" class="stonith" type="fence_ipmilan"><operations/>
  <instance_attributes id="f-i"><nvpair id="f-ip" name="ip" value="192.0.2.1"/></instance_attributes></primitive>
</resources><constraints/></configuration><status/></cib>`

// valuePlace is a kind of setting, with the three ways to set it. NAME and VALUE are placeholders. In file and params,
// they stand for quoted strings.
type valuePlace struct {
	names            []string // NAME=VALUE adds a value that is unlikely to be drawn
	line, file       string
	endpoint, params string
}

func valuePlaces() []valuePlace {
	own := func(table []option.Property) (names []string) {
		for _, p := range table {
			if p.Own != nil {
				names = append(names, p.Name)
			}
		}
		return names
	}
	update := func(group, id, agent, names string) valuePlace {
		return valuePlace{strings.Fields(names), group + " update " + id + " NAME=VALUE",
			fmt.Sprintf("resources: {%s: {agent: %q, params: {NAME: VALUE}}}", id, agent),
			group + ".update", fmt.Sprintf(`{"%s_id": %q, "instance_attributes": {NAME: VALUE}}`, group, id)}
	}
	const dummy = "resources: {r: {agent: 'ocf:pacemaker:Dummy', "
	return []valuePlace{
		{append(own(option.Properties()), "dc-deadtime", "batch-limit", "node-health-base", "symmetric-cluster"),
			"property set NAME=VALUE", "properties: {NAME: VALUE}",
			"cluster_property.set_properties", `{"cluster_properties": {NAME: VALUE}}`},
		{own(option.MetaAttributes()), "resource meta r NAME=VALUE", dummy + "meta: {NAME: VALUE}}}",
			"resource.meta", `{"resource_id": "r", "meta_attributes": {NAME: VALUE}}`},
		{own(option.MetaAttributes()), "resource defaults update NAME=VALUE", "resource-defaults: {NAME: VALUE}",
			"cib_options.resource_defaults_update", `{"nvpairs": {NAME: VALUE}}`},
		{own(option.OperationOptions()), "resource op defaults update NAME=VALUE", "operation-defaults: {NAME: VALUE}",
			"cib_options.operation_defaults_update", `{"nvpairs": {NAME: VALUE}}`},
		{own(option.OperationOptions()), "resource op add r monitor interval=9s NAME=VALUE",
			dummy + "operations: [{name: monitor, interval: 9s, meta: {NAME: VALUE}}]}}",
			"resource.update", `{"resource_id": "r", "operation_list": [{"name": "monitor", "interval": "9s", NAME: VALUE}]}`},
		{[]string{"timeout"}, "resource op add r monitor interval=9s NAME=VALUE",
			dummy + "operations: [{name: monitor, interval: 9s, NAME: VALUE}]}}",
			"resource.update", `{"resource_id": "r", "operation_list": [{"name": "monitor", "interval": "9s", NAME: VALUE}]}`},
		{[]string{"score"}, "constraint colocation add r with c id=k NAME=VALUE",
			"constraints: {k: {type: colocation, rsc: r, with-rsc: c, NAME: VALUE}}",
			"constraint.colocation.create", `{"resource_id": "r", "with_resource_id": "c", "constraint_id": "k", NAME: VALUE}`},
		update("resource", "c", option.CheckAgent, "interval timeout dampen rise fall tls_verify=#default tcp=h:1"),
		update("resource", "db", "ocf:gpcs:postgresql", "synchronous=never max_lag=32MB"),
		update("stonith", "f", "stonith:fence_ipmilan", "delay power_wait retry_on ipport lanplus=y method=Cycle"),
	}
}

// randomValue returns text that resembles a duration, a count, a score, a boolean or a keyword.
func randomValue(r *rand.Rand) string {
	pick := func(list string) string {
		choices := strings.Split(list, "|")
		return choices[r.IntN(len(choices))]
	}
	number := func() string { return pick("||||||+|-|0") + pick("0|1|2|3|30|90|2224|8008|70000|99999999999999999999") }
	switch r.IntN(5) {
	case 0:
		return pick("true|false|Yes|n|y|off|maybe|three|INFINITY|-INFINITY|infinity|default|#default|always|cycle|16MB|h:1|PT5S|P1D")
	case 1, 2:
		return number()
	}
	return number() + pick("|||.5|.0|e3") + pick("|s|s|ms|min|m| min|h|d|sx|m30s")
}

// The CLI, a YAML file and the API must store the same configuration for a value, or all refuse it.
func TestValues_MeanTheSameInCLIFileAndAPI(t *testing.T) {
	const seed, valuesPerSetting = 1, 8
	for i, place := range valuePlaces() {
		t.Run(place.line, func(t *testing.T) {
			t.Parallel()
			r, d, accepted := rand.New(rand.NewPCG(seed, uint64(i))), startCIBDaemon(t), map[bool]bool{}
			for _, name := range place.names {
				name, sample, _ := strings.Cut(name, "=")
				for n := range valuesPerSetting {
					value := randomValue(r)
					if n == 0 && sample != "" {
						value = sample
					}
					quoted := strings.NewReplacer("NAME", strconv.Quote(name), "VALUE", strconv.Quote(value))
					args := strings.Fields(place.line)
					args[len(args)-1] = name + "=" + value
					fromCLI, output := editValues(t, d, "", args...)
					fromFile, fileOutput := editValues(t, d, quoted.Replace(place.file), "config", "apply", "-", "--yes")
					fromAPI := callWithValues(t, d, place.endpoint, quoted.Replace(place.params))
					if diff := cmp.Diff(fromCLI, fromFile); diff != "" {
						t.Errorf("%s=%s (-CLI +file):\n%s%s%s", name, value, diff, output, fileOutput)
					}
					if diff := cmp.Diff(fromCLI, fromAPI); diff != "" {
						t.Errorf("%s=%s (-CLI +API):\n%s%s", name, value, diff, output)
					}
					accepted[fromCLI != nil] = true
				}
			}
			if len(accepted) != 2 {
				t.Errorf("accepted = %v for all values, want both results", accepted)
			}
		})
	}
}

// editValues runs pcs on a copy of valuesCIB. It returns the resulting configuration, or nil after a refusal.
func editValues(t *testing.T, d *cibDaemon, stdin string, args ...string) (configuration any, output string) {
	t.Helper()
	file := filepath.Join(string(d.env.Root), "cib.xml")
	filetest.Write(t, file, valuesCIB, 0o600)
	var out strings.Builder
	env := d.env
	env.Stdin, env.Stdout, env.Stderr = strings.NewReader(stdin), &out, &out
	if Main(t.Context(), env, append([]string{"-f", file}, args...)) != 0 {
		return nil, out.String()
	}
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return configurationOf(t, parseValuesCIB(t, data)), out.String()
}

// callWithValues is like editValues, for a command of the API.
func callWithValues(t *testing.T, d *cibDaemon, endpoint, params string) any {
	t.Helper()
	var raw map[string]json.RawMessage
	e, found := command.FindEndpoint(endpoint)
	if err := json.Unmarshal([]byte(params), &raw); err != nil || !found {
		t.Fatalf("%s %s: found = %v, error = %v", endpoint, params, found, err)
	}
	values, err := param.Parse(e.Parameters, raw)
	if err != nil {
		t.Fatalf("%s %s: %v", endpoint, params, err)
	}
	d.mu.Lock()
	d.doc = parseValuesCIB(t, []byte(valuesCIB))
	d.mu.Unlock()
	if request := e.Decode(values); values.Err != nil || d.runWorker(t, command.Job{Request: request}).Reports.Failed() {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return configurationOf(t, d.doc)
}

func parseValuesCIB(t *testing.T, data []byte) *cib.Document {
	t.Helper()
	doc, err := cib.Parse(data)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// configurationOf returns the settings of a CIB, without their order and their generated IDs.
func configurationOf(t *testing.T, doc *cib.Document) (configuration any) {
	t.Helper()
	text, err := configfile.Export(doc, nil)
	if err == nil {
		err = yaml.Unmarshal(text, &configuration)
	}
	if err != nil {
		t.Fatal(err)
	}
	return configuration
}

// Each file has a mistake in a place that the commands cannot write, or that the random values do not reach.
func TestConfigApply_ChecksOwnSettingsEverywhere(t *testing.T) {
	const check, rule = "agent: 'ocf:gpcs:check'", "rules: [{when: '#uname eq n1'}]"
	d := startCIBDaemon(t)
	for file, want := range map[string]string{
		"resources: {k: {" + check + ", params: {url: 127.0.0.1/health}}}":                                                "invalid url",
		"resources: {k: {" + check + "}}":                                                                                 "exactly one",
		"resources: {k: {" + check + ", params: [{values: {tcp: 'h:1'}}, {" + rule + ", values: {rise: x}}]}}":            "invalid rise",
		"resources: {t: {type: template, " + check + ", params: {tcp: h}}, k: {template: t}}":                             "invalid tcp",
		"resources: {t: {type: template, " + check + ", meta: {health-port: x}}}":                                         "health-port",
		"resources: {k: {" + check + ", params: {tcp: 'h:1'}, operations: [{name: stop, meta: {failure-threshold: 2}}]}}": "only to a monitor",
		"resources: {b: {type: bundle, podman: {image: i, replicas: -1}}}":                                                "not a valid replicas",
		"resources: {b: {type: bundle, podman: {image: i}, network: {ports: [{port: 70000}]}}}":                           "not a valid port",
		"properties: [{id: other, values: {fencing-standby-period: 1hx}}]":                                                "fencing-standby-period",
		"alerts: {a: {path: 'gpcs:mail', params: {tls: maybe}, recipients: [{value: a@example.com}]}}":                    "'tls' must be one of",
	} {
		if got, output := editValues(t, d, file, "config", "apply", "-", "--yes"); got != nil || !strings.Contains(output, want) {
			t.Errorf("%s: accepted = %v, output = %q, want a refusal with %q", file, got != nil, output, want)
		}
		if got, output := editValues(t, d, file, "config", "apply", "-", "--yes", "--force"); got == nil {
			t.Errorf("%s: --force is refused: %s", file, output)
		}
	}
	for file, want := range map[string]string{
		"resources: {k: {" + check + ", params: {tcp: 'h:1', interval: 1min}}}":                   "",
		"resources: {k: {" + check + ", params: [{" + rule + ", values: {tcp: 'h:1'}}]}}":         "",
		"resources: {k: {agent: 'ocf:heartbeat:IPaddr2', params: {ip: 192.0.2.1, arp_count: x}}}": "will not start",
		"resource-defaults: {health-drain-time: 1h}":                                              "drains for only 10m",
	} {
		if got, output := editValues(t, d, file, "config", "apply", "-", "--yes"); got == nil || !strings.Contains(output, want) {
			t.Errorf("%s: accepted = %v, output = %q, want success with %q", file, got != nil, output, want)
		}
	}
}
