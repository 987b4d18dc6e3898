package main

import (
	"fmt"
	"math/rand/v2"

	"gpcs/internal/cib"
)

// databaseCluster returns a cluster that has never run and is configured as database clusters usually are: promotable
// resources in clones or bundles, with addresses and services that follow their roles.
func databaseCluster(r *rand.Rand) *input {
	d := &databaseGenerator{resourceGenerator: resourceGenerator{r: r}, members: 2 + r.IntN(2) + r.IntN(2)*r.IntN(2)}
	in := &input{doc: emptyCluster(r, d.members, r.IntN(5) != 0)}
	d.resources, d.constraints = in.doc.FindElement("configuration/resources"), constraints(in)
	if r.IntN(2) == 0 {
		defaults := ensureChild(in.doc.SelectElement("configuration"), "rsc_defaults")
		setPair(ensureChild(defaults, "meta_attributes", "id", "defaults"), "resource-stickiness", pick(r, "1", "100", "INFINITY"))
	}
	previous := ""
	for range 1 + r.IntN(2) {
		db := d.database()
		for range r.IntN(3) {
			d.follower(db)
		}
		if previous != "" && r.IntN(2) == 0 {
			d.constrain("rsc_order", "first", previous, "then", db, "first-action", pick(r, "start", "promote"), "then-action", "start",
				"kind", pick(r, "Mandatory", "Optional"))
		}
		previous = db
	}
	return in
}

type databaseGenerator struct {
	resourceGenerator
	members                int
	resources, constraints *cib.Element
}

func (d *databaseGenerator) constrain(tag string, pairs ...string) *cib.Element {
	e, _ := addTo(d.constraints, tag, append([]string{"id", d.id("constraint")}, pairs...)...)
	return e
}

// database adds a promotable clone or bundle and returns its ID.
func (d *databaseGenerator) database() string {
	r, db := d.r, d.primitive("db", "Stateful")
	promoted := pick(r, 1, 1, 2, d.members)
	if onFail := pick(r, "", "block", "block", "demote", "restart"); onFail != "" {
		addTo(ensureChild(db, "operations"), "op", "id", id(db)+"-promote", "name", "promote", "interval", "0s", "on-fail", onFail)
	}
	top, options := cib.NewElement("clone", "id", id(db)+"-clone"), db
	if r.IntN(2) == 0 {
		options = top
		setMeta(top, "promotable", "true")
		setMeta(top, "promoted-max", fmt.Sprint(promoted))
	} else {
		top = d.emptyBundle(id(db)+"-bundle", promoted)
		if r.IntN(2) == 0 {
			setMeta(db, "container-attribute-target", "host")
		}
		options = pick(r, db, db, top)
	}
	for _, name := range []string{"notify", "ordered", "interleave"} {
		if r.IntN(2) == 0 {
			setMeta(options, name, "true")
		}
	}
	top.AddChild(db)
	d.resources.AddChild(top)
	if r.IntN(4) == 0 {
		location := d.constrain("rsc_location", "rsc", id(top), "resource-discovery", "exclusive")
		rule, _ := addTo(location, "rule", "id", id(location)+"-rule", "score", "0")
		addTo(rule, "expression", "id", id(location)+"-kind", "attribute", "#kind", "operation", "eq", "value", "cluster")
	}
	return id(top)
}

func (d *databaseGenerator) emptyBundle(name string, promoted int) *cib.Element {
	b := cib.NewElement("bundle", "id", name)
	engine, _ := addTo(b, "podman", "image", "img", "replicas", fmt.Sprint(pick(d.r, d.members, d.members, 2)))
	if promoted > 0 {
		engine.CreateAttr("promoted-max", fmt.Sprint(promoted))
	}
	if d.r.IntN(3) == 0 {
		addTo(b, "network", "ip-range-start", fmt.Sprintf("192.168.%d.10", d.count))
	} else {
		addTo(b, "network", "control-port", fmt.Sprint(3122+d.count))
	}
	return b
}

// follower adds a resource that is colocated with the database db, ordered after it, or both.
func (d *databaseGenerator) follower(db string) {
	r, e := d.r, d.primitive("vip", "Dummy")
	switch r.IntN(8) {
	case 0:
		e = d.group()
	case 1:
		inner := e
		e = cib.NewElement("clone", "id", id(inner)+"-clone")
		setMeta(e, "interleave", pick(r, "true", "false"))
		e.AddChild(inner)
	case 2:
		inner := e
		e = d.emptyBundle(id(inner)+"-bundle", 0)
		if r.IntN(2) == 0 {
			e.AddChild(inner)
		}
	case 3:
		setMeta(e, "remote-node", d.id("guest"))
	}
	d.resources.AddChild(e)
	role, action := "Promoted", "promote"
	if r.IntN(3) == 0 {
		role, action = pick(r, "Started", "Unpromoted"), "start"
	}
	if r.IntN(6) != 0 {
		d.constrain("rsc_colocation", "rsc", id(e), "with-rsc", db, "with-rsc-role", role, "score", pick(r, "INFINITY", "INFINITY", "2000", "-INFINITY"))
	}
	if r.IntN(3) != 0 {
		d.constrain("rsc_order", "first", db, "first-action", action, "then", id(e), "then-action", "start",
			"kind", pick(r, "Mandatory", "Mandatory", "Optional"), "symmetrical", pick(r, "true", "true", "false"))
	}
}
