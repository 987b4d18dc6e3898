package sched_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// xml returns the cluster as a CIB.
func (s *testCluster) xml() string {
	var b strings.Builder
	options := s.options
	if get(options, "stonith-enabled", "") == "" {
		options = append(options, pair{"stonith-enabled", "false"})
	}
	fmt.Fprintf(&b, `<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" epoch="1" num_updates="1" admin_epoch="0" `+
		`%s dc-uuid="1"><configuration>`+"\n", s.quorum)
	fmt.Fprintf(&b, "<crm_config>%s</crm_config>\n<nodes>\n", pairSet("cluster_property_set", "cib-bootstrap-options", options))
	for _, n := range s.nodes {
		kind := ""
		if n.state == "remote" {
			kind = ` type="remote"`
		}
		fmt.Fprintf(&b, `<node id="%s" uname="%s"%s>%s%s</node>`+"\n", n.id, n.name, kind,
			pairSet("instance_attributes", n.name+"-attrs", n.attrs), pairSet("utilization", n.name+"-capacity", n.capacity))
	}
	b.WriteString("</nodes>\n<resources>\n")
	for _, r := range s.resources {
		r.write(&b)
	}
	fmt.Fprintf(&b, "</resources>\n<constraints>\n%s\n</constraints>\n", strings.Join(s.constraints, "\n"))
	if len(s.defaults) > 0 {
		fmt.Fprintf(&b, "<rsc_defaults>%s</rsc_defaults>\n", pairSet("meta_attributes", "defaults", s.defaults))
	}
	if len(s.tags) > 0 {
		fmt.Fprintf(&b, "<tags>%s</tags>\n", strings.Join(s.tags, ""))
	}
	b.WriteString("</configuration>\n<status>\n")
	for _, n := range s.nodes {
		s.writeState(&b, n)
	}
	if len(s.tickets) > 0 {
		fmt.Fprintf(&b, "<tickets>%s</tickets>\n", strings.Join(s.tickets, ""))
	}
	b.WriteString("</status></cib>\n")
	return b.String()
}

func pairSet(tag, id string, pairs []pair) string {
	if len(pairs) == 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<%s id="%s">`, tag, id)
	for i, p := range pairs {
		fmt.Fprintf(&b, `<nvpair id="%s-%d" name="%s" value="%s"/>`, id, i, p.name, p.value)
	}
	fmt.Fprintf(&b, "</%s>", tag)
	return b.String()
}

func (r *testResource) write(b *strings.Builder) {
	fmt.Fprintf(b, `<%s id="%s"`, r.tag, r.id)
	if r.tag == "primitive" {
		agent := strings.Split(r.agent, ":")
		fmt.Fprintf(b, ` class="%s" type="%s"`, agent[0], agent[len(agent)-1])
		if len(agent) == 3 {
			fmt.Fprintf(b, ` provider="%s"`, agent[1])
		}
	}
	b.WriteString(">" + r.inner)
	b.WriteString(pairSet("meta_attributes", r.id+"-meta", r.meta) + pairSet("instance_attributes", r.id+"-params", r.params) +
		pairSet("utilization", r.id+"-needs", r.needs))
	if len(r.ops) > 0 {
		b.WriteString("<operations>")
		for i, op := range r.ops {
			fmt.Fprintf(b, `<op id="%s-op-%d" timeout="20s"%s/>`, r.id, i, attributes(op))
		}
		b.WriteString("</operations>")
	}
	for _, m := range r.members {
		m.write(b)
	}
	fmt.Fprintf(b, "</%s>\n", r.tag)
}

var nodeStates = map[string]string{
	"online":  `in_ccm="true" crmd="online" join="member" expected="member"`,
	"pending": `in_ccm="true" crmd="offline" join="down" expected="down"`,
	"off":     `in_ccm="false" crmd="offline" join="down" expected="down"`,
	"lost":    `in_ccm="false" crmd="offline" join="down" expected="member"`,
	"remote":  `in_ccm="true" remote_node="true"`,
}

// hasHistory reports whether the test case describes any operation history on n.
func (s *testCluster) hasHistory(n *testNode) bool {
	for _, nodes := range s.history {
		if nodes[n.name] != nil {
			return true
		}
	}
	return false
}

func (s *testCluster) writeState(b *strings.Builder, n *testNode) {
	id := n.id
	if n.state == "unseen" || n.state == "remote" && !s.hasHistory(n) {
		return
	}
	fmt.Fprintf(b, `<node_state id="%s" uname="%s" %s>`+"\n", id, n.name, nodeStates[n.state])
	if len(n.transient) > 0 {
		fmt.Fprintf(b, `<transient_attributes id="%s">%s</transient_attributes>`+"\n", id, pairSet("instance_attributes", "status-"+n.name, n.transient))
	}
	fmt.Fprintf(b, `<lrm id="%s"><lrm_resources>`+"\n", id)
	known := map[string]bool{}
	var write func(r *testResource)
	write = func(r *testResource) {
		if r.tag == "bundle" {
			return // bundle containers have no history
		}
		for _, m := range r.members {
			m.unique = m.unique || r.unique
			write(m)
		}
		if r.tag != "primitive" {
			return
		}
		names := []string{r.id}
		if r.unique {
			names = nil
			for i := range s.nodes {
				names = append(names, r.id+":"+strconv.Itoa(i))
			}
		}
		for _, name := range names {
			known[name] = true
			b.WriteString(s.lrm(r, name, n.name) + "\n")
		}
	}
	for _, r := range s.resources {
		write(r)
	}
	for _, name := range slices.Sorted(maps.Keys(s.history)) {
		if !known[name] && s.history[name][n.name] != nil {
			agent := "ocf:heartbeat:Dummy"
			if s.isGuest(name) {
				agent = "ocf:pacemaker:remote"
			}
			b.WriteString(s.lrm(&testResource{agent: agent}, name, n.name) + "\n")
		}
	}
	b.WriteString("</lrm_resources></lrm></node_state>\n")
}
