package listing

import (
	"sort"
	"strconv"
	"time"

	"gpcs/internal/admin/bundle"
	"gpcs/internal/admin/nvset"
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// Resources is the resource configuration in the form used for display and export.
type Resources struct {
	Primitives []Primitive `json:"primitives"`
	Clones     []CloneInfo `json:"clones"`
	Groups     []Group     `json:"groups"`
	Bundles    []Bundle    `json:"bundles"`
}

// AgentInfo is the name of an agent. Provider is nil if the standard does not use providers.
type AgentInfo struct {
	Standard string  `json:"standard"`
	Provider *string `json:"provider"`
	Type     string  `json:"type"`
}

// Primitive is the configuration of a primitive resource.
type Primitive struct {
	ID          string          `json:"id"`
	Agent       AgentInfo       `json:"agent_name"`
	Description *string         `json:"description"`
	Operations  []OperationInfo `json:"operations"`
	nvset.Attributes
	Utilization []nvset.Set `json:"utilization"`
}

// OperationInfo is one operation of a primitive.
type OperationInfo struct {
	ID             string  `json:"id"`
	Name           string  `json:"name"`
	Interval       string  `json:"interval"`
	Description    *string `json:"description"`
	StartDelay     *string `json:"start_delay"`
	IntervalOrigin *string `json:"interval_origin"`
	Timeout        *string `json:"timeout"`
	Enabled        *bool   `json:"enabled"`
	RecordPending  *bool   `json:"record_pending"`
	Role           *string `json:"role"`
	OnFail         *string `json:"on_fail"`
	nvset.Attributes
}

// CloneInfo is the configuration of a clone, which may be promotable.
type CloneInfo struct {
	ID          string  `json:"id"`
	Description *string `json:"description"`
	Member      string  `json:"member_id"`
	nvset.Attributes
}

// Group is the configuration of a resource group.
type Group struct {
	ID          string   `json:"id"`
	Description *string  `json:"description"`
	Members     []string `json:"member_ids"`
	nvset.Attributes
}

// Bundle is the configuration of a bundle.
type Bundle struct {
	ID          string           `json:"id"`
	Description *string          `json:"description"`
	Member      *string          `json:"member_id"`
	Type        *string          `json:"container_type"`
	Container   *ContainerInfo   `json:"container_options"`
	Network     *NetworkInfo     `json:"network"`
	Ports       []PortMapping    `json:"port_mappings"`
	Storage     []StorageMapping `json:"storage_mappings"`
	nvset.Attributes
}

// ContainerInfo holds the container options of a bundle.
type ContainerInfo struct {
	Image           string  `json:"image"`
	Replicas        *int    `json:"replicas"`
	ReplicasPerHost *int    `json:"replicas_per_host"`
	PromotedMax     *int    `json:"promoted_max"`
	RunCommand      *string `json:"run_command"`
	Network         *string `json:"network"`
	Options         *string `json:"options"`
}

// NetworkInfo holds the network options of a bundle.
type NetworkInfo struct {
	IPRangeStart  *string `json:"ip_range_start"`
	ControlPort   *int    `json:"control_port"`
	HostInterface *string `json:"host_interface"`
	HostNetmask   *int    `json:"host_netmask"`
	AddHost       *bool   `json:"add_host"`
}

// PortMapping forwards a host port to a bundle's containers.
type PortMapping struct {
	ID           string  `json:"id"`
	Port         *int    `json:"port"`
	InternalPort *int    `json:"internal_port"`
	Range        *string `json:"range"`
}

// StorageMapping mounts a host directory in a bundle's containers.
type StorageMapping struct {
	ID            string  `json:"id"`
	SourceDir     *string `json:"source_dir"`
	SourceDirRoot *string `json:"source_dir_root"`
	TargetDir     string  `json:"target_dir"`
	Options       *string `json:"options"`
}

// ReadResources returns the resources in the CIB. Rules are evaluated at the time now. The reports warn about bundles
// with an unsupported container type.
func ReadResources(doc *cib.Document, now time.Time) (Resources, report.List) {
	r := Resources{[]Primitive{}, []CloneInfo{}, []Group{}, []Bundle{}}
	var out report.List
	for _, e := range cib.Resources(doc) {
		switch e.Tag {
		case "primitive":
			r.Primitives = append(r.Primitives, readPrimitive(e, now))
		case "group":
			r.Groups = append(r.Groups, readGroup(e, now))
		case "clone", "master":
			r.Clones = append(r.Clones, readClone(e, now))
		case "bundle":
			b, more := readBundle(e, now)
			r.Bundles = append(r.Bundles, b)
			out = append(out, more...)
		}
	}
	return r, out
}

func optionalInt(e *cib.Element, name string) *int {
	n, err := strconv.Atoi(e.SelectAttrValue(name, ""))
	if err != nil {
		return nil
	}
	return &n
}

func readPrimitive(e *cib.Element, now time.Time) Primitive {
	name := resource.AgentName(e)
	p := Primitive{
		ID: cib.ID(e), Agent: AgentInfo{name.Standard, nil, name.Type}, Description: edit.Optional(e, "description"),
		Operations: []OperationInfo{}, Attributes: nvset.ReadAttributes(e, now), Utilization: nvset.Read(e, "utilization", now),
	}
	if name.Provider != "" {
		p.Agent.Provider = &name.Provider
	}
	for _, ops := range e.SelectElements("operations") {
		for _, op := range ops.SelectElements("op") {
			p.Operations = append(p.Operations, readOperation(op, now))
		}
	}
	return p
}

func readOperation(e *cib.Element, now time.Time) OperationInfo {
	op := OperationInfo{
		ID: cib.ID(e), Name: e.SelectAttrValue("name", ""), Interval: e.SelectAttrValue("interval", ""),
		Description: edit.Optional(e, "description"), StartDelay: edit.Optional(e, "start-delay"), IntervalOrigin: edit.Optional(e, "interval-origin"),
		Timeout: edit.Optional(e, "timeout"), Enabled: edit.OptionalBool(e, "enabled"), RecordPending: edit.OptionalBool(e, "record-pending"),
		Role: edit.Optional(e, "role"), OnFail: edit.Optional(e, "on-fail"),
		Attributes: nvset.ReadAttributes(e, now),
	}
	if op.Role != nil {
		role := cib.CurrentRoleName(*op.Role)
		op.Role = &role
	}
	return op
}

func readGroup(e *cib.Element, now time.Time) Group {
	g := Group{
		ID: cib.ID(e), Description: edit.Optional(e, "description"), Members: []string{},
		Attributes: nvset.ReadAttributes(e, now),
	}
	for _, m := range e.SelectElements("primitive") {
		g.Members = append(g.Members, cib.ID(m))
	}
	return g
}

func readClone(e *cib.Element, now time.Time) CloneInfo {
	c := CloneInfo{
		ID: cib.ID(e), Description: edit.Optional(e, "description"),
		Attributes: nvset.ReadAttributes(e, now),
	}
	for _, m := range e.ChildElements() {
		if cib.IsResource(m) {
			c.Member = cib.ID(m)
		}
	}
	if e.Tag == "master" {
		c.Meta = masterMeta(c.Meta)
	}
	return c
}

// masterMeta converts the meta attributes of a legacy <master> to those of a <clone> by adding promotable=true.
func masterMeta(sets []nvset.Set) []nvset.Set {
	promotable := nvset.Pair{Name: "promotable", Value: "true"}
	if len(sets) == 0 {
		return []nvset.Set{{Options: edit.Pairs{}, Pairs: []nvset.Pair{promotable}}}
	}
	pairs := append([]nvset.Pair{promotable}, sets[0].Pairs...)
	sort.SliceStable(pairs, func(i, j int) bool { return pairs[i].Name < pairs[j].Name })
	sets[0].Pairs = pairs
	return sets
}

func readBundle(e *cib.Element, now time.Time) (Bundle, report.List) {
	b := Bundle{
		ID: cib.ID(e), Description: edit.Optional(e, "description"), Ports: []PortMapping{}, Storage: []StorageMapping{},
		Attributes: nvset.ReadAttributes(e, now),
	}
	if p := e.SelectElement("primitive"); p != nil {
		id := cib.ID(p)
		b.Member = &id
	}
	for i, tag := range bundle.ContainerTypes {
		if c := e.SelectElement(tag); c != nil {
			b.Type = &bundle.ContainerTypes[i]
			b.Container = readContainer(c)
		}
	}
	if n := e.SelectElement("network"); n != nil {
		b.Network = &NetworkInfo{
			edit.Optional(n, "ip-range-start"), optionalInt(n, "control-port"), edit.Optional(n, "host-interface"),
			optionalInt(n, "host-netmask"), edit.OptionalBool(n, "add-host"),
		}
		for _, p := range n.SelectElements("port-mapping") {
			b.Ports = append(b.Ports, PortMapping{cib.ID(p), optionalInt(p, "port"), optionalInt(p, "internal-port"), edit.Optional(p, "range")})
		}
	}
	if s := e.SelectElement("storage"); s != nil {
		for _, m := range s.SelectElements("storage-mapping") {
			b.Storage = append(b.Storage, StorageMapping{
				cib.ID(m), edit.Optional(m, "source-dir"), edit.Optional(m, "source-dir-root"), m.SelectAttrValue("target-dir", ""), edit.Optional(m, "options"),
			})
		}
	}
	if b.Type == nil {
		return b, report.List{report.NewWarning("RESOURCE_BUNDLE_UNSUPPORTED_CONTAINER_TYPE",
			"Bundle '"+b.ID+"' uses unsupported container type. Supported container types are: "+report.Quote(bundle.ContainerTypes))}
	}
	return b, nil
}

func readContainer(c *cib.Element) *ContainerInfo {
	info := &ContainerInfo{
		Image: c.SelectAttrValue("image", ""), Replicas: optionalInt(c, "replicas"), ReplicasPerHost: optionalInt(c, "replicas-per-host"),
		PromotedMax: optionalInt(c, "promoted-max"), RunCommand: edit.Optional(c, "run-command"), Network: edit.Optional(c, "network"),
		Options: edit.Optional(c, "options"),
	}
	if info.PromotedMax == nil {
		info.PromotedMax = optionalInt(c, "masters")
	}
	return info
}
