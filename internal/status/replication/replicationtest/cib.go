// Package replicationtest builds CIBs with a PostgreSQL database for tests.
package replicationtest

import (
	"fmt"
	"html"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/cib"
)

// Node is a node's state.
type Node struct {
	Offline, Unclean bool
	// KeepsPrimary is true for an offline node that has left the primary running in maintenance.
	KeepsPrimary bool
	// Status is what the instance has published. The instance is stopped if it has no State.
	Status postgresql.Status
	Score  int
}

// Cluster describes the database db on the nodes n1, n2 and so on.
type Cluster struct {
	Record postgresql.Record
	Nodes  []Node
	// Params and Meta hold name=value pairs. Meta belongs to the clone.
	Params, Meta []string
}

var timeline = wal.Timeline{ID: 2, Begin: 0x1000}

// Healthy returns a cluster with the primary on n1, and synchronous standbys on n2 and n3.
func Healthy() Cluster {
	standby := Node{Status: postgresql.Status{State: postgresql.Streaming}, Score: postgresql.CurrentScore}
	return Cluster{
		Record: postgresql.Record{ID: "a", Generation: 5, System: "7", Primary: "n1", Timeline: timeline, Standbys: []string{"n2", "n3"}},
		Nodes:  []Node{{Status: postgresql.Status{State: postgresql.Primary}, Score: postgresql.PrimaryScore}, standby, standby},
		Params: []string{"replication_password=hunter2x"}, Meta: []string{"promotable=true", "notify=true", "failure-timeout=30s"},
	}
}

// Waiting returns a standby whose WAL ends at a position, and that has refused its promotion for a reason.
func Waiting(end wal.LSN, reason string) Node {
	return Node{Score: postgresql.IneligibleScore, Status: postgresql.Status{State: postgresql.Waiting, Note: reason, HasCurrentRecord: true,
		Data: postgresql.Data{Kind: postgresql.OfStandby, System: "7", Timeline: timeline, End: end, IsServed: true}}}
}

func pairs(tag, id string, list ...string) string {
	text := fmt.Sprintf(`<%s id="%s">`, tag, id)
	for _, pair := range list {
		name, value, _ := strings.Cut(pair, "=")
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, name, html.EscapeString(value))
	}
	return text + "</" + tag + ">"
}

// CIB returns the cluster's CIB, with quorum and a fence device.
func (c Cluster) CIB() *cib.Document {
	var nodes, states string
	for i, n := range c.Nodes {
		nodes += fmt.Sprintf(`<node id="%d" uname="n%[1]d"/>`, i+1)
		states += n.state(i + 1)
		if n.KeepsPrimary {
			states += fmt.Sprintf(`<left_running><departure node="n%d"><kept_resource resource="db" promoted="true"/></departure></left_running>`, i+1)
		}
	}
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" epoch="1" have-quorum="1" dc-uuid="2"><configuration><crm_config>
<cluster_property_set id="%s"><nvpair id="%s" name="%[2]s" value="%s"/></cluster_property_set></crm_config><nodes>%s</nodes><resources>
<primitive id="fence" class="stonith" type="fence_dummy"/>
<clone id="db-clone">%s<primitive id="db" class="ocf" provider="gpcs" type="postgresql">%s</primitive></clone>
</resources><constraints/></configuration><status>%s</status></cib>`, postgresql.RecordSet, postgresql.RecordName("db"), c.Record, nodes,
		pairs(cib.MetaAttributes, "meta", c.Meta...), pairs(cib.InstanceAttributes, "params", c.Params...), states))
	if err != nil {
		panic(err) // all values are escaped
	}
	return doc
}

func (n Node) state(id int) string {
	membership := `in_ccm="true" crmd="online" join="member" expected="member"`
	switch {
	case n.Offline:
		return fmt.Sprintf(`<node_state id="%d" uname="n%[1]d" in_ccm="false" crmd="offline" join="down" expected="down"/>`, id)
	case n.Unclean:
		membership = `in_ccm="false" crmd="offline" join="down" expected="member"`
	}
	var attributes []string
	operation, rc := "monitor", 7
	if n.Status.State != "" {
		attributes = []string{postgresql.StatusAttribute("db") + "=" + n.Status.String(), fmt.Sprint("master-db=", n.Score)}
		if operation, rc = "start", 0; n.Status.State == postgresql.Primary {
			operation = "promote"
		}
	}
	return fmt.Sprintf(`<node_state id="%d" uname="n%[1]d" %s><transient_attributes id="%[1]d">%[3]s</transient_attributes><lrm id="%[1]d">
<lrm_resources><lrm_resource id="db" class="ocf" provider="gpcs" type="postgresql"><lrm_rsc_op id="db_last_0" operation_key="db_%[4]s_0"
operation="%[4]s" call-id="1" rc-code="%[5]d" op-status="0" interval="0" transition-key="1:1:%[5]d:x" transition-magic="0:%[5]d;1:1:%[5]d:x"/>
</lrm_resource></lrm_resources></lrm></node_state>`, id, membership, pairs(cib.InstanceAttributes, fmt.Sprint("status-", id), attributes...),
		operation, rc)
}
