package main

import (
	"fmt"
	"math/rand/v2"

	"gpcs/internal/cib"
)

// randomCluster returns a cluster that has never run, with random resources, constraints and options.
func randomCluster(r *rand.Rand) *input {
	in := &input{doc: newCluster(r)}
	for _, add := range []func(*rand.Rand, *input) string{addOrder, addColocation, addLocation, addSet, addRule, addTicket, changeOption, changeMeta,
		changeClone, onRandom(nodes, changeNodeAttribute), changeDefault, onRandom(primitives, changeOperation), changeUtilization, changeTarget} {
		for range r.IntN(3) * r.IntN(2) {
			add(r, in)
		}
	}
	return in
}

// emptyCluster returns the CIB of a cluster that has never run and has at most a fence device.
func emptyCluster(r *rand.Rand, nodes int, fencing bool) *cib.Element {
	doc := cib.NewElement("cib", "validate-with", "pacemaker-3.7", "admin_epoch", "0", "epoch", "1", "num_updates", "0",
		"crm_feature_set", "3.16.1", "have-quorum", "1", "dc-uuid", "1", "execution-date", fmt.Sprint(simulatedNow))
	config := ensureChild(doc, "configuration")
	set := ensureChild(ensureChild(config, "crm_config"), "cluster_property_set", "id", "cib-bootstrap-options")
	setPair(set, "stonith-enabled", fmt.Sprint(fencing))
	setPair(set, "concurrent-fencing", "true")
	list, status := ensureChild(config, "nodes"), ensureChild(doc, "status")
	for i := range nodes {
		id, name := fmt.Sprint(i+1), fmt.Sprintf("node%d", i+1)
		list.AddChild(cib.NewElement("node", "id", id, "uname", name))
		status.AddChild(cib.NewElement("node_state", "id", id, "uname", name, "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member"))
	}
	rscs := ensureChild(config, "resources")
	ensureChild(config, "constraints")
	if fencing && r.IntN(20) != 0 || r.IntN(2) == 0 {
		rscs.AddChild(cib.NewElement("primitive", "id", "Fencing", "class", "stonith", "type", "fence_xvm"))
	}
	return doc
}

// newCluster returns the CIB of a cluster that has never run, with a few nodes and resources of all kinds.
func newCluster(r *rand.Rand) *cib.Element {
	doc := emptyCluster(r, 1+r.IntN(5), r.IntN(2) == 0)
	doc.CreateAttr("have-quorum", pick(r, "1", "1", "1", "1", "1", "0"))
	list, rscs := doc.FindElement("configuration/nodes"), doc.FindElement("configuration/resources")
	m := &resourceGenerator{r: r}
	for range 1 + r.IntN(6) {
		rscs.AddChild(m.resource())
	}
	// List the remote nodes explicitly. Otherwise, the installed release treats them all as the same node in
	// colocations.
	for _, name := range m.nodes {
		list.AddChild(cib.NewElement("node", "id", name, "uname", name, "type", "remote"))
	}
	return doc
}

type resourceGenerator struct {
	r     *rand.Rand
	count int
	nodes []string // remote and guest nodes
}

func (m *resourceGenerator) id(prefix string) string {
	m.count++
	return fmt.Sprintf("%s%d", prefix, m.count)
}

func (m *resourceGenerator) resource() *cib.Element {
	switch m.r.IntN(12) {
	case 0, 1:
		return m.group()
	case 2, 3, 4:
		return m.clone()
	case 5:
		return m.bundle()
	case 6:
		p := m.primitive("vm", "Dummy")
		guest := m.id("guest")
		m.nodes = append(m.nodes, guest)
		setMeta(p, "remote-node", guest)
		return p
	case 7:
		p := m.primitive("remote", "remote")
		m.nodes = append(m.nodes, id(p))
		return p
	}
	return m.primitive("rsc", "Dummy")
}

func (m *resourceGenerator) primitive(prefix, kind string) *cib.Element {
	p := cib.NewElement("primitive", "id", m.id(prefix), "class", "ocf", "provider", "pacemaker", "type", kind)
	name := id(p)
	ops := cib.NewElement("operations")
	if m.r.IntN(3) != 0 {
		ops.AddChild(cib.NewElement("op", "id", name+"-m", "name", "monitor", "interval", pick(m.r, "10s", "30s", "1min"), "timeout", "20s"))
	}
	if kind == "Stateful" {
		ops.AddChild(cib.NewElement("op", "id", name+"-mp", "name", "monitor", "interval", "11s", "role", "Master"))
	}
	p.AddChild(ops)
	switch m.r.IntN(8) {
	case 0:
		setMeta(p, "resource-stickiness", pick(m.r, "1", "100", "INFINITY"))
	case 1:
		setMeta(p, "allow-migrate", "true")
	case 2:
		setMeta(p, "priority", pick(m.r, "1", "10"))
	case 3:
		setMeta(p, "migration-threshold", pick(m.r, "1", "3"))
	}
	return p
}

func (m *resourceGenerator) group() *cib.Element {
	g := cib.NewElement("group", "id", m.id("grp"))
	for range 1 + m.r.IntN(3) {
		g.AddChild(m.primitive("mem", "Dummy"))
	}
	if m.r.IntN(6) == 0 {
		setMeta(g, pick(m.r, "ordered", "collocated"), "false")
	}
	return g
}

func (m *resourceGenerator) clone() *cib.Element {
	c := cib.NewElement("clone", "id", m.id("cl"))
	set := ensureChild(c, "meta_attributes", "id", id(c)+"-x")
	setPair(set, "globally-unique", pick(m.r, "false", "false", "false", "true"))
	for _, name := range []string{"interleave", "ordered", "notify"} {
		if m.r.IntN(3) == 0 {
			setPair(set, name, "true")
		}
	}
	for _, name := range []string{"clone-max", "clone-min", "clone-node-max"} {
		if m.r.IntN(6) == 0 {
			setPair(set, name, pick(m.r, "1", "2", "3"))
		}
	}
	kind := "Dummy"
	if m.r.IntN(2) == 0 {
		kind = "Stateful"
		setPair(set, "promotable", "true")
		if m.r.IntN(3) == 0 {
			setPair(set, "promoted-max", pick(m.r, "0", "1", "2", "3"))
		}
	}
	if m.r.IntN(3) == 0 {
		c.AddChild(m.group())
	} else {
		c.AddChild(m.primitive("inst", kind))
	}
	return c
}

func (m *resourceGenerator) bundle() *cib.Element {
	b := cib.NewElement("bundle", "id", m.id("bun"))
	engine := cib.NewElement(pick(m.r, "docker", "podman"), "image", "img", "replicas", pick(m.r, "1", "2", "3"))
	b.AddChild(engine)
	if m.r.IntN(3) == 0 {
		engine.CreateAttr("promoted-max", pick(m.r, "1", "1", "2", "3"))
	}
	inside := m.r.IntN(4) != 0
	if inside || m.r.IntN(2) == 0 {
		b.AddChild(cib.NewElement("network", "ip-range-start", "192.168.122.131", "host-interface", "eth0"))
	}
	if inside {
		kind := "Dummy"
		if engine.SelectAttr("promoted-max") != nil {
			kind = "Stateful"
		}
		p := m.primitive("in", kind)
		setMeta(p, "notify", pick(m.r, "true", "false"))
		b.AddChild(p)
	}
	return b
}
