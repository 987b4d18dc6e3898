package archives

import (
	"os"
	"time"
)

// scenario is one incident, and what an explanation of it must say.
type scenario struct {
	name      string
	members   int // the default is 3
	noFencing bool
	hasRemote bool
	// setup holds further commands that change the CIB file $f. The group "shop" has the resources db and web, and prefers home.
	setup, home string
	inject      func(c *cluster)
	// cause must match the cause of every incident. Without an incident, it must match the title of an event that stopped a resource.
	cause string
	// facts must match the whole description.
	facts []string
}

const promotable = `pcs -f $f resource create repl ocf:test:Service op monitor interval=2s role=Promoted op monitor interval=3s role=Unpromoted promotable`

var scenarios = []scenario{
	{name: "01-crash", home: "node2", cause: `^db failed on node2: monitor returned "not running"`, facts: []string{"web restarted"},
		inject: func(c *cluster) {
			c.sh("node2", "rm /run/service.db")
			c.await("node1", "db.*fail-count=1")
			c.await("node1", "web.*Started node2")
		}},
	{name: "02-monitor-timeout", home: "node2", setup: "pcs -f $f resource meta web migration-threshold=1",
		cause: `^web failed on node2: monitor timed out`, facts: []string{"moved to node[13]"},
		inject: func(c *cluster) {
			c.sh("node2", "echo 'sleep 60' >/run/fault.web.monitor")
			c.await("node1", "web.*Started node[13]")
		}},
	{name: "03-bad-parameter", home: "node2", cause: `^web failed on node2: start returned "not configured" \(invalid port 80800\)`,
		facts: []string{"After:.*port=80800"},
		inject: func(c *cluster) {
			c.sh("node3", "pcs resource update web port=80800")
			c.await("node1", "web.*fail-count=1000000")
			c.await("node1", "web.*Stopped")
		}},
	{name: "04-stop-timeout-on-dc", home: "node1", cause: `^web failed on node1: stop timed out`,
		facts: []string{"After:.*standby", "node1 was fenced.*because the stop of web timed out"},
		inject: func(c *cluster) {
			c.sh("node1", "echo 'sleep 60' >/run/fault.web.stop")
			c.sh("node2", "pcs node standby node1")
			c.await("node2", "web.*Started node[23]")
		}},
	{name: "05-power-loss-of-dc", home: "node1", cause: `^node1 was lost( \(silent for [^)]*\))?(: its log ends.*)?$`,
		facts: []string{"fenced by power", "moved to node[23]"},
		inject: func(c *cluster) {
			c.powerOff("node1")
			c.await("node2", "web.*Started node[23]")
		}},
	{name: "06-partition", home: "node2", cause: `^node2 was lost.*network`, facts: []string{"fenced by power", "moved to node[13]"},
		inject: func(c *cluster) {
			c.cut("node2")
			c.await("node1", "web.*Started node[13]")
		}},
	{name: "07-fence-device-fails", home: "node2", cause: `^node2 was lost( \(silent for [^)]*\))?(: its log ends.*)?$`,
		facts: []string{"fencing of node2.*failed", "not recovered"},
		inject: func(c *cluster) {
			c.check(os.WriteFile(c.path("broken-device"), nil, 0o644))
			c.powerOff("node2")
			c.await("node1", "reboot of node2.* failed")
		}},
	{name: "08-started-twice", home: "node2", cause: `^db was active on several nodes`, facts: []string{"node2 and node3"},
		inject: func(c *cluster) {
			c.sh("node3", "echo 0 >/run/service.db; crm_resource --refresh -r db -N node3; while [ -e /run/service.db ]; do sleep 0.2; done")
			c.await("node1", "web.*Started node2")
		}},
	{name: "09-corosync-killed", home: "node2", cause: `^node2 was lost.*Corosync (exited|stopped)`, facts: []string{"fenced by power"},
		inject: func(c *cluster) {
			c.sh("node2", "kill -9 $(pgrep -xo corosync)")
			c.await("node1", "web.*Started node[13]")
		}},
	{name: "10-gateway-unreachable", home: "node2", cause: `^attribute pingd of node2 became 0`, facts: []string{"moved to node[13]"},
		setup: `pcs -f $f resource create gateway ocf:pacemaker:ping host_list=192.168.1.1 dampen=1 attempts=1 timeout=1 op monitor interval=2s clone
			pcs -f $f constraint location shop rule score=-INFINITY 'pingd lt 1 or not_defined pingd'`,
		inject: func(c *cluster) {
			c.sh("node2", "ip route add blackhole 192.168.1.1")
			c.await("node1", "web.*Started node[13]")
		}},

	{name: "11-fenced-by-user", home: "node2", cause: `^node2 was fenced.*stonith_admin requested it on node3`,
		inject: func(c *cluster) {
			c.sh("node3", "stonith_admin --reboot node2")
			c.await("node1", "web.*Started node[13]")
		}},
	{name: "12-remote-node-lost", home: "node4", hasRemote: true, setup: "pcs -f $f resource create node4 ocf:pacemaker:remote op monitor interval=3s timeout=5s --force",
		cause: `^the connection to the remote node node4 failed`, facts: []string{"node4 was fenced", "web moved to node[123]"},
		inject: func(c *cluster) {
			c.powerOff("node4")
			c.await("node1", "web.*Started node[123]")
		}},
	{name: "13-quorum-lost", home: "node1", cause: `^node2 and node3 were lost.*no quorum`, facts: []string{"web stopped on node1"},
		inject: func(c *cluster) {
			c.powerOff("node2")
			c.powerOff("node3")
			c.await("node1", "db.*Stopped")
		}},
	{name: "14-split-brain", home: "node1", members: 2, noFencing: true, cause: `network`, facts: []string{"db ran twice"},
		inject: func(c *cluster) {
			c.cut("node2")
			c.await("node2", "web.*Started node2")
			c.check(c.Heal("node2"))
			c.await("node1", `Online: \[ node1 node2`)
			c.sh("node2", "while [ -e /run/service.db ]; do sleep 0.2; done")
			c.await("node1", "web.*Started node1")
		}},
	{name: "15-promotion-fails", home: "node3", setup: promotable + " meta migration-threshold=1", cause: `^repl failed on node2: promote returned "error" \(replica is behind\)`,
		facts: []string{"After:.*standby", "promoted on node3"},
		inject: func(c *cluster) {
			c.await("node1", `Promoted: \[ node1`)
			c.sh("node2", "echo 'reason \"replica is behind\"; exit 1' >/run/fault.repl.promote; pcs node standby node1")
			c.await("node1", `\* Promoted: \[ node3`)
		}},
	{name: "16-node-unhealthy", home: "node2", setup: "CIB_file=$f crm_attribute -n node-health-strategy -v migrate-on-red",
		cause: `^attribute #health-disk of node2 became red`, facts: []string{"moved to node[13]"},
		inject: func(c *cluster) {
			c.sh("node2", "attrd_updater -n '#health-disk' -U red")
			c.await("node1", "web.*Started node[13]")
		}},
	{name: "17-node-stalls", home: "node2", noFencing: true, cause: `^node2 was lost.*stall`,
		inject: func(c *cluster) {
			c.check(c.Pause("node2"))
			c.await("node1", "web.*Started node[13]")
			c.check(c.Resume("node2"))
			c.await("node1", `Online: \[ node1 node2 node3`)
			time.Sleep(5 * time.Second) // Pacemaker now recovers the resources that ran twice
		}},
	{name: "18-all-nodes-lose-power", home: "node2", cause: `without a clean shutdown`,
		inject: func(c *cluster) {
			for _, node := range c.Nodes() {
				c.powerOff(node)
			}
			for _, node := range c.Nodes() {
				c.powerOn(node)
			}
			for _, node := range c.Nodes() {
				c.sh(node, "/srv/shared/node start")
			}
			c.await("node1", "web.*Started node2")
		}},
	{name: "19-clean-stop-of-dc", home: "node1", cause: `^node1 is shutting down`,
		inject: func(c *cluster) {
			c.sh("node1", "/srv/shared/node stop")
			c.await("node2", `OFFLINE: \[ node1`)
			c.await("node2", "web.*Started node[23]")
		}},
	{name: "20-agent-removed", home: "node2", cause: `(?i)^(db|web) failed on node2: monitor.*(not installed|no such file)`, facts: []string{"node2 was fenced"},
		inject: func(c *cluster) {
			c.sh("node2", "rm /usr/lib/ocf/resource.d/test/Service")
			c.await("node1", "web.*Started node[13]")
		}},
}
