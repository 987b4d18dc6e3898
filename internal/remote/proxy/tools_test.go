package proxy

import (
	"bytes"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/wire"
	"gpcs/test/testutil/testbin"
	"gpcs/test/testutil/wait"
)

// stackRoot is the environment variable that names a Debian root directory with pacemaker-remoted and the Pacemaker
// tools, as in test/e2e. inside is set when the test runs in its own namespaces.
const stackRoot, inside = "GPCS_STACK_ROOT", "GPCS_TEST_INSIDE"

const isolate = `set -e
mount -t tmpfs tmpfs "$0/run"; mount -t tmpfs tmpfs "$0/tmp"; mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"; mount -t tmpfs tmpfs /dev/shm
mkdir -p "$0/run/crm" "$0/run/lock"; chroot "$0" chown hacluster:haclient /run/crm
ip link set lo up
exec "$@"`

// machine is a host that is a remote node.
type machine struct {
	node string
	port string
	run  func(line string) *exec.Cmd // runs a shell command on the host
}

// router is a minimal cluster that applies changes immediately.
type router struct {
	mu    sync.Mutex
	p     *Proxy
	f     Facts
	conns map[string]net.Conn
	count int64
}

// connect connects to a remote node, retrying until its daemon listens.
func (r *router) connect(t *testing.T, h machine) {
	t.Helper()
	var conn net.Conn
	wait.NoError(t, func() error {
		raw, err := net.Dial("tcp", "127.0.0.1:"+h.port)
		if err == nil {
			conn, err = psktls.Client(raw, []byte("key"))
		}
		return err
	})
	t.Cleanup(func() { _ = conn.Close() })
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conns[h.node] = conn
	r.send(h.node, cib.NewElement("lrmd_command", "t", "lrmd", wire.Op, wire.Register, "lrmd_clientname", "test", wire.Version, wire.Protocol,
		"lrmd_is_ipc_provider", "true", wire.Number, "1", wire.Kind, "request"))
	go func() {
		for {
			m, err := wire.Read(conn)
			if err != nil {
				return
			}
			if m.Tag == wire.Proxy {
				r.mu.Lock()
				r.execute(r.p.HandleMessage(time.Now(), r.f, h.node, m))
				r.mu.Unlock()
			}
		}
	}()
}

// send sends a message to a remote node. The caller must hold r.mu.
func (r *router) send(node string, m *cib.Element) {
	r.count++
	_ = wire.Write(r.conns[node], uint64(r.count), m)
}

func (r *router) execute(effects []Effect) {
	for len(effects) > 0 {
		e := effects[0]
		effects = effects[1:]
		switch e := e.(type) {
		case Answer:
			r.send(e.Node, wire.ToRemote(r.count+2, e.Message))
		case Submit:
			e.Request.As = option.Restricted(r.f.Doc, e.Request.As)
			if d := e.Request.Dampen; d != nil && d.Private {
				if r.f.Private[d.Node] = map[string]string{}; d.Value != nil {
					r.f.Private[d.Node][d.Attribute] = *d.Value
				}
			}
			next, err := txn.Apply(r.f.Doc, e.Request, time.Now().Format(time.ANSIC))
			if err == nil {
				r.f.Doc = next
			}
			effects = append(effects, r.p.Submitted(e.ID, r.f, err)...)
			effects = append(effects, r.p.Changed(r.f.Doc)...)
		}
	}
}

// debianHost starts a remote node with Debian's daemon and tools.
func debianHost(t *testing.T, root string) machine {
	t.Helper()
	if err := os.WriteFile(filepath.Join(root, "/run/authkey"), []byte("key"), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(line string) *exec.Cmd {
		cmd := exec.Command("/bin/sh", "-c", line)
		cmd.SysProcAttr, cmd.Dir = &syscall.SysProcAttr{Chroot: root}, "/"
		cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "PCMK_authkey_location=/run/authkey", "PCMK_logfile=/run/remoted.log"}
		return cmd
	}
	serve(t, run("exec pacemaker-remoted"))
	return machine{"r1", "3121", run}
}

// ourHost starts a remote node with the gpcs daemon and tools.
func ourHost(t *testing.T) machine {
	t.Helper()
	root, programs := t.TempDir(), t.TempDir()
	if err := os.MkdirAll(filepath.Join(root, "etc/pacemaker"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "etc/pacemaker/authkey"), []byte("key"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := testbin.Install(programs); err != nil {
		t.Fatal(err)
	}
	for _, name := range strings.Fields("attrd_updater cibadmin crm_attribute crm_failcount crm_master crm_mon crm_node crm_resource crmadmin") {
		if err := os.Symlink("gpcs", filepath.Join(programs, name)); err != nil {
			t.Fatal(err)
		}
	}
	run := func(line string) *exec.Cmd {
		cmd := exec.Command("/bin/sh", "-c", line)
		cmd.Env = []string{"PATH=" + programs + ":/usr/bin:/bin", "GPCS_ROOT=" + root}
		return cmd
	}
	serve(t, run("exec gpcsd remote --port 3122"))
	return machine{"r2", "3122", run}
}

func serve(t *testing.T, daemon *exec.Cmd) {
	t.Helper()
	var log bytes.Buffer
	daemon.Stdout, daemon.Stderr = &log, &log
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = daemon.Process.Kill()
		_ = daemon.Wait()
		if t.Failed() {
			t.Logf("%s", log.Bytes())
		}
	})
}

func TestProxy_ServesRealTools(t *testing.T) {
	root := os.Getenv(stackRoot)
	if os.Getenv(inside) == "" {
		if root == "" || os.Getuid() != 0 {
			t.Skipf("NOT RUN: Debian's pacemaker-remoted: set %s to a Debian root directory that contains it, and run as root", stackRoot)
		}
		cmd := exec.CommandContext(t.Context(), "unshare", "-m", "-n", "-p", "-f", "--kill-child", "--mount-proc", "sh", "-c", isolate, root,
			os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v")
		cmd.Env = append(os.Environ(), inside+"=1")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("test in namespaces failed: %v", err)
		}
		t.Logf("%s", out)
		return
	}
	for _, m := range []machine{debianHost(t, root), ourHost(t)} {
		r := &router{p: New(), f: newFixture(t, strings.ReplaceAll(running, "r1", m.node)).f, conns: map[string]net.Conn{}}
		r.connect(t, m)
		for _, c := range toolCases {
			cmd := m.run(strings.ReplaceAll(c.line, "r1", m.node))
			out, err := cmd.CombinedOutput()
			var exit *exec.ExitError
			if err != nil && !errors.As(err, &exit) {
				t.Fatal(err)
			}
			got := strings.ReplaceAll(string(out), m.node, "r1")
			if code := cmd.ProcessState.ExitCode(); code != c.code || !c.wordingDiffers(m) && !strings.Contains("\n"+got, "\n"+c.output) {
				t.Errorf("on %s: %s\n%s[%d]\nwant\n%s[%d]", m.node, cmd, got, code, c.output, c.code)
			}
		}
	}
}

// toolCase is a command that an agent or administrator runs on the remote node r1, with the output of the Pacemaker
// 2.1.5 tools in a Pacemaker cluster.
type toolCase struct {
	line   string
	code   int
	output string
	old    bool // the output is specific to 2.1.5; gpcs follows later releases
}

func (c toolCase) wordingDiffers(m machine) bool { return c.old && m.node != "r1" }

var toolCases = []toolCase{
	{"crm_node -n", 0, "r1\n", false},
	{"crm_node -l", 0, "1 node1 member\n2 node2 lost\n", false},
	{"crm_node -p | xargs; crm_node -q; crm_node -N 1", 0, "node1\n1\nnode1\n", false},
	{"crmadmin -D; crmadmin -S node1", 0, "Designated Controller is: node1\nController on node1 in state S_", false},
	{"crmadmin -S node1", 0, "Controller on node1 in state S_IDLE: ok\n", true}, // gpcs reports another state, because this CIB has pending actions

	{"crm_attribute -n perm -v 5 && crm_attribute -N r1 -n color -v red && crm_attribute -N r1 -n color -G -q", 0, "red\n", false},
	{`cibadmin -Q -A "//node[@id='r1']"`, 0, `<node type="remote" id="r1" uname="r1">
  <instance_attributes id="nodes-r1">
    <nvpair id="nodes-r1-color" name="color" value="red"/>`, true},
	{"crm_attribute -N r1 -n color -D", 0, "Deleted nodes attribute: id=nodes-r1-color name=color\n", false},
	{"crm_attribute -N r1 -n color -G", 105, "crm_attribute: Error performing operation: No such device or address\n", false},
	{"crm_attribute -l reboot -n tr -v 6 && crm_attribute -N node1 -l reboot -n tr -v 7 && crm_attribute -l reboot -n tr -G -q", 0, "6\n", false},
	{"attrd_updater -n tr -Q -N node1", 0, "name=\"tr\" host=\"node1\" value=\"7\"\n", false},
	{"attrd_updater -n color -U red -d 1 && attrd_updater -n color -Q", 0, "name=\"color\" host=\"r1\" value=\"red\"\n", false},
	{"attrd_updater -n color -B blue && attrd_updater -n color -Y -d 3 && attrd_updater -n color -Q", 0, "name=\"color\" host=\"r1\" value=\"blue\"\n", false},
	{"attrd_updater -n lsn -U 17 -p && attrd_updater -n lsn -Q", 0, "name=\"lsn\" host=\"r1\" value=\"17\"\n", false},
	{"cibadmin -Q -A \"//nvpair[@name='lsn']\"", 105, "", false},
	{"export OCF_RESOURCE_INSTANCE=app; crm_master -l reboot -v 10 && crm_master -l reboot -G -q && crm_master -l reboot -D", 0, "10\n", false},
	{"cibadmin -Q -A \"//nvpair[@name='master-app']\"", 105, "", false},

	{"crm_resource -W -r app", 0, "resource app is running on: r1\n", false},
	{"crm_resource -r app -p foo -v bar && crm_resource -r app -g foo && crm_resource -r app -d foo", 0,
		"Set 'app' option: id=app-instance_attributes-foo set=app-instance_attributes name=foo value=bar\nbar\nDeleted 'app' " +
			"option: id=app-instance_attributes-foo name=foo\n", false},
	{"crm_resource -r app --meta -p is-managed -v true", 0,
		"Set 'app' option: id=app-meta_attributes-is-managed set=app-meta_attributes name=is-managed value=true\n", false},
	{"crm_failcount -r app -G", 0, "scope=status  name=fail-count-app value=3\n", false},
	{"crm_failcount -r app -D && crm_failcount -r app -G", 0, "Cleaned up app on r1\n", true},
	{"crm_failcount -r app -G", 0, "scope=status  name=fail-count-app value=0\n", false},
	{"crm_resource -B -r app -N r1 && crm_resource -U -r app", 0, "Removing constraint: cli-ban-app-on-r1\n", false},
	{"crm_mon -1f", 0, "  * Online: [ node1 ]\n  * RemoteOnline: [ r1 ]\n", false},

	{"cibadmin -Q -A //crm_config -n", 0, "<crm_config/>\n", false},
	{`cibadmin -C -o resources -X '<primitive id="d2" class="ocf" provider="pacemaker" type="Dummy"/>'`, 0, "", false},
	{`cibadmin -C -o resources -X '<primitive id="d2" class="ocf" provider="pacemaker" type="Dummy"/>'`, 108, "Call cib_create failed: File exists\n", true},
	{`cibadmin -M -o resources -X '<primitive id="d2" description="x"/>' && cibadmin -Q -A "//primitive[@id='d2']"`, 0,
		`<primitive id="d2" class="ocf" provider="pacemaker" type="Dummy" description="x"/>`, false},
	{`cibadmin -M -o resources -X '<primitive id="d3" class="ocf" provider="pacemaker" type="Dummy"/>'`, 105, "", false},
	{`cibadmin -M -c -o resources -X '<primitive id="d3" class="ocf" provider="pacemaker" type="Dummy"/>'`, 0, "", false},
	{`cibadmin -R -o resources -X '<primitive id="d2" class="ocf" provider="pacemaker" type="Stateful"/>' && cibadmin -Q -A "//primitive[@id='d2']"`, 0,
		`<primitive id="d2" class="ocf" provider="pacemaker" type="Stateful"/>`, false},
	{`cibadmin -M -o resources -X '<primitive id="d2" bad="1"/>'`, 78, "", false},
	{`cibadmin -D -X '<primitive id="d2"/>' && cibadmin -D -A "//primitive[@id='d3']" && crm_resource -l`, 0, "r1\napp\n", false},
	{"cibadmin -B", 0, "", false},
	{"crm_resource -R -r app -N r1", 0, "Cleaned up app on r1\n", true},
	{"crm_resource -W -r app", 0, "resource app is NOT running\n", false},
}

const running = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="3" have-quorum="1" dc-uuid="1"><configuration><crm_config>
<cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/></nodes><resources>
<primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
<primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="r1" type="remote" class="ocf" provider="pacemaker"><lrm_rsc_op id="r1_last_0" operation_key="r1_start_0" operation="start" transition-key="4:1:0:14474b18-ad1a-4888-8564-0abf9d7514b0"
 transition-magic="0:0;4:1:0:14474b18-ad1a-4888-8564-0abf9d7514b0" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798062427"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="r1" uname="r1" remote_node="true" in_ccm="true"><transient_attributes id="r1"><instance_attributes id="status-r1">
<nvpair id="status-r1-fail-count-app.monitor_10000" name="fail-count-app#monitor_10000" value="3"/></instance_attributes></transient_attributes><lrm id="r1"><lrm_resources>
<lrm_resource id="app" type="Dummy" class="ocf" provider="pacemaker"><lrm_rsc_op id="app_last_0" operation_key="app_start_0" operation="start" transition-key="5:1:0:14474b18-ad1a-4888-8564-0abf9d7514b0"
 transition-magic="0:0;5:1:0:14474b18-ad1a-4888-8564-0abf9d7514b0" on_node="node1" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1798062427"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`
