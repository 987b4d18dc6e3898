package web

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

func TestNodeScreen_Actions(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	cleanUp(t, "pcs cluster start node3 --wait; pcs node unmaintenance node3; pcs node unstandby node3; "+
		"pcs node attribute --force node3 rack=; pcs node utilization node3 cpu=")
	const attributes, nodes = "pcs node attribute node3", "pcs status nodes"
	s.navigate("#/node/node1")
	s.press("button", "^Simulate failure of node1$")
	s.awaitText(`(?s)Simulated failure of node1.*would`)
	s.press("button", "^Close$")
	s.runSettingsSteps(fixture.Cluster, "#/node/node3",
		settingsStep{"Edit attributes", []string{"Attributes:rack=7"}, attributes, "rack=7"},
		settingsStep{"Edit attributes", []string{"Attributes:rack="}, attributes, "!rack"},
		settingsStep{"Edit utilization", []string{"Utilization:cpu=4"}, "pcs node utilization node3", "cpu=4"},
		settingsStep{"Maintenance", nil, attributes, "maintenance=on"},
		settingsStep{"Leave maintenance", nil, attributes, "!maintenance=on"},
		settingsStep{"Standby", nil, attributes, "standby=on"},
		settingsStep{"Leave standby", nil, attributes, "!standby=on"},
		settingsStep{"Stop cluster services", nil, nodes, "Offline: node3"},
		settingsStep{"Start cluster services", nil, nodes, "Online: node1 node2 node3"},
	)
	s.awaitText(`cpu\s+4`)
	s.runSettingsSteps(fixture.Cluster, "#/nodes",
		settingsStep{"Standby of node3", nil, attributes, "standby=on"},
		settingsStep{"Leave standby on node3", nil, attributes, "!standby=on"},
		settingsStep{"Stop cluster services on node3", nil, nodes, "Offline: node3"},
		settingsStep{"Start cluster services on node3", nil, nodes, "Online: node1 node2 node3"},
	)
}

func TestFencingScreen_LevelsAndDeviceTest(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	cleanUp(t, "pcs stonith level clear")
	const config, device = "pcs stonith level config", "devices=fence-node3"
	s.runSettingsSteps(fixture.Cluster, "#/fencing",
		settingsStep{"Add level ...", []string{"target_value=node3", "level=2", device}, config, `node3\s+Level 2\W+fence-node3`},
		settingsStep{"Add level ...", []string{"target_type=regexp", `target_value=db\d+`, device}, config, `\(regexp\): db\\d\+\s+Level 1`},
		settingsStep{"Add level ...", []string{"target_type=attribute", "target_value=rack=7", device}, config, `\(attribute\): rack=7\s+Level 1`},
		settingsStep{"Remove level 2 of node3", nil, config, "!Level 2"},
		settingsStep{`Remove level 1 of Nodes that match db\d+`, nil, config, "!regexp"},
		settingsStep{"Remove level 1 of Nodes with rack=7", nil, config, "!rack"},
		settingsStep{"Test now", nil, "pcs history --since 1h", "pcs stonith refresh fence-node1"},
	)
	awaitSettled(t)
}

// startSpareHost starts a cluster of node1 and node2 that has never authenticated to the host node3, and logs in to
// node1. The shared cluster is not used, because a membership change would affect other tests.
func startSpareHost(t *testing.T) (*failover.Cluster, session) {
	skipUnlessSupported(t)
	programs, err := BuildBinaries()
	if err != nil {
		t.Fatal(err)
	}
	var c *failover.Cluster
	t.Cleanup(func() {
		if err := errors.Join(tearDown(c), os.RemoveAll(programs)); err != nil {
			t.Error(err)
		}
	})
	if c, err = failover.Up(sandbox.Options{Name: fmt.Sprintf("web-%d-nodes", os.Getpid()), BinDir: programs, Nodes: 3, Watchdog: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Sh("node1", "set -e; pcs host auth node1 node2 -u hacluster -p "+Password+
		"; pcs cluster setup c node1 node2 --start --wait; pcs property set stonith-enabled=false"); err != nil {
		t.Fatal(err)
	}
	browser, err := Launch(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(browser.Close)
	tab, err := browser.NewProfile()
	s := wrapTab(t, tab, err)
	s.must(s.Login("node1", User, Password))
	return c, s
}

func TestSettings_AddsAndRemovesNodes(t *testing.T) {
	tier.Slow(t)
	c, s := startSpareHost(t)
	const page, nodes = "#/nodes", "pcs status nodes"
	const password = "Tulip-4711" // differs from the user's name, so that the test can search for it
	_, err := c.Sh("node3", "echo hacluster:"+password+" | chpasswd")
	s.must(err)
	s.navigate(page)
	s.press("button", `^Add node \.\.\.$`)
	s.submitSettingsForm("host_name=node3")
	s.awaitText("'node3' is not known")
	s.submitSettingsForm("_password=wrong")
	s.press("button", "^Apply$")
	s.awaitText("node3: Username and/or password is incorrect")
	s.press("button", "^Close$")
	s.submitSettingsForm("_password="+password, "_address="+sandbox.Address(3))
	s.awaitText("log in as hacluster")
	if text, err := s.Text(); err != nil || strings.Contains(text, password) {
		t.Errorf("the plan shows the password (error %v):\n%s", err, text)
	}
	s.apply()
	s.awaitText("store the cluster keys")
	s.apply()
	s.awaitOutput(c, nodes, "Online: node1 node2 node3")
	s.awaitCurrentConfig()

	s.runSettingsSteps(c, page,
		settingsStep{"Remove node node3", nil, nodes + "; cat /etc/corosync/corosync.conf", "!node3"},
		settingsStep{"Authenticate host ...", []string{"host_name=node3", "password=" + password}, "pcs pcsd status node3", "node3: Online"},
		settingsStep{"Add remote node ...", []string{"host_name=node3"}, nodes, `Remote Nodes:\s+Online: node3`},
		settingsStep{"Remove remote node node3", nil, nodes + "; pcs resource config", "!node3"},
	)
	s.awaitOutput(c, "pcs history --since 1h", `(?s)pcs host auth node3.*pcs cluster node add node3.*pcs cluster node remove node3`)
	s.awaitOutput(c, "pcs history --since 1h; grep -rsF "+password+" /var/log /var/lib/gpcs /var/lib/pcsd /run/gpcs; true", "!"+password)

	// Without a fence device, a lost node stays unclean until a user confirms that it is off.
	s.awaitOutput(c, "pcs property set stonith-enabled=true && echo set", "set")
	_, err = c.Kill("node2")
	s.must(err)
	s.awaitOutput(c, "pcs status", "node2.*UNCLEAN")
	s.navigate("#/node/node2")
	s.awaitText("(?i)unclean")
	s.press("button", `^Fence \.\.\.$`)
	s.find("button", "^Cancel$")
	s.awaitText("Check the machine yourself")
	evaluate[bool](s, `document.querySelector("dialog .danger-zone input").focus(), true`)
	s.must(s.Key("node2"))
	s.press("button", "^Confirm that it is powered off$")
	s.awaitText("node2 is confirmed as powered off")
	s.awaitOutput(c, "pcs status", "!UNCLEAN")
}
