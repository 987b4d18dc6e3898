package nodefacts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/cib"
)

const agentPath = "/usr/lib/ocf/resource.d/test/App"

const app = `<primitive id="app" class="ocf" provider="test" type="App"><instance_attributes id="i">
	<nvpair id="i1" name="password" value="hunter2222"/></instance_attributes></primitive>`

// parseCIB returns a CIB in which the last operation of the resource app on node a is a start, or a probe that found it
// stopped.
func parseCIB(t *testing.T, resources string, started bool) *cib.Document {
	t.Helper()
	result := `operation="monitor" rc-code="7" transition-key="1:1:7:x"`
	if started {
		result = `operation="start" rc-code="0" transition-key="1:1:0:x"`
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config/>
		<nodes><node id="1" uname="a"/></nodes><resources>` + resources + `</resources><constraints/></configuration><status>
		<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources><lrm_resource id="app">
		<lrm_rsc_op id="app_last_0" interval="0" call-id="1" op-status="0" ` + result + `/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// fakeCluster returns its CIBs in order, and then repeats the last.
type fakeCluster struct {
	docs  []*cib.Document
	reads atomic.Int32
	busy  bool
}

func (c *fakeCluster) Idle(context.Context) error {
	if c.busy {
		return errors.New("busy")
	}
	return nil
}

func (c *fakeCluster) Document(context.Context, bool) (*cib.Document, error) {
	return c.docs[min(int(c.reads.Add(1)), len(c.docs))-1], nil
}

func readiness(t *testing.T, files map[string]string, cluster *fakeCluster) string {
	t.Helper()
	n := newTestNode(t, files)
	n.CIB = cluster.docs[0]
	result := n.Readiness(t.Context(), cluster, api.MaxReadinessS*time.Second)
	lines := result.Skipped
	for _, p := range result.Problems {
		lines = append(lines, fmt.Sprintf("%s uncertain=%t %s", p.Kind, p.Uncertain, p.Detail))
	}
	return strings.Join(lines, "; ")
}

func agent(monitor, validate string) map[string]string {
	return map[string]string{agentPath: "#!/bin/sh\ncase $1 in\nmeta-data) echo '<resource-agent name=\"App\"><version>1.1</version></resource-agent>';;\n" +
		"monitor) " + monitor + ";;\nvalidate-all) " + validate + ";;\nesac\n"}
}

func TestReadiness_Agents(t *testing.T) {
	after := func(agentType, name, value string) string {
		return fmt.Sprintf(`<group id="g"><primitive id="first" class="ocf" provider="heartbeat" type="%s"><instance_attributes id="f">
			<nvpair id="f1" name="%s" value="%s"/></instance_attributes></primitive>%s</group>`, agentType, name, value, app)
	}
	afterAddress, afterMount := after("IPaddr2", "ip", "192.0.2.9"), after("Filesystem", "directory", "/srv/data")
	const noCommand = `echo "ocf-exit-reason:couldn't find command: %s" >&2; exit 5`
	for _, test := range []struct{ name, resources, monitor, validate, want string }{
		{"ready", app, "exit 7", `[ "$OCF_CHECK_LEVEL $OCF_RESOURCE_INSTANCE $OCF_RESKEY_CRM_meta_on_node" = "0 app a" ]`, ""},
		{"no validation", app, "exit 7", "exit 3", ""},
		{"action is not advertised", app, "exit 7", "echo 'Usage: App start|stop'; exit 2", ""},
		{"invalid", app, "exit 7", "echo ocf-exit-reason:no license >&2; echo more; exit 6",
			"invalid uncertain=false validate-all returned 'not configured': no license"},
		{"secret", app, "exit 7", "echo bad $OCF_RESKEY_password; exit 5", "invalid uncertain=false validate-all returned 'not installed': bad ******"},
		{"running", app, `[ "$OCF_RESKEY_CRM_meta_interval" = 0 ]`, "exit 0", "running uncertain=false the agent reports that the service is running"},
		{"absent address", afterAddress, "exit 7", "echo cannot bind 192.0.2.9:80; exit 6", ""},
		{"other failure without the address", afterAddress, "exit 7", "exit 6", "invalid uncertain=true validate-all returned 'not configured'"},
		{"absent file system", afterMount, "exit 5", "exit 5", ""},
		{"program on the file system", afterMount, fmt.Sprintf(noCommand, "/srv/data/app"), "exit 5", ""},
		{"local program", afterMount, fmt.Sprintf(noCommand, "app"), "exit 5",
			"program uncertain=true monitor returned 'not installed': couldn't find command: app"},
	} {
		t.Run(test.name, func(t *testing.T) {
			cluster := &fakeCluster{docs: []*cib.Document{parseCIB(t, test.resources, false)}}
			if got := readiness(t, agent(test.monitor, test.validate), cluster); got != test.want {
				t.Errorf("result = %q, want %q", got, test.want)
			}
		})
	}
}

func TestReadiness_ReportsResourcesLeftAtTimeout(t *testing.T) {
	cluster := &fakeCluster{docs: []*cib.Document{parseCIB(t, app, false)}}
	n := newTestNode(t, agent("sleep 1; exit 7", "exit 0"))
	n.CIB = cluster.docs[0]
	got := n.Readiness(t.Context(), cluster, 2*idleTimeout+100*time.Millisecond).Skipped
	if len(got) != 1 || !strings.HasSuffix(got[0], "untested resources: 1") {
		t.Errorf("skipped = %q, want one untested resource", got)
	}
}

func TestReadiness_DiscardsResultIfClusterStartsResource(t *testing.T) {
	cluster := &fakeCluster{docs: []*cib.Document{parseCIB(t, app, false), parseCIB(t, app, true)}}
	if got := readiness(t, agent("exit 0", "exit 0"), cluster); got != "" {
		t.Errorf("result = %q, want none", got)
	}
}

func TestReadiness_RunsNoAgentDuringTransition(t *testing.T) {
	marker := t.TempDir() + "/ran"
	got := readiness(t, agent(":>"+marker, ":>"+marker), &fakeCluster{docs: []*cib.Document{parseCIB(t, app, false)}, busy: true})
	if _, err := os.Stat(marker); err == nil || got != busyReason {
		t.Errorf("result = %q, agent ran = %t, want %q without a run", got, err == nil, busyReason)
	}
}

func TestReadiness_Units(t *testing.T) {
	const execStart = "ExecStart={ path=%s ; argv[]=app --password=x ; ignore_errors=no }\nLoadState=loaded\nActiveState=inactive"
	for _, test := range []struct {
		properties string
		started    bool
		want       string
	}{
		{fmt.Sprintf(execStart, "/usr/bin/systemctl"), false, ""},
		{fmt.Sprintf(execStart, "/usr/sbin/app"), false, "program uncertain=false app.service starts /usr/sbin/app, which does not exist"},
		{"RootDirectory=/jail\n" + fmt.Sprintf(execStart, "/usr/sbin/app"), false, ""},
		{"LoadState=bad-setting", false, "unit uncertain=false the unit's load state is bad-setting"},
		{"LoadState=loaded\nActiveState=active", false, "running uncertain=false app.service is active"},
		{"LoadState=loaded\nActiveState=active", true, ""},
		{"EnvironmentFiles=/etc/a (ignore_errors=yes)\nEnvironmentFiles=/etc/b (ignore_errors=no)", false,
			"unit-needs uncertain=false the environment file /etc/b does not exist"},
		{"EnvironmentFiles=/run/app.env (ignore_errors=no)\nWorkingDirectory=!/opt/app\nUser=root\nGroup=1234", false, ""},
		{"WorkingDirectory=/opt/app", false, "unit-needs uncertain=false the working directory /opt/app does not exist"},
		{"WorkingDirectory=/var/lib/app\nStateDirectory=app\nUser=app\nDynamicUser=yes", false, ""},
		{"User=app", false, "unit-needs uncertain=false the user app does not exist"},
		{"User=root\nGroup=app", false, "unit-needs uncertain=false the group app does not exist"},
	} {
		files := map[string]string{"/run/systemd/system/x": "", "/usr/bin/systemctl": "#!/bin/sh\necho '" + test.properties + "'\n"}
		files["/usr/bin/getent"] = "#!/bin/sh\ntest $3 = root || exit 2\n"
		cluster := &fakeCluster{docs: []*cib.Document{parseCIB(t, `<primitive id="app" class="systemd" type="app"/>`, test.started)}}
		if got := readiness(t, files, cluster); got != test.want {
			t.Errorf("%q: result = %q, want %q", test.properties, got, test.want)
		}
	}
}

func TestFacts_ProgramsAndMaskedUnits(t *testing.T) {
	n := newTestNode(t, map[string]string{"/usr/lib/systemd/system/db.service": "[Unit]\n", "/etc/systemd/system/x": "", "/usr/sbin/x": ""})
	if facts := n.Facts(); fmt.Sprint(facts.MissingPrograms, facts.MaskedUnits) != "[{web nginx}] []" {
		t.Errorf("missing programs = %v, masked units = %v, want only nginx", facts.MissingPrograms, facts.MaskedUnits)
	}
	if err := errors.Join(os.Symlink(os.DevNull, n.Root.Join("/etc/systemd/system/db.service")),
		os.Rename(n.Root.Join("/usr/sbin/x"), n.Root.Join("/usr/sbin/nginx"))); err != nil {
		t.Fatal(err)
	}
	if facts := n.Facts(); fmt.Sprint(facts.MissingPrograms, facts.MaskedUnits) != "[] [{db db.service true /etc/systemd/system/db.service}]" {
		t.Errorf("missing programs = %v, masked units = %v, want only db.service", facts.MissingPrograms, facts.MaskedUnits)
	}
}

func TestFacts_BootMounts(t *testing.T) {
	for entry, want := range map[string]int{
		"/dev/sdc /srv/data/ xfs defaults 0 0": 1, `UUID="42" /mnt xfs defaults`: 1, "/dev/sdb /srv/data xfs noauto,x-systemd.automount": 1,
		"/dev/sdb /srv/data xfs noauto 0 0": 0, "#/dev/sdb /srv/data xfs defaults": 0, "/dev/sdc /srv xfs defaults": 0,
	} {
		n := newTestNode(t, map[string]string{"/etc/fstab": entry + "\n", "/dev/sdb": "", "/dev/disk/by-uuid/x": ""})
		if err := os.Symlink("../../sdb", n.Root.Join("/dev/disk/by-uuid/42")); err != nil {
			t.Fatal(err)
		}
		n.CIB = parseCIB(t, `<primitive id="app" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="i">
			<nvpair id="i1" name="device" value="/dev/sdb"/><nvpair id="i2" name="directory" value="/srv/data"/>
			<nvpair id="i3" name="fstype" value="xfs"/></instance_attributes></primitive>`, false)
		if got := n.Facts().BootMounts; len(got) != want {
			t.Errorf("%s: boot mounts = %v, want %d", entry, got, want)
		}
	}
}

func TestFacts_ForeignMounts(t *testing.T) {
	mount := func(source, dir, fsType string) string {
		return "36 35 8:16 / " + dir + " rw shared:1 - " + fsType + " " + source + " rw\n"
	}
	own, other := mount("/dev/sdb", "/srv/data", "xfs"), mount("/dev/sdc", "/srv/data", "xfs")
	for table, want := range map[string]int{
		other: 1, own + other: 1,
		own: 0, mount("/dev/alias", "/srv/data", "xfs"): 0, mount("/dev/sdc", "/srv", "xfs"): 0,
		mount("/dev/sdc", "/srv/data", "btrfs"): 0, mount("/dev/root", "/srv/data", "xfs"): 0,
	} {
		n := newTestNode(t, map[string]string{"/proc/self/mountinfo": table, "/dev/sdb": "", "/dev/sdc": ""})
		if err := os.Symlink("sdb", n.Root.Join("/dev/alias")); err != nil {
			t.Fatal(err)
		}
		n.CIB = parseCIB(t, `<primitive id="app" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="i">
			<nvpair id="i1" name="device" value="/dev/sdb"/><nvpair id="i2" name="directory" value="/srv/data"/>
			<nvpair id="i3" name="fstype" value="xfs"/></instance_attributes></primitive>`, false)
		if got := n.Facts().ForeignMounts; len(got) != want {
			t.Errorf("%s: foreign mounts = %v, want %d", table, got, want)
		}
	}
}

func TestDescribeOutcome_KeepsTheErrorLine(t *testing.T) {
	got := describeOutcome("validate-all", catalog.Outcome{Code: 1, Output: "INFO: hello\n12:00 ERROR: bind() failed\nocf-exit-reason:bad configuration\n"})
	if want := ": bad configuration (bind() failed)"; !strings.HasSuffix(got, want) {
		t.Errorf("describeOutcome = %q, want the suffix %q", got, want)
	}
}
