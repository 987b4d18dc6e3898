package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// sampleAlerts is the directory of the sample alert agents in Debian's pacemaker-cli-utils.
const sampleAlerts = "/usr/share/pacemaker/alerts"

// spyAlert is an alert agent that records its user, group and environment.
const spyAlert = `#!/bin/sh
[ "$CRM_alert_recipient" = hang ] && sleep 1000
echo "$(id -un):$(id -gn) $CRM_alert_recipient $CRM_alert_kind $CRM_alert_attribute_name=$CRM_alert_attribute_value" >>/var/lib/pacemaker/spy
`

// createAlerts installs alert agents on all nodes and configures an alert for each. Fake sendmail and snmptrap programs
// record what the agents send.
func createAlerts(t *testing.T, c *failover.Cluster) {
	t.Helper()
	for _, node := range c.Nodes() {
		for _, name := range []string{"file", "smtp", "snmp"} {
			sh(t, c, node, "install -m 755 "+sampleAlerts+"/alert_"+name+".sh.sample /var/lib/pacemaker/alert_"+name+".sh")
		}
		install(t, c, node, "/var/lib/pacemaker/spy.sh", spyAlert)
		for _, fake := range []string{"sendmail", "snmptrap"} {
			install(t, c, node, "/usr/local/bin/"+fake, "#!/bin/sh\n{ echo \"$@\"; cat; } </dev/stdin >>/var/lib/pacemaker/"+fake+"\n")
		}
		sh(t, c, node, "chown hacluster:haclient /var/lib/pacemaker")
	}
	for _, line := range []string{
		"alert create id=file path=/var/lib/pacemaker/alert_file.sh meta timestamp-format=%H:%M",
		"alert recipient add file value=/var/lib/pacemaker/file.log",
		"alert create id=mail path=/var/lib/pacemaker/alert_smtp.sh options email_sender=cluster@example.org",
		"alert recipient add mail value=admin@example.org",
		"alert create id=trap path=/var/lib/pacemaker/alert_snmp.sh options trap_binary=/usr/local/bin/snmptrap trap_add_hires_timestamp_oid=false",
		"alert recipient add trap value=192.168.1.1",
		"alert create id=spy path=/var/lib/pacemaker/spy.sh meta timeout=1s",
		"alert recipient add spy value=hang",
		"alert recipient add spy value=good",
	} {
		must(t, c, "node1", append([]string{"pcs"}, strings.Fields(line)...)...)
	}
	must(t, c, "node1", "cibadmin", "--modify", "--xml-text", `<alert id="spy" path="/var/lib/pacemaker/spy.sh"><select><select_attributes>`+
		`<attribute id="spy-mood" name="mood"/></select_attributes><select_resources/></select></alert>`)
}

// Pacemaker's sample alert agents receive events and run as hacluster. An agent that hangs is killed and does not delay
// the others.
func TestAlerts_SampleAgentsReceiveEvents(t *testing.T) {
	slowTier(t)
	if _, err := os.Stat(sampleAlerts); err != nil {
		t.Skipf("NOT RUN: %v; the agents are in the pacemaker-cli-utils package", err)
	}
	c, _ := newFencedCluster(t, 2)
	createAlerts(t, c)
	must(t, c, "node1", "attrd_updater", "-N", "node2", "-n", "mood", "-U", "calm")
	must(t, c, "node1", "attrd_updater", "-N", "node2", "-n", "weather", "-U", "fair")
	at := activeNode(t, c)
	must(t, c, "node1", "pcs", "resource", "restart", "web_server")
	peer := peerOf(at)
	must(t, c, at, "pcs", "stonith", "fence", peer)

	awaitFile := func(node, file string, texts ...string) {
		t.Helper()
		eventually(t, func() error {
			r := runOn(t, c, node, "cat", "/var/lib/pacemaker/"+file)
			for _, w := range texts {
				if !strings.Contains(r.Stdout, w) {
					return fmt.Errorf("%s on %s has no %q:\n%s%s", file, node, w, r.Stdout, r.Stderr)
				}
			}
			return nil
		})
	}
	awaitFile(at, "file.log", "Resource operation 'stop' for 'web_server' on '"+at+"': ok", "Resource operation 'monitor (10000)' for 'web_server'",
		"Node '"+peer+"' is now 'lost'", "Node '"+peer+"' is now 'member'", "Fencing Operation reboot of "+peer+" by "+at)
	awaitFile(at, "sendmail", "-t -r cluster@example.org", "To: admin@example.org", "my_cluster: Resource operation 'start' for 'web_server'",
		"CRM_alert_rsc=web_server")
	awaitFile(at, "snmptrap", "PACEMAKER-MIB::pacemakerNotificationNode s "+at, "PACEMAKER-MIB::pacemakerNotificationResource s web_server",
		"192.168.1.1")
	awaitFile(at, "spy", "hacluster:haclient good resource =")
	awaitFile(queryDC(t, c), "spy", "hacluster:haclient good attribute mood=calm")
	for _, node := range c.Nodes() {
		if output := runOn(t, c, node, "cat", "/var/lib/pacemaker/spy").Stdout; strings.Contains(output, "weather") {
			t.Errorf("the agent on %s received an attribute that the alert does not select:\n%s", node, output)
		}
	}
	eventually(t, func() error {
		log := runOn(t, c, at, "cat", "/var/log/gpcsd.log").Stdout
		if !strings.Contains(log, "did not end within 1s and was killed") {
			return fmt.Errorf("the log of %s does not mention the hanging agent", at)
		}
		return nil
	})
}

// queryDC returns the name of the DC, as crmadmin reports it.
func queryDC(t *testing.T, c *failover.Cluster) string {
	t.Helper()
	return sh(t, c, "node1", "crmadmin -D | sed 's/.*: //'")
}

// An alert agent receives the cause of an event: the configuration change or node loss that led to it.
func TestAlerts_IncludeCause(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	for _, node := range c.Nodes() {
		install(t, c, node, "/var/lib/pacemaker/why.sh", "#!/bin/sh\necho \"$CRM_alert_rsc $CRM_alert_task: $CRM_alert_cause\" >>/var/lib/pacemaker/why\n")
		sh(t, c, node, "chown hacluster:haclient /var/lib/pacemaker")
	}
	must(t, c, "node1", "pcs", "alert", "create", "id=why", "path=/var/lib/pacemaker/why.sh")
	must(t, c, "node1", "pcs", "resource", "create", "a", "ocf:heartbeat:Dummy")
	must(t, c, "node1", "pcs", "constraint", "location", "a", "prefers", "node1=10", "node2=5")
	awaitAlert := func(node, want string) {
		t.Helper()
		eventually(t, func() error {
			if out := runOn(t, c, node, "cat", "/var/lib/pacemaker/why").Stdout; !regexp.MustCompile(want).MatchString(out) {
				return fmt.Errorf("the agent on %s did not receive %q:\n%s", node, want, out)
			}
			return nil
		})
	}
	awaitAlert("node1", `(?m)^a start: c\d+: root on node1: pcs (resource create a|constraint location a) `)
	if _, err := c.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	awaitAlert("node2", `(?m)^a start: v\d+: node1 was lost `)
}
