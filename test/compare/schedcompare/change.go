package main

import (
	"math/rand/v2"
	"strings"

	"gpcs/internal/cib"
)

// A change is one kind of small mutation of an input. apply returns a description of what it changed, or "" if the
// change does not apply to the input.
type change struct {
	kind   string
	weight int
	apply  func(r *rand.Rand, in *input) string
}

func changes() []change {
	return []change{
		{"score", 3, changeScore}, {"constraint", 4, onRandom(constraint, changeConstraint)}, {"new-order", 3, addOrder}, {"new-coloc", 3, addColocation},
		{"new-location", 3, addLocation}, {"new-set", 2, addSet}, {"rule", 3, addRule}, {"ticket", 2, addTicket},
		{"option", 4, changeOption}, {"quorum", 2, changeQuorum}, {"meta", 5, changeMeta}, {"clone", 5, changeClone},
		{"bundle", 1, onRandom(containers, changeBundle)}, {"default", 1, changeDefault}, {"target", 3, changeTarget}, {"managed", 2, changeManaged},
		{"node-attr", 3, onRandom(nodes, changeNodeAttribute)}, {"node-state", 4, onRandom(states, changeNodeState)},
		{"transient", 2, onRandom(states, changeTransient)},
		{"result", 5, onRandom(results, changeResult)}, {"new-result", 5, onRandom(histories, addResult)},
		{"pending", 3, onRandom(histories, addPending)}, {"fail-count", 2, onRandom(histories, addFailCount)},
		{"no-history", 3, onRandom(histories, dropHistory)}, {"removed", 2, dropResource},
		{"op", 3, onRandom(primitives, changeOperation)}, {"param", 2, onRandom(primitives, changeParameter)},
		{"utilization", 2, changeUtilization}, {"attribute", 3, onRandom(anything, changeAnyAttribute)}, {"element", 3, onRandom(inner, dropElement)},
		{"event", 5, addEvent}, {"inject", 3, addInjection}, {"op-fail", 2, failOperation}, {"lock", 1, onRandom(histories, addLock)}, {"new-clone", 2, wrapInClone},
		{"fencing", 1, changeTopology}, {"fault", 8, failActive}, {"guest-lost", 4, loseGuest}, {"promotion", 3, changePromotionScore},
	}
}

// onRandom returns a change function that calls apply on a random element of list.
func onRandom(list func(*input) []*cib.Element, apply func(*rand.Rand, *input, *cib.Element) string) func(*rand.Rand, *input) string {
	return func(r *rand.Rand, in *input) string {
		if e := pick(r, list(in)...); e != nil {
			return apply(r, in, e)
		}
		return ""
	}
}

// mutatedCase returns a random case with some changes applied.
func mutatedCase(r *rand.Rand, cases []*input, s settings) *input {
	from := cases[r.IntN(len(cases))]
	in := &input{name: from.name, doc: from.doc.Copy(), args: append([]string(nil), from.args...)}
	alter(r, in, 1+r.IntN(s.changes), s.kinds)
	return in
}

func alter(r *rand.Rand, in *input, n int, kinds string) {
	var weighted []change
	for _, c := range changes() {
		for range c.weight {
			if kinds == "" || strings.Contains(","+kinds+",", ","+c.kind+",") {
				weighted = append(weighted, c)
			}
		}
	}
	for try := 0; n > 0 && try < 40; try++ {
		c := weighted[r.IntN(len(weighted))]
		if what := c.apply(r, in); what != "" {
			if in.kind != "" {
				in.kind += " "
				in.description += "; "
			}
			in.kind += c.kind
			in.description += what
			n--
		}
	}
}

// pick returns a random element of list, or the zero value if list is empty.
func pick[T any](r *rand.Rand, list ...T) (out T) {
	if len(list) > 0 {
		out = list[r.IntN(len(list))]
	}
	return out
}

func id(e *cib.Element) string { return e.SelectAttrValue("id", "") }

// ensureChild returns the first child of e with the given tag, and creates it if necessary.
func ensureChild(e *cib.Element, tag string, pairs ...string) *cib.Element {
	if k := e.SelectElement(tag); k != nil {
		return k
	}
	k := cib.NewElement(tag, pairs...)
	if tag == "meta_attributes" || tag == "instance_attributes" || tag == "utilization" {
		e.InsertChildAt(0, k)
	} else {
		e.AddChild(k)
	}
	return k
}

// setPair sets an nvpair in an attribute set.
func setPair(set *cib.Element, name, value string) {
	for _, p := range set.SelectElements("nvpair") {
		if p.SelectAttrValue("name", "") == name {
			p.CreateAttr("value", value)
			return
		}
	}
	set.AddChild(cib.NewElement("nvpair", "id", id(set)+"-x-"+strings.Map(plainID, name), "name", name, "value", value))
}

func plainID(c rune) rune {
	if c == '#' || c == ':' || c == '@' || c == ' ' {
		return '_'
	}
	return c
}

func setOption(doc *cib.Element, name, value string) {
	config := doc.FindElement("configuration/crm_config")
	if config == nil {
		return
	}
	for _, p := range config.FindElements("cluster_property_set/nvpair") {
		if p.SelectAttrValue("name", "") == name {
			p.CreateAttr("value", value)
			return
		}
	}
	setPair(ensureChild(config, "cluster_property_set", "id", "cib-bootstrap-options"), name, value)
}

func setMeta(e *cib.Element, name, value string) {
	setPair(ensureChild(e, "meta_attributes", "id", id(e)+"-x"), name, value)
}

// resources returns the resources that have one of the tags, at any depth.
func resources(in *input, tags ...string) []*cib.Element {
	var out []*cib.Element
	for _, tag := range tags {
		for _, e := range in.doc.FindElements("configuration/resources//" + tag) {
			if id(e) != "" {
				out = append(out, e)
			}
		}
	}
	return out
}

var anyResource = []string{"primitive", "group", "clone", "master", "bundle"}

// constraintTargets returns resource IDs for use in constraints. These are usually the top-level resources, but
// sometimes all resources.
func constraintTargets(r *rand.Rand, in *input) []string {
	list := in.doc.FindElements("configuration/resources/*")
	if r.IntN(5) == 0 {
		list = resources(in, anyResource...)
	}
	var out []string
	for _, e := range list {
		if e.Tag != "template" && id(e) != "" {
			out = append(out, id(e))
		}
	}
	return out
}

// These functions list the elements that a change can pick from.
var (
	nodes      = elementsAt("configuration/nodes/node")
	histories  = elementsAt("status/node_state/lrm/lrm_resources/lrm_resource")
	results    = elementsAt("status/node_state/lrm/lrm_resources/lrm_resource/lrm_rsc_op")
	constraint = elementsAt("configuration/constraints/*")
	containers = elementsAt("configuration/resources/bundle/docker", "configuration/resources/bundle/podman", "configuration/resources/bundle/rkt")
	anything   = elementsAt("configuration//*", "status//*")
	inner      = elementsAt("configuration/*/*//*", "status//*")
)

func elementsAt(found ...string) func(*input) []*cib.Element {
	return func(in *input) (out []*cib.Element) {
		for _, path := range found {
			out = append(out, in.doc.FindElements(path)...)
		}
		return out
	}
}

func primitives(in *input) []*cib.Element { return resources(in, "primitive") }

func states(in *input) []*cib.Element {
	var out []*cib.Element
	for _, e := range in.doc.FindElements("status/node_state") {
		if e.SelectAttr("in_ccm") != nil && e.SelectAttrValue("remote_node", "") != "true" {
			out = append(out, e)
		}
	}
	return out
}

func constraints(in *input) *cib.Element { return in.doc.FindElement("configuration/constraints") }

// addTo adds a new element to parent and returns it with a description.
func addTo(parent *cib.Element, tag string, pairs ...string) (e *cib.Element, what string) {
	e = cib.NewElement(tag, pairs...)
	parent.AddChild(e)
	return e, tag + " " + strings.Join(pairs, " ")
}

func score(r *rand.Rand) string {
	return pick(r, "INFINITY", "-INFINITY", "0", "100", "-100", "1", "500", "-1")
}
