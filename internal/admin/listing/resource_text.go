package listing

import (
	"fmt"
	"strconv"
	"strings"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule/syntax"
)

// View selects resources from a configuration and formats them as text.
type View struct {
	All     Resources
	Only    []string // resource IDs; if empty, all top-level resources
	Secrets bool     // do not list secret values separately under "Secret Attributes"
}

func (r Resources) primitive(id string) *Primitive {
	for i := range r.Primitives {
		if r.Primitives[i].ID == id {
			return &r.Primitives[i]
		}
	}
	return nil
}

func (r Resources) group(id string) *Group {
	for i := range r.Groups {
		if r.Groups[i].ID == id {
			return &r.Groups[i]
		}
	}
	return nil
}

// nestedIDs returns the set of resources that are members of a group, clone or bundle.
func (r Resources) nestedIDs() map[string]bool {
	in := map[string]bool{}
	for _, g := range r.Groups {
		for _, m := range g.Members {
			in[m] = true
		}
	}
	for _, c := range r.Clones {
		in[c.Member] = true
	}
	for _, b := range r.Bundles {
		if b.Member != nil {
			in[*b.Member] = true
		}
	}
	return in
}

// IsStonith reports whether p is a fence device.
func (p Primitive) IsStonith() bool { return p.Agent.Standard == "stonith" }

// has reports whether r contains a resource with the given ID. Fence devices are ignored.
func (r Resources) has(id string) bool {
	if p := r.primitive(id); p != nil {
		return !p.IsStonith()
	}
	if r.group(id) != nil {
		return true
	}
	for _, c := range r.Clones {
		if c.ID == id {
			return true
		}
	}
	for _, b := range r.Bundles {
		if b.ID == id {
			return true
		}
	}
	return false
}

// SplitKnown splits ids into those that name a resource and those that do not.
func (r Resources) SplitKnown(ids []string) (known, unknown []string) {
	for _, id := range ids {
		if r.has(id) {
			known = append(known, id)
		} else {
			unknown = append(unknown, id)
		}
	}
	return known, unknown
}

// chosen returns a function that reports whether a resource is printed at the top level of the view.
func (v View) chosen() func(id string) bool {
	if len(v.Only) == 0 {
		in := v.All.nestedIDs()
		return func(id string) bool { return !in[id] }
	}
	only := map[string]bool{}
	for _, id := range v.Only {
		only[id] = true
	}
	return func(id string) bool { return only[id] }
}

// Text formats the selected resources: first primitives, then groups, clones and bundles.
func (v View) Text() []string {
	chosen := v.chosen()
	var lines []string
	for _, p := range v.All.Primitives {
		if chosen(p.ID) && !p.IsStonith() {
			lines = append(lines, v.primitiveLines(p)...)
		}
	}
	for _, g := range v.All.Groups {
		if chosen(g.ID) {
			lines = append(lines, v.groupLines(g)...)
		}
	}
	for _, c := range v.All.Clones {
		if chosen(c.ID) {
			lines = append(lines, v.cloneLines(c)...)
		}
	}
	for _, b := range v.All.Bundles {
		if chosen(b.ID) {
			lines = append(lines, v.bundleLines(b)...)
		}
	}
	return lines
}

func description(d *string) []string {
	if d == nil || *d == "" {
		return nil
	}
	return []string{"Description: " + *d}
}

func (v View) primitiveLines(p Primitive) []string {
	agent := "class=" + p.Agent.Standard
	if p.Agent.Provider != nil {
		agent += " provider=" + *p.Agent.Provider
	}
	body := description(p.Description)
	body = append(body, v.setLines(p.Instance, "Attributes")...)
	body = append(body, v.setLines(p.Meta, "Meta Attributes")...)
	body = append(body, v.setLines(p.Utilization, "Utilization")...)
	if len(p.Operations) > 0 {
		body = append(body, "Operations:")
		for _, op := range p.Operations {
			body = append(body, "  "+op.Name+": "+op.ID, "    "+edit.NameValues(op.pairs()))
		}
	}
	head := fmt.Sprintf("Resource: %s (%s type=%s)", p.ID, agent, p.Agent.Type)
	return append([]string{head}, edit.Indent(body)...)
}

// pairs returns the options that are set on the operation, in display order.
func (op OperationInfo) pairs() edit.Pairs {
	var pairs edit.Pairs
	add := func(name string, v *string) {
		if v != nil {
			pairs = append(pairs, edit.Pair{Name: name, Value: *v})
		}
	}
	flag := func(b *bool) *string {
		if b == nil {
			return nil
		}
		v := "0"
		if *b {
			v = "1"
		}
		return &v
	}
	add("interval", &op.Interval)
	add("start-delay", op.StartDelay)
	add("interval-origin", op.IntervalOrigin)
	add("timeout", op.Timeout)
	add("enabled", flag(op.Enabled))
	add("record-pending", flag(op.RecordPending))
	add("role", op.Role)
	add("on-fail", op.OnFail)
	for _, set := range op.Instance {
		for _, nv := range set.Pairs {
			if nv.Name == resource.CheckLevelOption {
				pairs = append(pairs, edit.Pair{Name: nv.Name, Value: nv.Value})
			}
		}
	}
	for _, set := range op.Meta {
		for _, nv := range set.Pairs {
			if nv.Name == option.FailureThreshold && set.Rule == nil {
				pairs = pairs.With(nv.Name, nv.Value)
			}
		}
	}
	return pairs
}

// setLines formats sets of name-value pairs, each under the given title.
func (v View) setLines(sets []nvset.Set, title string) []string {
	var lines []string
	for _, set := range sets {
		head := title + ":"
		if set.Rule != nil {
			head = title + syntax.EffectLabels[set.Rule.Effect] + ":"
		}
		if set.ID != "" {
			head += " " + set.ID
		}
		if len(set.Options) > 0 {
			head += " " + edit.NameValues(set.Options.Sorted())
		}
		var body, secret []string
		for _, nv := range set.Pairs {
			if nv.Value == resource.SecretValue && !v.Secrets {
				secret = append(secret, edit.QuoteFor(nv.Name, "= "))
				continue
			}
			body = append(body, edit.NameValueWords(edit.Pairs{{Name: nv.Name, Value: nv.Value}})...)
		}
		if secret != nil {
			body = append(body, "Secret Attributes:")
			body = append(body, edit.Indent(secret)...)
		}
		if set.Rule != nil {
			body = append(body, syntax.Lines(*set.Rule, false)...)
		}
		if len(body) > 0 {
			lines = append(append(lines, head), edit.Indent(body)...)
		}
	}
	return lines
}

func (v View) groupLines(g Group) []string {
	body := description(g.Description)
	body = append(body, v.setLines(g.Instance, "Attributes")...)
	body = append(body, v.setLines(g.Meta, "Meta Attributes")...)
	for _, m := range g.Members {
		body = append(body, v.memberLines(m)...)
	}
	return append([]string{"Group: " + g.ID}, edit.Indent(body)...)
}

func (v View) memberLines(id string) []string {
	if p := v.All.primitive(id); p != nil {
		return v.primitiveLines(*p)
	}
	if g := v.All.group(id); g != nil {
		return v.groupLines(*g)
	}
	return nil
}

func (v View) cloneLines(c CloneInfo) []string {
	body := description(c.Description)
	body = append(body, v.setLines(c.Instance, "Attributes")...)
	body = append(body, v.setLines(c.Meta, "Meta Attributes")...)
	body = append(body, v.memberLines(c.Member)...)
	return append([]string{"Clone: " + c.ID}, edit.Indent(body)...)
}

func (v View) bundleLines(b Bundle) []string {
	body := description(b.Description)
	if b.Type != nil {
		body = append(body, strings.ToUpper((*b.Type)[:1])+(*b.Type)[1:]+": "+edit.NameValues(b.Container.pairs()))
	}
	if b.Network != nil {
		if pairs := b.Network.pairs(); len(pairs) > 0 {
			body = append(body, "Network: "+edit.NameValues(pairs))
		}
	}
	if len(b.Ports) > 0 {
		body = append(body, "Port Mapping:")
		for _, p := range b.Ports {
			body = append(body, "  "+edit.NameValues(p.pairs())+" ("+p.ID+")")
		}
	}
	if len(b.Storage) > 0 {
		body = append(body, "Storage Mapping:")
		for _, s := range b.Storage {
			body = append(body, "  "+edit.NameValues(s.pairs())+" ("+s.ID+")")
		}
	}
	body = append(body, v.setLines(b.Instance, "Attributes")...)
	body = append(body, v.setLines(b.Meta, "Meta Attributes")...)
	if b.Member != nil {
		body = append(body, v.memberLines(*b.Member)...)
	}
	return append([]string{"Bundle: " + b.ID}, edit.Indent(body)...)
}

// pairBuilder collects name-value pairs and skips nil values.
type pairBuilder struct{ pairs edit.Pairs }

func (s *pairBuilder) text(name string, v *string) {
	if v != nil {
		s.pairs = append(s.pairs, edit.Pair{Name: name, Value: *v})
	}
}

func (s *pairBuilder) number(name string, v *int) {
	if v != nil {
		s.pairs = append(s.pairs, edit.Pair{Name: name, Value: strconv.Itoa(*v)})
	}
}

func (c ContainerInfo) pairs() edit.Pairs {
	var s pairBuilder
	s.text("image", &c.Image)
	s.number("replicas", c.Replicas)
	s.number("replicas-per-host", c.ReplicasPerHost)
	s.number("promoted-max", c.PromotedMax)
	s.text("run-command", c.RunCommand)
	s.text("network", c.Network)
	s.text("options", c.Options)
	return s.pairs
}

func (n NetworkInfo) pairs() edit.Pairs {
	var s pairBuilder
	s.text("ip-range-start", n.IPRangeStart)
	s.number("control-port", n.ControlPort)
	s.text("host-interface", n.HostInterface)
	s.number("host-netmask", n.HostNetmask)
	if n.AddHost != nil {
		v := strconv.FormatBool(*n.AddHost)
		s.text("add-host", &v)
	}
	return s.pairs
}

func (p PortMapping) pairs() edit.Pairs {
	var s pairBuilder
	s.number("port", p.Port)
	s.number("internal-port", p.InternalPort)
	s.text("range", p.Range)
	return s.pairs
}

func (m StorageMapping) pairs() edit.Pairs {
	var s pairBuilder
	s.text("source-dir", m.SourceDir)
	s.text("source-dir-root", m.SourceDirRoot)
	s.text("target-dir", &m.TargetDir)
	s.text("options", m.Options)
	return s.pairs
}

// StonithText formats the fence devices in the view.
func (v View) StonithText() []string {
	var lines []string
	for _, p := range v.All.Primitives {
		lines = append(lines, v.primitiveLines(p)...)
	}
	return lines
}
