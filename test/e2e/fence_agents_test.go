package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// The tests in this file run the distribution's fence agents. Only the hypervisor and the BMC are mocks.

const (
	// clientAddress is the sandbox's client, on which the Redfish service runs.
	clientAddress = "192.168.1.1"
	// longToken gives a tolerance that no step of a test outlasts. A node that is lost meanwhile was replaced early.
	longToken = "token=120000"
	// longSilence is the time by which a silent node's device has been asked twice, if it is asked at all.
	longSilence = 4 * time.Second
	kdumpSender = "/usr/libexec/fence-agents/fence_kdump_send"
	offWarning  = "Fence device 'bmc' reports that node 'node2' is off"
)

// mockSSH replaces the login to the hypervisor with a local shell that has the prompt that fence_virsh expects.
const mockSSH = `#!/bin/sh
PS1='[EXPECT]#' exec bash --noprofile --norc --noediting
`

// mockVirsh reports the states in the directory %s, like testdata/redfish.py.
const mockVirsh = `#!/bin/sh
cd %s
case $1 in
list) echo " Id Name State"; for guest in node*; do echo " 1 $guest $(cat $guest)"; done ;;
domstate) cat "$2"; echo; echo "virsh read $2 $(cat "$2")" >>calls ;;
*) echo "virsh switch $2 $1" >>calls ;;
esac
`

// recordingKdump notes each wait for a dump in the directory %s, and runs the installed agent.
const recordingKdump = `#!/bin/sh
[ $# = 0 ] || exec /usr/sbin/fence_kdump.real "$@"
input=$(cat)
! echo "$input" | grep -qx action=off || echo "kdump wait" >>%s/calls
echo "$input" | /usr/sbin/fence_kdump.real
`

// agentCluster is a cluster with fencing whose resource db runs on the last node.
type agentCluster struct {
	*failover.Cluster
	t      *testing.T
	victim string
	// dir holds the power states and the calls of the mocks. The nodes see it as nodeDir.
	dir, nodeDir string
}

func newAgentCluster(t *testing.T, nodes int, programs ...string) *agentCluster {
	t.Helper()
	slowTier(t)
	for _, program := range programs {
		if _, err := os.Stat(program); err != nil {
			t.Skipf("NOT RUN: %v; on Debian 12, 'scripts/setup fence_virsh fence_redfish fence_kdump' installs it", err)
		}
	}
	c := &agentCluster{Cluster: newCluster(t, nodes), t: t, victim: fmt.Sprint("node", nodes)}
	c.dir, c.nodeDir = filepath.Join(binDir, c.Name()), "/usr/lib/gpcs/"+c.Name()
	if err := os.Mkdir(c.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { t.Logf("calls of the mocks: %q", c.calls("")) })
	c.sh("pcs cluster config update totem " + longToken)
	c.sh("pcs resource create db ocf:pacemaker:Dummy --disabled && pcs constraint location db prefers " + c.victim + "=100")
	c.sh("pcs resource enable db --wait")
	return c
}

func (c *agentCluster) sh(line string) string {
	c.t.Helper()
	return sh(c.t, c.Cluster, "node1", line)
}

// setState sets what the mocks report for a machine.
func (c *agentCluster) setState(machine, state string) {
	c.t.Helper()
	next := filepath.Join(c.dir, "next")
	c.check(os.WriteFile(next, []byte(state), 0o644))
	c.check(os.Rename(next, filepath.Join(c.dir, machine)))
}

func (c *agentCluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// calls returns the calls of the mocks that contain one of the given texts, in order.
func (c *agentCluster) calls(texts ...string) []string {
	data, _ := os.ReadFile(filepath.Join(c.dir, "calls")) // it is missing before the first call
	return slices.DeleteFunc(strings.Split(string(data), "\n"), func(call string) bool {
		return call == "" || !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(call, text) })
	})
}

func (c *agentCluster) awaitCalls(call string, count int) {
	c.t.Helper()
	eventually(c.t, func() error {
		if got := len(c.calls(call)); got < count {
			return fmt.Errorf("%d calls of %q, want %d", got, call, count)
		}
		return nil
	})
}

// expectActions checks all calls that were not just queries.
func (c *agentCluster) expectActions(want ...string) {
	c.t.Helper()
	if got := c.calls("switch", "kdump"); !slices.Equal(got, want) {
		c.t.Fatalf("actions of the fence agents = %q, want %q", got, want)
	}
}

// addDevice creates a device for the victim that runs on node1, and enables fencing. Its monitor does not recur during the test.
func (c *agentCluster) addDevice(id, agentAndParameters string) {
	c.t.Helper()
	c.sh(fmt.Sprintf("pcs stonith create %[1]s %s pcmk_host_list=%s op monitor interval=1h --disabled && "+
		"pcs constraint location %[1]s prefers node1 && pcs stonith enable %[1]s --wait && pcs property set stonith-enabled=true",
		id, agentAndParameters, c.victim))
}

// addRedfish starts the Redfish service, and creates the device bmc that takes the given system for the victim.
func (c *agentCluster) addRedfish(system, state string) {
	c.t.Helper()
	c.setState(system, state)
	must(c.t, c.Cluster, sandbox.Client, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
		"-subj", "/CN=bmc", "-keyout", filepath.Join(c.dir, "key.pem"), "-out", filepath.Join(c.dir, "cert.pem"))
	service := c.Command(sandbox.Client, "python3", "testdata/redfish.py", clientAddress, c.dir)
	c.check(c.Start(sandbox.Client, service))
	c.t.Cleanup(func() { _ = service.Process.Kill(); _ = service.Wait() })
	c.awaitCalls("redfish ready", 1)
	c.addDevice("bmc", "fence_redfish ip="+clientAddress+" username=admin password=secret ssl_insecure=1 systems_uri=/redfish/v1/Systems/"+system)
}

// pauseVictim pauses the victim until during has returned, and for at least longSilence. The cluster must ignore that.
func (c *agentCluster) pauseVictim(during func()) {
	c.t.Helper()
	c.check(c.AwaitSettled(stepTimeout))
	c.check(c.Pause(c.victim))
	during()
	eventually(c.t, func() error {
		state, err := c.State("node1")
		if err != nil {
			return err
		}
		victim := state.View.Members[slices.IndexFunc(state.View.Members, func(m api.Member) bool { return m.Name == c.victim })]
		if !victim.Online {
			c.t.Fatalf("%s was lost within the tolerance", c.victim)
		}
		if victim.SilentMS < longSilence.Milliseconds() {
			return fmt.Errorf("%s has been silent for %d ms, want %v", c.victim, victim.SilentMS, longSilence)
		}
		return nil
	})
	c.check(c.Resume(c.victim))
	c.check(c.AwaitSettled(stepTimeout))
	c.expectActions()
	if got, want := c.sh("pcs stonith history; crm_resource -Q -W -r db"), "0 events found\n"+c.victim; got != want {
		c.t.Fatalf("fencings and the location of db after the pause = %q, want %q", got, want)
	}
}

func (c *agentCluster) killVictim() {
	c.t.Helper()
	_, err := c.Kill(c.victim)
	c.check(err)
}

// awaitRecovery waits until db has left the victim, which has then been fenced count times.
func (c *agentCluster) awaitRecovery(count int) {
	c.t.Helper()
	awaitOutput(c.t, c.Cluster, "node1", "pcs stonith history | grep -c '"+c.victim+" successful'", fmt.Sprint(count))
	awaitOutput(c.t, c.Cluster, "node1", "crm_resource -Q -W -r db | grep -v "+c.victim, "node")
}

// fence_virsh reports a state that it does not recognize as off, and would then skip the power-off.
func TestFenceVirsh_StatusDoesNotEndTolerance(t *testing.T) {
	c := newAgentCluster(t, 2, "/usr/sbin/fence_virsh")
	c.setState(c.victim, "running")
	for _, node := range c.Nodes() {
		install(t, c.Cluster, node, "/usr/sbin/mock-ssh", mockSSH)
		install(t, c.Cluster, node, "/usr/sbin/virsh", fmt.Sprintf(mockVirsh, c.nodeDir))
	}
	const parameters = "ip=" + clientAddress + " username=root identity_file=/etc/hostname ssh_path=/usr/sbin/mock-ssh"
	c.addDevice("hypervisor", "fence_virsh "+parameters)
	c.awaitCalls("virsh read node2 running", 1) // so the device has reported "on"
	for _, guest := range []struct{ state, status string }{{"paused", "Status: ON"}, {"pmsuspended", "Status: OFF"}} {
		c.setState(c.victim, guest.state)
		if got := c.sh("printf '%s\\n' action=status plug=node2 " + parameters + " | fence_virsh || true"); got != guest.status {
			t.Fatalf("fence_virsh prints %q for the state %q, want %q", got, guest.state, guest.status)
		}
		c.pauseVictim(func() {})
	}
}

func TestFenceRedfish_OnlyOffEndsTolerance(t *testing.T) {
	c := newAgentCluster(t, 2, "/usr/sbin/fence_redfish")
	c.addRedfish(c.victim, "Off")
	// The end of the warning is the only sign that the cluster has stored a reading of "on".
	awaitOutput(t, c.Cluster, "node1", "pcs status", offWarning)
	c.setState(c.victim, "On")
	c.sh("pcs stonith refresh bmc")
	awaitOutput(t, c.Cluster, "node1", "pcs status wait 20 && pcs status | grep -c 'reports that node'", "0")
	c.pauseVictim(func() {
		// Each query shows that the cluster has handled the previous answer.
		for _, s := range []struct{ state, call string }{{"", "missing"}, {"PoweringOff", "PoweringOff"}, {"Paused", "Paused"}} {
			c.setState(c.victim, s.state)
			c.awaitCalls("redfish read node2 "+s.call, 1)
		}
	})

	c.setState(c.victim, "Off")
	c.killVictim()
	c.awaitRecovery(1)
	c.expectActions("redfish switch node2 On")
}

func TestFenceRedfish_WrongSystemIsReportedAndNotTrusted(t *testing.T) {
	c := newAgentCluster(t, 2, "/usr/sbin/fence_redfish")
	c.addRedfish("spare", "Off")
	awaitOutput(t, c.Cluster, "node1", "pcs status", offWarning)
	awaitOutput(t, c.Cluster, "node1", "pcs doctor | grep ^ERROR", "fence-wrong-machine")
	c.pauseVictim(func() {})
}

func TestFenceRedfish_OwnSystemIsNotUsedForPeer(t *testing.T) {
	c := newAgentCluster(t, 2, "/usr/sbin/fence_redfish")
	c.setState("node1.uuid", strings.TrimSpace(c.sh("cat /etc/machine-id")))
	c.addRedfish("node1", "On")
	const reason = "reports that it controls node1"
	awaitShellOutput(t, c.Cluster, "node1", "pcs status", reason)
	awaitShellOutput(t, c.Cluster, "node1", "pcs doctor || true", reason)
	if r := runOn(t, c.Cluster, "node1", "pcs", "stonith", "fence", c.victim); r.Code == 0 || !strings.Contains(r.Stderr, reason) {
		t.Errorf("the fencing exited with %d and printed %q, want %q", r.Code, r.Stderr, reason)
	}
	c.expectActions()
}

// Level 2 reports "off" throughout the failures, which must not let it overtake the dump.
func TestFenceKdump_RunsFirstAndOnce(t *testing.T) {
	c := newAgentCluster(t, 4, "/usr/sbin/fence_kdump", kdumpSender, "/usr/sbin/fence_redfish")
	for _, node := range c.Nodes() {
		sh(t, c.Cluster, node, "echo crashkernel=256M >/run/cmdline && mount --bind /run/cmdline /proc/cmdline") // for the monitor
		sh(t, c.Cluster, node, "mv /usr/sbin/fence_kdump /usr/sbin/fence_kdump.real")
		install(t, c.Cluster, node, "/usr/sbin/fence_kdump", fmt.Sprintf(recordingKdump, c.nodeDir))
	}
	c.addRedfish(c.victim, "On")
	c.awaitCalls("redfish read node4 On", 2) // the start of the device, and the reading
	c.addDevice("kdump", "fence_kdump timeout=5 pcmk_reboot_retries=1 pcmk_off_retries=1")
	c.sh("pcs stonith level add 1 node4 kdump && pcs stonith level add 2 node4 bmc")
	c.setState(c.victim, "Off")
	c.pauseVictim(func() {})

	// A running cluster keeps the long tolerance until its leases have ended.
	c.setState(c.victim, "On")
	readings := len(c.calls("redfish read node4 On"))
	c.sh("pcs cluster config update totem token= && pcs cluster stop --all && pcs cluster start --all --wait")
	c.awaitCalls("redfish read node4 On", readings+2)
	awaitOutput(t, c.Cluster, "node1", "pcs status wait 20 && crm_resource -Q -W -r db", c.victim)
	c.setState(c.victim, "Off")
	sh(t, c.Cluster, c.victim, "pcs cluster kill; setsid "+kdumpSender+" -i 1 node1 node2 node3 >/dev/null 2>&1 </dev/null &")
	c.awaitRecovery(1)
	c.expectActions("kdump wait")

	c.killVictim()
	c.check(c.Boot(c.victim))
	awaitOutput(t, c.Cluster, "node1", "pcs status wait 20 && crm_resource -Q -W -r db", c.victim)
	c.killVictim()
	c.awaitRecovery(2)
	c.expectActions("kdump wait", "kdump wait", "redfish switch node4 On")
}
