package reconstruct

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/redact"
	"gpcs/internal/history/incident"
)

// noon is the time at which every test begins. The next hour is in another year east of UTC+11.
var noon = time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC)

// cluster writes the CIBs and the logs of a pretended Pacemaker cluster. It has three nodes, and the resource db starts on node2.
type cluster struct {
	t        *testing.T
	files    Files
	now      time.Time
	messages *LogFile

	dc                     string
	epoch, updates, callID int
	states                 map[string]string            // the attributes of each node_state
	attributes             map[string]map[string]string // by node and name
	operations             map[string]map[string]string // the XML by node and entry ID; nil for a node without an lrm element
	standby, constraints   string
	port                   int
}

const (
	online  = `in_ccm="true" crmd="online" join="member" expected="member"`
	unclean = `in_ccm="false" crmd="offline" join="down" expected="member"`
	down    = `in_ccm="false" crmd="offline" join="down" expected="down"`
)

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, files: Files{Zone: time.UTC}, now: noon.Add(-time.Hour), dc: "node1", epoch: 10, port: 80,
		states: map[string]string{}, attributes: map[string]map[string]string{}, operations: map[string]map[string]string{}}
	c.messages = (&Log{Limit: 1000}).NewFile("messages")
	for _, node := range []string{"node1", "node2", "node3"} {
		c.states[node], c.attributes[node], c.operations[node] = online, map[string]string{}, map[string]string{}
		c.result(node, "monitor", 0, 7, 0)
	}
	c.result("node2", "start", 1, 0, 0)
	c.now = noon
	return c
}

func (c *cluster) wait(seconds int) { c.now = c.now.Add(time.Duration(seconds) * time.Second) }

// result records an operation of db. The monitor of transition 0 is a probe.
func (c *cluster) result(node, task string, transition, rc, status int) {
	interval, expected, id := 0, 0, "db_last_0"
	if task == "monitor" && transition == 0 {
		expected = 7
	} else if task == "monitor" {
		interval, id = 10000, "db_monitor_10000"
	}
	if rc != expected {
		id = "db_last_failure_0"
		c.attributes[node][fmt.Sprintf("fail-count-db#%s_%d", task, interval)] = map[bool]string{true: "1", false: "INFINITY"}[interval > 0]
	}
	c.callID++
	key := fmt.Sprintf("%d:%d:%d:5b1e0000-0000-0000-0000-000000000000", c.callID, transition, expected)
	c.operations[node][id] = fmt.Sprintf(`<lrm_rsc_op id="%s" operation_key="db_%s_%d" operation="%s" transition-key="%s" on_node="%s" call-id="%d"
		rc-code="%d" op-status="%d" interval="%d" last-rc-change="%d" exec-time="100" queue-time="0"/>`,
		id, task, interval, task, key, node, c.callID, rc, status, interval, c.now.Unix())
}

func (c *cluster) fence(node string) {
	c.states[node], c.attributes[node], c.operations[node] = down, map[string]string{}, nil
}

// input saves a scheduler input, and liveCIB the CIB that a report has.
func (c *cluster) input() {
	c.save(fmt.Sprintf("%s/pe-input-%d.bz2", c.dc, len(c.files.Snapshots)), true)
}
func (c *cluster) liveCIB() { c.save("cib.xml.live", false) }

func (c *cluster) save(name string, isInput bool) {
	var nodes, status string
	members := 0
	for _, node := range slices.Sorted(maps.Keys(c.states)) {
		if nodes += fmt.Sprintf(`<node id="%s" uname="%s">`, node[4:], node); node == c.standby {
			nodes += `<instance_attributes id="n"><nvpair id="n-standby" name="standby" value="on"/></instance_attributes>`
		}
		nodes += "</node>"
		status += fmt.Sprintf(`<node_state id="%s" uname="%s" %s><transient_attributes id="%[1]s"><instance_attributes id="s%[1]s">`, node[4:], node, c.states[node])
		for name, value := range c.attributes[node] {
			status += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, node, name, value)
		}
		if status += "</instance_attributes></transient_attributes>"; len(c.operations[node]) > 0 {
			status += `<lrm><lrm_resources><lrm_resource id="db" class="ocf" provider="test" type="Service">` +
				strings.Join(slices.Sorted(maps.Values(c.operations[node])), "") + "</lrm_resource></lrm_resources></lrm>"
		}
		if status += "</node_state>"; strings.Contains(c.states[node], `join="member"`) {
			members++
		}
	}
	c.updates++
	xml := fmt.Sprintf(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="%d" num_updates="%d" have-quorum="%t" dc-uuid="%s"
		update-user="alice" update-client="cibadmin" update-origin="node3" execution-date="%d"><configuration><crm_config/><nodes>%s</nodes>
		<resources><primitive id="power" class="stonith" type="fence_test"/><primitive id="db" class="ocf" provider="test" type="Service">
		<instance_attributes id="db-a"><nvpair id="db-a-port" name="port" value="%d"/><nvpair id="db-a-p" name="password" value="Xk3vQ9zz"/></instance_attributes>
		<operations><op id="m" name="monitor" interval="10s"/></operations></primitive></resources>
		<constraints><rsc_location id="l2" rsc="db" node="node2" score="200"/><rsc_location id="l3" rsc="db" node="node3" score="100"/>%s</constraints>
		</configuration><status>%s</status></cib>`, c.epoch, c.updates, members > 1, c.dc[4:], c.now.Unix(), nodes, c.port, c.constraints, status)
	s, err := NewSnapshot(name, time.Time{}, []byte(xml))
	if err != nil {
		c.t.Fatal(err)
	}
	s.IsInput = isInput
	c.files.Snapshots = append(c.files.Snapshots, s)
}

// log adds a syslog line. The clocks of the nodes show UTC+13.
func (c *cluster) log(host, program, message string) {
	line := fmt.Sprintf("%s %s.example.com %s[12]:  notice: %s\n", c.now.Add(13*time.Hour).Format(time.Stamp), host, program, message)
	if _, ok := parseLogLine([]byte(line)); !ok {
		c.t.Fatalf("parseLogLine(%q) found no event", line)
	}
	c.messages.AddLine([]byte(line))
	c.files.Log = c.messages.log.Entries
}

// loggedInput is like input, and also logs the transition.
func (c *cluster) loggedInput(transition int) {
	c.log(c.dc, "pacemaker-schedulerd", fmt.Sprintf("Calculated transition %d, saving inputs in /var/lib/pacemaker/pengine/pe-input-%d.bz2",
		transition, len(c.files.Snapshots)))
	c.input()
}

// check compares the incidents and the timeline with the expected text. A line that begins with "!" must not occur.
func (c *cluster) check(incidents int, want ...string) {
	c.t.Helper()
	r, err := Build(c.files, new(redact.Secrets))
	if err != nil {
		c.t.Fatal(err)
	}
	lines := r.Gaps
	for _, i := range r.Incidents {
		lines = append(lines, incident.ArchivedLines(i.Incident, i.Evidence, time.UTC)...)
	}
	for _, g := range r.History.EventGroups() {
		if outcome := g.Outcome(r.To); len(outcome) > 0 {
			lines = append(lines, g.Title()+" => "+strings.Join(outcome, "; "))
		}
	}
	got := strings.Join(lines, "\n")
	if len(r.Incidents) != incidents {
		c.t.Errorf("Build found %d incidents, want %d:\n%s", len(r.Incidents), incidents, got)
	}
	for _, text := range want {
		if text, isForbidden := strings.CutPrefix(text, "!"); strings.Contains(got, text) == isForbidden {
			c.t.Errorf("occurrence of %q = %t, want %t in:\n%s", text, isForbidden, !isForbidden, got)
		}
	}
}
