// Package application builds the resources and constraints of an application, which is a systemd unit with a virtual IP and a health
// check. It does no I/O.
package application

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// CodeRefused is the report code for an application that cannot be created.
const CodeRefused = "APPLICATION_CREATE_REFUSED"

// New describes an application to create.
type New struct {
	ID     string
	Unit   string // empty for the unit that is named like the application
	Web    string // the unit of a web server, or ""
	IP     string // the virtual IP, optionally with a prefix length
	Health string // the URL that each node requests
	Volume string // the resource that provides the local data, or "" if the application has none
}

// Agents holds the metadata for Create. Web is unused without New.Web.
type Agents struct{ Unit, Web, Address, Check metadata.Agent }

// AddressID returns the ID of the virtual IP.
func (n New) AddressID() string { return n.ID + "-ip" }

// WebID returns the ID of the web server, unless the application shares an existing one.
func (n New) WebID() string { return n.ID + "-web" }

// CheckID returns the ID of the health check.
func (n New) CheckID() string { return n.ID + "-check" }

// UnitAgent returns the agent of the application itself.
func (n New) UnitAgent() metadata.Name {
	return metadata.Name{Standard: "systemd", Type: cmp.Or(n.Unit, n.ID)}
}

// WebAgent returns the agent of the web server.
func (n New) WebAgent() metadata.Name { return metadata.Name{Standard: "systemd", Type: n.Web} }

// checkParams returns the parameters of the check. A hang fails it within 5 s, and an error within 2 s. The dampening covers that
// difference, so that a fault of all nodes moves nothing.
func (n New) checkParams() edit.Pairs {
	return edit.Pairs{{Name: "url", Value: n.Health}, {Name: "timeout", Value: "2s"}, {Name: "fall", Value: "2"}, {Name: "dampen", Value: "3250ms"}}
}

// newUnit returns a resource for a unit. A start can fail because of a passing fault elsewhere, so failures expire.
func newUnit(id string, agent metadata.Agent) resource.New {
	return resource.New{ID: id, Agent: agent, Meta: edit.Pairs{{Name: "failure-timeout", Value: "30s"}},
		Operations: []edit.Pairs{{{Name: "name", Value: "monitor"}, {Name: "interval", Value: "5s"}, {Name: "timeout", Value: "100s"}}}}
}

// Create adds the application. Without a volume, its units and its check run on all nodes, and the address follows the check. With a
// volume, they form a group on the volume's node. A web server that already runs on all nodes is shared.
func Create(doc *cib.Document, n New, agents Agents, now time.Time) report.List {
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return n.refuse(err)
	}
	if err := cmp.Or(n.checkArguments(), n.checkRivals(c), n.checkVolume(c)); err != nil {
		return n.refuse(err)
	}
	b := &builder{doc: doc, now: now, isOptIn: !c.Config.Symmetric}
	units := []resource.New{newUnit(n.ID, agents.Unit)}
	units[0].Meta = units[0].Meta.With(option.HealthCheck, n.CheckID())
	var clones []string
	if web := runnerOf(c, n.Web); web != nil {
		clones = append(clones, web.Top().ID)
	} else if n.Web != "" {
		units = append(units, newUnit(n.WebID(), agents.Web))
	}
	params, _ := resource.AddressParams(n.IP) // checkArguments has parsed it
	address := resource.New{ID: n.AddressID(), Agent: agents.Address, Attributes: params}
	if n.Volume != "" {
		group := n.ID + "-group"
		for _, r := range append(units, resource.New{ID: n.CheckID(), Agent: agents.Check, Attributes: n.checkParams()}, address) {
			r.Group = &resource.GroupPosition{Group: group}
			b.do(func() report.List { return resource.Create(doc, r) })
		}
		b.place(group, append(clones, n.Volume))
		b.do(func() report.List { return constraint.AddOrder(doc, n.Volume, group, nil, false) })
		return b.errors
	}
	for _, r := range units {
		clones = append(clones, b.addClone(r))
	}
	b.do(func() report.List { return resource.Create(doc, address) })
	b.do(func() report.List {
		return resource.FollowCheck(doc, address.ID, n.CheckID(), n.checkParams(), agents.Check, now)
	})
	b.place(address.ID, clones)
	// The address leaves a node before the units stop there. An ordering of the starts would make it wait for the restart of a hung unit.
	stopsFirst := edit.Pairs{{Name: "first-action", Value: "stop"}, {Name: "then-action", Value: "stop"}, {Name: "kind", Value: "Optional"},
		{Name: "symmetrical", Value: "false"}}
	for _, clone := range clones {
		b.do(func() report.List { return constraint.AddOrder(doc, address.ID, clone, stopsFirst, false) })
	}
	return b.errors
}

// builder applies edits until one fails.
type builder struct {
	doc     *cib.Document
	now     time.Time
	isOptIn bool
	errors  report.List
}

func (b *builder) do(step func() report.List) {
	if b.errors == nil {
		b.errors = step().FinalErrors()
	}
}

// addClone runs a resource on all cluster nodes, and returns the ID of the clone.
func (b *builder) addClone(r resource.New) string {
	r.Clone = &resource.Clone{ID: r.ID + "-clone"}
	b.do(func() report.List { return resource.Create(b.doc, r) })
	b.do(func() report.List { return resource.KeepOnClusterNodes(b.doc, r.Clone.ID, b.now) })
	return r.Clone.ID
}

// place lets a resource run only on the nodes that run all of the needed ones.
func (b *builder) place(id string, needed []string) {
	if b.isOptIn {
		b.do(func() report.List { return resource.KeepOnClusterNodes(b.doc, id, b.now) })
	}
	for _, with := range needed {
		b.do(func() report.List {
			return constraint.AddColocation(b.doc, constraint.NewColocation{Resource: id, With: with, Score: "INFINITY"}, false)
		})
	}
}

func (n New) refuse(reason error) report.List {
	return report.List{report.Stop(CodeRefused, fmt.Sprintf("cannot create '%s': %v", n.ID, reason))}
}

func (n New) checkArguments() error {
	if _, err := resource.AddressParams(n.IP); err != nil {
		return err
	}
	if builtin.CheckErrors(map[string]string{"url": n.Health}) != nil {
		return errors.New("health must be a URL at which each node reaches its own application, such as http://127.0.0.1/health")
	}
	u, _ := url.Parse(n.Health) // CheckErrors has parsed it
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil && !ip.IsLoopback() {
		return fmt.Errorf("with the address %s in the health URL, a node would not test its own application. Use 127.0.0.1", ip)
	}
	switch unit := unitname.Full(n.UnitAgent().Type); {
	case unitname.IsTimer(unit):
		return fmt.Errorf("%s is a timer, whose job would run on all nodes. Use 'pcs resource create' for it", unit)
	case n.Web != "" && unit == unitname.Full(n.Web):
		return errors.New("unit and web name the same unit. Omit web")
	}
	return nil
}

// checkRivals returns an error if an existing resource has the address, or runs one of the units.
func (n New) checkRivals(c *model.Cluster) error {
	params, _ := resource.AddressParams(n.IP) // checkArguments has parsed it
	ip, _ := params.Get("ip")
	var rivals []string
	for _, r := range c.All {
		if r.Kind == model.Primitive && !r.Removed && r.Has(trait.VirtualIP) && isSameAddress(ip, c.Params(r, nil).Get(r.Agent().Details().AddressParameter)) {
			rivals = append(rivals, r.ConfiguredID())
		}
	}
	if r := runnerOf(c, n.UnitAgent().Type); r != nil {
		rivals = append(rivals, r.ConfiguredID())
	}
	if r := runnerOf(c, n.Web); r != nil && (r.Top().Kind != model.Clone || r.Top().Promotable) {
		rivals = append(rivals, r.ConfiguredID())
	}
	if rivals = slices.Compact(rivals); rivals != nil {
		return fmt.Errorf("its address or one of its units already belongs to %s. If the application replaces that, run 'pcs resource delete %s' first",
			report.Quote(rivals), strings.Join(rivals, " "))
	}
	return nil
}

func isSameAddress(a, b string) bool {
	first, _ := netip.ParseAddr(a)
	second, err := netip.ParseAddr(b)
	return err == nil && first == second
}

// runnerOf returns a primitive that runs a unit or the same server, or nil. unit may be empty.
func runnerOf(c *model.Cluster, unit string) *model.Resource {
	isUnit := func(name string) bool { return unitname.Full(name) == unitname.Full(unit) }
	at := slices.IndexFunc(c.All, func(r *model.Resource) bool {
		return r.Kind == model.Primitive && !r.Removed && (r.Class != "ocf" && isUnit(r.Type) || slices.ContainsFunc(r.Agent().Details().Units, isUnit))
	})
	if unit == "" || at < 0 {
		return nil
	}
	return c.All[at]
}

func (n New) checkVolume(c *model.Cluster) error {
	if n.Volume == "" {
		return nil
	}
	switch volume := c.Find(n.Volume); {
	case volume == nil || volume.Removed:
		return fmt.Errorf("the volume '%s' is not a resource. Create the resource that mounts it first", n.Volume)
	case volume.Top().Kind >= model.Clone:
		return fmt.Errorf("'%s' runs on several nodes. Name the resource that mounts the volume on one node", n.Volume)
	case !c.Config.Fencing || !c.HasDevice:
		return errors.New("the cluster has no fencing, so two nodes could write to the volume at once. " +
			"Set it up with 'pcs cluster protect' or 'pcs stonith create', and leave stonith-enabled on")
	}
	return nil
}
