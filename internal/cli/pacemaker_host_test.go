package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/test/testutil/filetest"
)

const (
	pacemakerCorosyncConf = `totem {
    version: 2
    cluster_name: shop
}
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: alpha
        nodeid: 1
    }
    node {
        ring0_addr: 127.0.0.2
        nodeid: 2
    }
}
quorum {
    provider: corosync_votequorum
}
`
	pacemakerQuorum = "Node ID: 1\nExpected votes: 2\nHighest expected: 2\nTotal votes: 2\nQuorum: 2  \nFlags: Quorate\n"
)

// pacemakerHost is a root directory with imitations of Pacemaker's tools. test/lab has the test with the real ones.
type pacemakerHost struct {
	t           *testing.T
	root        paths.Root
	calls       string       // a file with one line for each call of a program
	connections atomic.Int32 // to the socket of pcsd
}

func newPacemakerHost(t *testing.T) *pacemakerHost {
	live, err := os.ReadFile("../status/testdata/plain.xml")
	if err != nil {
		t.Fatal(err)
	}
	h := &pacemakerHost{t: t, root: paths.Root(t.TempDir()), calls: filepath.Join(t.TempDir(), "calls")}
	filetest.Write(t, h.root.CIB(), strings.Replace(string(live), `value="ignore"`, `value="stop"`, 1), 0o600)
	filetest.Write(t, h.root.CorosyncConf(), pacemakerCorosyncConf, 0o644)
	filetest.Write(t, h.root.Join("/usr/lib/ocf/resource.d/heartbeat/Dummy"), "#!/bin/sh\n", 0o755)
	for _, name := range []string{"/usr/sbin/pacemakerd", "/usr/bin/systemctl", "/usr/sbin/booth"} {
		h.program(name, "")
	}
	h.program("/usr/sbin/cibadmin", "cat "+h.root.CIB())
	h.program("/usr/sbin/corosync-quorumtool", "printf '"+pacemakerQuorum+"'")
	h.setFencingHistory("")
	filetest.Write(t, h.root.Join("/run/utmp"), "", 0o644)
	pcsd, err := net.Listen("unix", h.root.Socket())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pcsd.Close() })
	go func() {
		for conn, err := pcsd.Accept(); err == nil; conn, err = pcsd.Accept() {
			h.connections.Add(1)
			conn.Close()
		}
	}()
	return h
}

// servePcsd imitates the pcsd of both nodes, and returns the number of its requests. It accepts only a query of the host.
func (h *pacemakerHost) servePcsd() *atomic.Int32 {
	requests := new(atomic.Int32)
	pcsd := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1); r.URL.Path != "/remote/check_host" {
			h.t.Errorf("gpcs requested %s from pcsd, want only check_host", r.URL.Path)
		}
		fmt.Fprint(w, `{"services": {"pacemaker": {"installed": true, "running": true}, "corosync": {"installed": true, "running": true}}}`)
	}))
	h.t.Cleanup(pcsd.Close)
	host := fmt.Sprintf(`{"token": "t", "dest_list": [{"addr": "127.0.0.1", "port": %d}]}`, pcsd.Listener.Addr().(*net.TCPAddr).Port)
	filetest.Write(h.t, h.root.KnownHosts(), `{"format_version": 1, "data_version": 1, "known_hosts": {"alpha": `+host+`, "beta": `+host+`}}`, 0o600)
	return requests
}

func (h *pacemakerHost) setFencingHistory(events string) {
	h.program("/usr/sbin/stonith_admin", `echo '<pacemaker-result><list>`+events+`</list><status code="0"/></pacemaker-result>'`)
}

// want runs a command, and checks its exit status and a part of its output.
func (h *pacemakerHost) want(line string, wantStatus int, text string) {
	h.t.Helper()
	if out, status := h.run(strings.Fields(line)...); status != wantStatus || !strings.Contains(out, text) {
		h.t.Errorf("gpcs %s = status %d, want %d and %q in:\n%s", line, status, wantStatus, text, out)
	}
}

func (h *pacemakerHost) program(name, script string) {
	filetest.Write(h.t, h.root.Join(name), "#!/bin/sh\necho ${0##*/} \"$@\" >>'"+h.calls+"'\n"+script+"\n", 0o755)
}

func (h *pacemakerHost) run(argv ...string) (string, int) {
	var out bytes.Buffer
	status := Main(context.Background(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: h.root}, argv)
	return out.String(), status
}

// files returns the mode and content of each file and directory of the host.
func (h *pacemakerHost) files() map[string]string {
	files := map[string]string{}
	err := filepath.Walk(h.root.Join("/"), func(name string, info fs.FileInfo, err error) error {
		if err == nil {
			content, _ := os.ReadFile(name) // a directory has none
			files[name] = info.Mode().String() + string(content)
		}
		return err
	})
	if err != nil {
		h.t.Fatal(err)
	}
	return files
}

func TestPacemakerHost_Commands(t *testing.T) {
	h := newPacemakerHost(t)
	for _, tc := range []struct {
		line, want string
		status     int
	}{
		{"status", "* site\t(ocf:heartbeat:Dummy):\t Started alpha", 0},
		{"status", "Read from Pacemaker", 0},
		{"why site", "site runs on alpha", 0},
		{"why", "run 'gpcs doctor'", 0},
		{"config export", map[bool]string{true: "site", false: "as root"}[os.Geteuid() == 0], min(os.Geteuid(), 1)},
		{"plan -- node standby alpha", "beta", 0},
		{"plan -- cluster stop beta", "quorum", 0},
		{"doctor", "[quorum-at-risk]", 1},
		{"doctor", "create a fence device for each node", 1},
		{"doctor", "some checks were omitted", 1},
		{"doctor --fix", "read-only on this host", 1},
		{"doctor --accept failback --reason known", "read-only on this host", 1},
		{"resource disable site", "gpcs plan -- resource disable ...", 1},
		{"incident", "needs gpcsd", 1},
		{"cluster cib " + filepath.Join(t.TempDir(), "saved.xml"), "", 0},
		{"cluster cib " + h.root.CIB(), "read-only on this host", 1},
		{"-f " + filepath.Join(t.TempDir(), "copy.xml") + " property set maintenance-mode=true", "", 0},
		{"-f " + h.root.CIB() + " property set maintenance-mode=true", "read-only on this host", 1},
		{"cluster cib " + h.root.CorosyncAuthkey(), "read-only on this host", 1},
		{"-f " + h.root.CIB() + ".sig property set maintenance-mode=true", "read-only on this host", 1},
		{"-f " + h.root.CIB() + " constraint", "", 0},
		{"explain " + h.root.CIB() + " --overwrite --html " + h.root.CorosyncConf(), "read-only on this host", 1},
		{"cluster setup c alpha --overwrite --corosync_conf " + h.root.Join("/etc/sysconfig/sbd"), "read-only on this host", 1},
		{"cluster config update --corosync_conf " + h.root.CorosyncConf() + " totem token=5000", "read-only on this host", 1},
	} {
		h.want(tc.line, tc.status, tc.want)
	}
	h.program("/usr/sbin/cibadmin", "exit 102")
	for line, want := range map[string]int{"status": 1, "why site": 1, "plan -- node standby alpha": 1, "doctor": 3} {
		if out, status := h.run(strings.Fields(line)...); status != want || !strings.Contains(out, "Pacemaker is not running") {
			t.Errorf("gpcs %s on a stopped node = status %d, want %d and the cause:\n%s", line, status, want, out)
		}
	}
}

func TestPacemakerHost_ShowsFencingHistory(t *testing.T) {
	h := newPacemakerHost(t)
	event := func(rest string) string {
		return `<fence_event action="reboot" target="beta" client="stonith_admin.7" origin="alpha" ` + rest + `/>`
	}
	failed, succeeded := event(`status="failed" completed="2026-03-04 17:30:00 +05:30"`), event(`status="success" completed="2026-03-04 12:00:01.500000Z"`)
	h.setFencingHistory(failed)
	h.want("status", 0, "Failed Fencing Actions:\n  * reboot of beta")
	h.want("why", 0, "The last attempt to fence beta failed")
	h.want("doctor", 1, "[fencing-failed]")
	if out, _ := h.run("cluster", "cib"); strings.Contains(out, "fence_event") {
		t.Errorf("the saved CIB has the fencing history:\n%s", out)
	}
	h.setFencingHistory(event(`status="pending"`) + failed)
	h.want("why", 0, "beta is being fenced")
	h.setFencingHistory(succeeded + failed)
	h.want("why", 0, "detected no other problem")
	h.want("why beta", 0, "because stonith_admin requested it on alpha")

	// An earlier failure must not hide that the node is unclean again.
	h.program("/usr/sbin/cibadmin", `sed '/<node_state.*uname="beta"/s/in_ccm="[^"]*"/in_ccm="false"/; /stonith-enabled/d' `+h.root.CIB())
	h.want("why", 0, "beta: the node is unclean")
}

func TestPacemakerHost_ReportsFailedTools(t *testing.T) {
	h := newPacemakerHost(t)
	h.program("/usr/sbin/corosync-quorumtool", "echo Cannot initialize CMAP service >&2; exit 1")
	h.want("doctor", 3, "cannot check the votes: corosync-quorumtool: Cannot initialize CMAP service")
	h.want("plan -- cluster stop beta", 0, "votes are unknown")
	h.program("/usr/sbin/stonith_admin", `echo '<pacemaker-result><status code="102" message="Not connected"/></pacemaker-result>'; exit 102`)
	h.want("doctor", 3, "cannot check the fencing history: stonith_admin: Not connected")
	h.want("status", 0, "The fencing history is unknown")
	h.want("why", 0, "The fencing history is unknown")
}

func TestStatus_WarnsOfUnprobedResourcesInMaintenanceMode(t *testing.T) {
	h := newPacemakerHost(t)
	const warning = "may be running although they are shown as stopped: 'address', 'site'"
	const maintenance = `s/name="no-quorum-policy" value="stop"/name="maintenance-mode" value="true"/`
	for script, want := range map[string]bool{maintenance + "; /<lrm_rsc_op/d": true, maintenance: false, "/<lrm_rsc_op/d": false} {
		h.program("/usr/sbin/cibadmin", "sed '"+script+"' "+h.root.CIB())
		if out, status := h.run("status"); status != 0 || strings.Contains(out, warning) != want {
			t.Errorf("after %s, the status is %d, want 0 and a warning: %v\n%s", script, status, want, out)
		}
	}
}

func TestPacemakerHost_IgnoresShadowCIB(t *testing.T) {
	h := newPacemakerHost(t)
	t.Setenv("CIB_shadow", "test")
	h.program("/usr/sbin/cibadmin", `[ -z "$CIB_shadow" ] && cat `+h.root.CIB())
	h.want("status", 0, "Started alpha")
}

func TestPacemakerHost_DoesNotRunItself(t *testing.T) {
	h := newPacemakerHost(t)
	h.program("/usr/sbin/gpcs", "")
	link := h.root.Join("/usr/sbin/cibadmin")
	if err := errors.Join(os.Remove(link), os.Symlink("gpcs", link)); err != nil {
		t.Fatal(err)
	}
	if out, status := h.run("status"); status != 1 || !strings.Contains(out, "is a link to gpcs") {
		t.Errorf("gpcs status = status %d, want 1 and the cause:\n%s", status, out)
	}
}

// Each example of each command is run as it is, in a plan, and with copies of the cluster's files.
func TestPacemakerHost_NoCommandChangesAnything(t *testing.T) {
	h := newPacemakerHost(t)
	t.Chdir(t.TempDir()) // examples write files
	live, err := os.ReadFile(h.root.CIB())
	if err != nil {
		t.Fatal(err)
	}
	live = bytes.ReplaceAll(live, []byte(`"site"`), []byte(`"web"`)) // the resource in most examples
	filetest.Write(t, h.root.CIB(), string(live), 0o600)
	requests := h.servePcsd()
	before := h.files()
	walkVisible(newRoot(), func(cmd *subcommand.Command) {
		for _, example := range subcommand.Examples(cmd) {
			argv := shellCommands(example)[0][1:]
			for _, prefix := range [][]string{nil, {"plan", "--"}, {"-f", "copy.xml"}, {"--corosync_conf", "copy.conf"}} {
				if len(prefix) > 0 && prefix[0] != "plan" {
					if !slices.Contains(subcommand.Options(cmd).Names(), prefix[0]) {
						continue // a usage error
					}
					filetest.Write(t, prefix[1], map[string]string{"-f": string(live), "--corosync_conf": pacemakerCorosyncConf}[prefix[0]], 0o600)
				}
				out, _ := h.run(append(prefix, argv...)...)
				if after := h.files(); !maps.Equal(before, after) || h.connections.Swap(0) > 0 {
					t.Errorf("%v %s changed the host's files, or contacted pcsd:\n%s", prefix, example, out)
					before = after
				}
			}
		}
	})
	if requests.Load() == 0 {
		t.Error("'migrate next' and 'migrate back' did not reach pcsd")
	}
	calls, err := os.ReadFile(h.calls)
	if err != nil {
		t.Fatal(err)
	}
	for call := range strings.Lines(string(calls)) {
		if call != "cibadmin --query\n" && call != "corosync-quorumtool -s -i\n" && call != "stonith_admin --history * --verbose --output-as=xml\n" {
			t.Errorf("gpcs ran %q, want only queries", call)
		}
	}
}
