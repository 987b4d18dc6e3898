package bundle

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/upgrade"
)

// Parts holds the arguments of the bundle create, update and reset commands.
type Parts struct {
	Type      string // "docker", "podman"; create only
	Container edit.Pairs
	Network   edit.Pairs
	Ports     []edit.Pairs // to add
	Storage   []edit.Pairs // to add
	Meta      edit.Pairs
	Disabled  bool
	Force     bool

	RemovePorts   []string // update only, by id
	RemoveStorage []string
}

// Starts reports whether the cluster should start a bundle that is created from p.
func (p Parts) Starts() bool { return !p.Disabled && !resource.IsKeptStopped(p.Meta) }

var (
	containerOptions = []string{"image", "network", "options", "promoted-max", "replicas", "replicas-per-host", "run-command"}
	networkOptions   = []string{"control-port", "host-interface", "host-netmask", "ip-range-start"}
	portOptions      = []string{"id", "internal-port", "port", "range"}
	storageOptions   = []string{"id", "options", "source-dir", "source-dir-root", "target-dir"}
)

// withoutEmpty returns the pairs that have a value. An empty value is a request to remove the option.
func withoutEmpty(pairs edit.Pairs) edit.Pairs {
	var set edit.Pairs
	for _, p := range pairs {
		if p.Value != "" {
			set = append(set, p)
		}
	}
	return set
}

// checkContainer validates the container options. The image option is required unless change is true, which means that
// an existing bundle is being updated.
func (b Parts) checkContainer(change bool) report.List {
	set := b.Container
	if change {
		set = withoutEmpty(b.Container)
	}
	out := edit.CheckNames("container", set, containerOptions, report.Force, b.Force)
	image, given := b.Container.Get("image")
	switch {
	case given && image == "":
		out = append(out, edit.EmptyValue("image", "image name", report.Never, false))
	case !given && !change:
		out = append(out, edit.MissingOptions("container", []string{"image"}, report.Never, false))
	}
	return append(out, edit.CheckValues(set, report.Never, false, countRules...)...)
}

func (b Parts) checkNetwork(change bool) report.List {
	set := b.Network
	if change {
		set = withoutEmpty(b.Network)
	}
	out := edit.CheckNames("network", set, networkOptions, report.Force, b.Force)
	out = append(out, edit.CheckValues(set, report.Never, false, controlPortRule)...)
	return append(out, edit.CheckValues(set, report.Force, b.Force, netmaskRule)...)
}

// checkMaps validates the port and storage mappings and reserves their IDs.
func (b Parts) checkMaps(ids *edit.IDs) report.List {
	var out report.List
	for _, p := range b.Ports {
		out = append(out, edit.CheckNames("port-map", p, portOptions, report.Force, b.Force)...)
		if id, given := p.Get("id"); given {
			out = append(out, ids.CheckNewID(id, "port-map id")...)
		}
		if p.Has("internal-port") && !p.Has("port") {
			out = append(out, report.NewError("PREREQUISITE_OPTION_IS_MISSING",
				"If port-map option 'internal-port' is specified, port-map option 'port' must be specified as well"))
		}
		out = append(out, oneRequired("port-map", p, "port", "range")...)
		out = append(out, edit.CheckValues(p, report.Never, false, portRules...)...)
		out = append(out, edit.CheckValues(p, report.Force, b.Force, portRangeRule)...)
	}
	for _, s := range b.Storage {
		out = append(out, edit.CheckNames("storage-map", s, storageOptions, report.Force, b.Force)...)
		if id, given := s.Get("id"); given {
			out = append(out, ids.CheckNewID(id, "storage-map id")...)
		}
		out = append(out, oneRequired("storage-map", s, "source-dir", "source-dir-root")...)
		if !s.Has("target-dir") {
			out = append(out, edit.MissingOptions("storage-map", []string{"target-dir"}, report.Never, false))
		}
	}
	return out
}

// oneRequired returns an error unless exactly one of the options a and b is set.
func oneRequired(kind string, pairs edit.Pairs, a, b string) report.List {
	switch {
	case pairs.Has(a) && pairs.Has(b):
		return report.List{edit.ExclusiveOptions(kind, []string{a, b})}
	case !pairs.Has(a) && !pairs.Has(b):
		return report.List{report.NewError("REQUIRED_OPTION_OF_ALTERNATIVES_IS_MISSING",
			fmt.Sprintf("%s option '%s' or '%s' has to be specified", kind, a, b))}
	}
	return nil
}

// Create creates a bundle that does not contain a resource yet.
func Create(doc *cib.Document, id string, parts Parts) report.List {
	ids := edit.NewIDs(doc)
	out := append(parts.renameMasters(nil), ids.CheckNewID(id, "bundle name")...)
	if !slices.Contains(ContainerTypes, parts.Type) {
		out = append(out, edit.InvalidValue("container type", parts.Type, edit.QuoteSorted(ContainerTypes), report.Never, false))
	} else {
		out = append(out, parts.checkContainer(false)...)
	}
	out = append(out, parts.checkNonContainerOptions(doc, ids)...)
	if out.Failed() {
		return out
	}
	if parts.Container.Has("promoted-max") {
		out = append(out, upgrade.EnsureSchemaNew(doc, 3, 0)...)
	}
	bundle := cib.NewElement("bundle", "id", id)
	container := cib.NewElement(parts.Type)
	setAttributes(container, parts.Container)
	bundle.AddChild(container)
	if len(parts.Network) > 0 || len(parts.Ports) > 0 {
		setAttributes(bundle.CreateElement("network"), parts.Network)
	}
	addMaps(ids, bundle, parts)
	if len(parts.Meta) > 0 {
		ids.NewNvset(bundle, "meta_attributes", parts.Meta)
	}
	if parts.Disabled {
		resource.MarkStopped(ids, bundle)
	}
	doc.Section("resources").AddChild(bundle)
	return out
}

// setAttributes sets attributes of an element; an empty value removes one.
func setAttributes(e *cib.Element, pairs edit.Pairs) {
	for _, p := range pairs {
		if p.Value == "" {
			e.RemoveAttr(p.Name)
		} else {
			e.CreateAttr(p.Name, p.Value)
		}
	}
}

// addMaps adds port and storage maps to a bundle.
func addMaps(b *edit.IDs, bundle *cib.Element, parts Parts) {
	id := cib.ID(bundle)
	if len(parts.Ports) > 0 {
		network := bundlePart(bundle, "network")
		for _, p := range parts.Ports {
			name, _ := p.Get("port")
			if name == "" {
				name, _ = p.Get("range")
			}
			addMap(network, "port-mapping", p, b, id+"-port-map-"+name)
		}
	}
	if len(parts.Storage) > 0 {
		storage := bundlePart(bundle, "storage")
		for _, s := range parts.Storage {
			addMap(storage, "storage-mapping", s, b, id+"-storage-map")
		}
	}
}

func addMap(parent *cib.Element, tag string, pairs edit.Pairs, ids *edit.IDs, id string) {
	e := cib.NewElement(tag)
	setAttributes(e, pairs)
	if !pairs.Has("id") {
		e.CreateAttr("id", ids.Unique(edit.SanitizeID(id)))
	}
	parent.AddChild(e)
}

// bundleOrder is the order of a bundle's parts in Pacemaker's schema.
var bundleOrder = []string{"docker", "podman", "rkt", "network", "storage", "primitive"}

// bundlePart returns the bundle's child element with the given tag. If the child is missing, bundlePart inserts it at
// the position that the schema requires.
func bundlePart(bundle *cib.Element, tag string) *cib.Element {
	if e := bundle.SelectElement(tag); e != nil {
		return e
	}
	at, before := 0, true
	for _, t := range bundleOrder {
		if t == tag {
			before = false
		}
		if e := bundle.SelectElement(t); e != nil && before {
			at = e.Index() + 1
		}
	}
	e := cib.NewElement(tag)
	bundle.InsertChildAt(at, e)
	return e
}

// bundleContainer returns the bundle's docker, podman or rkt element, or nil if it has none.
func bundleContainer(bundle *cib.Element) *cib.Element {
	for _, tag := range []string{"docker", "podman", "rkt"} {
		if e := bundle.SelectElement(tag); e != nil {
			return e
		}
	}
	return nil
}

// Update changes a bundle; empty values remove options.
func Update(doc *cib.Document, id string, parts Parts) report.List {
	bundle, missing := edit.LookUp(doc, id, "bundle")
	if missing != nil {
		return missing.MarkFatal()
	}
	container := bundleContainer(bundle)
	ids := edit.NewIDs(doc)
	out := append(parts.renameMasters(container), parts.checkContainer(true)...)
	if container != nil {
		out = append(out, mastersClash(container, parts.Container)...)
	}
	out = append(out, parts.checkNetwork(true)...)
	out = append(out, parts.checkMaps(ids)...)
	out = append(out, noSuchMaps(doc, bundle, "port-map", "network", parts.RemovePorts)...)
	out = append(out, noSuchMaps(doc, bundle, "storage-map", "storage", parts.RemoveStorage)...)
	out = append(out, resource.CheckMetaValues(doc, parts.Meta)...)
	if edit.AnyValue(parts.Meta) {
		out = append(out, resource.MetaNotChecked("bundle"))
	}
	if out.Failed() {
		return out
	}
	if container != nil {
		setAttributes(container, parts.Container)
	}
	if edit.AnyValue(parts.Network) || bundle.SelectElement("network") != nil && len(parts.Network) > 0 {
		setAttributes(bundlePart(bundle, "network"), parts.Network)
	}
	removeMaps(bundle, "network", parts.RemovePorts)
	removeMaps(bundle, "storage", parts.RemoveStorage)
	fresh := edit.NewIDs(doc) // the IDs of removed mappings can be reused
	for _, p := range append(append([]edit.Pairs{}, parts.Ports...), parts.Storage...) {
		if id, given := p.Get("id"); given {
			fresh.Reserve(id)
		}
	}
	addMaps(fresh, bundle, parts)
	fresh.UpdateNvset(bundle, "meta_attributes", parts.Meta)
	if in := bundle.SelectElement("primitive"); in != nil && !resource.BundleReachable(bundle) && len(parts.Network) > 0 {
		out = append(out, resource.BundleUnreachableError(cib.ID(in), id, parts.Force))
	}
	return out
}

// mastersClash returns an error if change sets promoted-max while the container keeps the deprecated masters option.
func mastersClash(container *cib.Element, change edit.Pairs) report.List {
	promoted, _ := change.Get("promoted-max")
	masters, removed := change.Get("masters")
	if promoted == "" || container.SelectAttr("masters") == nil || removed && masters == "" {
		return nil
	}
	return report.List{report.NewError("RESOURCE_BUNDLE_OPTION_CLASH",
		"Cannot set container option 'promoted-max' because container option 'masters' is already set")}
}

func mapByID(bundle *cib.Element, part, id string) *cib.Element {
	if e := bundle.SelectElement(part); e != nil {
		for _, m := range e.ChildElements() {
			if cib.ID(m) == id {
				return m
			}
		}
	}
	return nil
}

func noSuchMaps(doc *cib.Document, bundle *cib.Element, kind, part string, ids []string) report.List {
	var out report.List
	for _, id := range ids {
		e := cib.ByID(doc, id)
		switch {
		case mapByID(bundle, part, id) != nil:
		case e != nil && e.Tag != part:
			out = append(out, report.NewError("ID_BELONGS_TO_UNEXPECTED_TYPE", fmt.Sprintf("'%s' is not a %s", id, kind)))
		default:
			out = append(out, report.NewError("ID_NOT_FOUND", fmt.Sprintf("there is no %s '%s' in the bundle '%s'", kind, id, cib.ID(bundle))))
		}
	}
	return out
}

func removeMaps(bundle *cib.Element, part string, ids []string) {
	for _, id := range ids {
		if m := mapByID(bundle, part, id); m != nil {
			m.Parent().RemoveChild(m)
		}
	}
}

// checkNonContainerOptions validates the network options, mappings and meta attributes of a new or reset bundle.
func (p Parts) checkNonContainerOptions(doc *cib.Document, ids *edit.IDs) report.List {
	out := append(p.checkNetwork(false), p.checkMaps(ids)...)
	out = append(out, resource.CheckMetaValues(doc, p.Meta)...)
	if edit.AnyValue(p.Meta) {
		out = append(out, resource.MetaNotChecked("bundle"))
	}
	return out
}

// Reset replaces all options of a bundle. The container type and the resource in the bundle are kept.
func Reset(doc *cib.Document, id string, parts Parts) report.List {
	bundle, missing := edit.LookUp(doc, id, "bundle")
	if missing != nil {
		return missing.MarkFatal()
	}
	ids := edit.NewIDs(doc)
	out := append(parts.renameMasters(nil), parts.checkContainer(false)...)
	out = append(out, parts.checkNonContainerOptions(doc, ids)...)
	if out.Failed() {
		return out
	}
	for _, e := range []*cib.Element{bundleContainer(bundle), bundle.SelectElement("network")} {
		if e != nil {
			e.Attr = nil
		}
	}
	for _, part := range []string{"network", "storage", "meta_attributes"} {
		if e := bundle.SelectElement(part); e != nil {
			for _, c := range e.ChildElements() {
				e.RemoveChild(c)
			}
		}
	}
	setAttributes(bundleContainer(bundle), parts.Container)
	if len(parts.Network) > 0 {
		setAttributes(bundlePart(bundle, "network"), parts.Network)
	}
	addMaps(ids, bundle, parts)
	ids.UpdateNvset(bundle, "meta_attributes", parts.Meta)
	if parts.Disabled {
		resource.MarkStopped(ids, bundle)
	}
	return out
}

// ContainerTypes lists the supported container types.
var ContainerTypes = []string{"docker", "podman"}
