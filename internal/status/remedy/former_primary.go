package remedy

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/trait"
)

// pafPrimaryScore is the permanent promotion score that pgsqlms gives only to its primary.
const pafPrimaryScore = 1001

// isPAF reports whether r uses the agent of PostgreSQL Automatic Failover. That agent cannot stop a primary that has crashed,
// so the cluster fences the node again when it rejoins.
func isPAF(r *model.Resource) bool {
	return r.Kind == model.Primitive && r.Type == trait.PAF.Type && !r.Removed
}

// primaryByScore returns the ID of a pgsqlms resource whose primary was on n when the CIB was saved, or "".
func primaryByScore(c *model.Cluster, n *model.Node) string {
	for _, r := range c.All {
		if isPAF(r) && model.ParseScore(n.Attributes.Get("master-"+r.ConfiguredID())) == pafPrimaryScore {
			return r.ConfiguredID()
		}
	}
	return ""
}

// ReplacedPrimary returns the ID of a pgsqlms resource whose primary was on the offline node n, and is now elsewhere. It
// returns "" if there is none.
func ReplacedPrimary(c *model.Cluster, n *model.Node) string {
	if n == nil || n.Online {
		return ""
	}
	byScore := primaryByScore(c, n) // Pacemaker and earlier releases leave the score in place
	for _, r := range c.All {
		if !isPAF(r) {
			continue
		}
		_, isReplaced := promotionclaim.Replaced(n, r.ConfiguredID())
		if isReplaced || r.ConfiguredID() == byScore && r.Role == model.RolePromoted && !slices.Contains(r.RunningOn, n) {
			return r.ConfiguredID()
		}
	}
	return ""
}

// rebuildFirst returns the advice for a node that must not rejoin with the data of a failed primary.
func rebuildFirst(resource, node string) string {
	return fmt.Sprintf("%s was the primary of %s, and would be fenced again if it rejoined after a crash: "+
		"replace its data with a pg_basebackup of the current primary, and only then run: %s", node, resource, CommandLine(StartNodes{[]string{node}}))
}

// Start returns the remedy that starts cluster services on offline nodes. It leaves out the replaced primaries, and if no other node
// is left, says how to prepare the first of them.
func Start(c *model.Cluster, nodes ...string) Remedy {
	safe := slices.DeleteFunc(slices.Clone(nodes), func(name string) bool { return ReplacedPrimary(c, c.Node(name)) != "" })
	if len(safe) == 0 && len(nodes) > 0 {
		return Advise("%s", rebuildFirst(ReplacedPrimary(c, c.Node(nodes[0])), nodes[0]))
	}
	return Run(StartNodes{Nodes: safe})
}

// StartHintForPrimary returns the advice for a stopped host that was a pgsqlms primary according to its saved CIB, or "".
func StartHintForPrimary(saved *model.Cluster, host string) string {
	short := func(name string) string { name, _, _ = strings.Cut(name, "."); return name }
	for _, n := range saved.Nodes {
		if id := primaryByScore(saved, n); id != "" && strings.EqualFold(short(n.Name), short(host)) {
			return fmt.Sprintf("the cluster is stopped on this node, which was the primary of %s. If it crashed and another node has been "+
				"promoted, first replace its data with a pg_basebackup, or it is fenced again. To start it type: pcs cluster start", id)
		}
	}
	return ""
}
