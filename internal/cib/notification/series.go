// Package notification stores, in the status section of the CIB, the clone notifications that have begun and have not ended.
// A later transition or another DC can then complete them.
package notification

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// Tag is the tag of the status element that holds the series.
const Tag = "notifications"

// AttrPrefix begins the name of each action attribute that describes a notification.
const AttrPrefix = "CRM_meta_notify_"

// IDAttr is the action attribute that identifies a notification. A node runs each ID only once in a row.
const IDAttr = AttrPrefix + "id"

// Series describes the actions of one primitive's instances for one operation of their clone: the pre-notifications, the operation
// itself and the post-notifications. It has no resource parameters.
type Series struct {
	ID        string
	Primitive string
	Operation string // start, stop, promote or demote
	// Expires is the Unix time after which a new DC does not complete the series.
	Expires int64
	// Lists holds the attributes that list instances and nodes, such as CRM_meta_notify_start_uname.
	Lists []value.Attr
	// IsDue is set only in the scheduler's input. If all announced actions have taken place, the scheduler then adds the
	// post-notifications.
	IsDue bool
}

// IsList reports whether an action attribute belongs in Series.Lists.
func IsList(a value.Attr) bool {
	return strings.HasPrefix(a.Name, AttrPrefix) &&
		(strings.HasSuffix(a.Name, "_resource") || strings.HasSuffix(a.Name, "_uname") || strings.HasSuffix(a.Name, "_hosts"))
}

// NotificationID returns the value of IDAttr. when is "pre" or "post".
func (s Series) NotificationID(when string) string { return s.ID + "-" + when }

// Instance is an instance that runs the operation of a series.
type Instance struct {
	ID   string // with its number, which can change between two scheduler runs unless the clone is unique
	Node string
}

// Primitive returns the ID without the number.
func (i Instance) Primitive() string {
	id, _, _ := strings.Cut(i.ID, ":")
	return id
}

// Announced returns the instances that run the operation.
func (s Series) Announced() (instances []Instance) {
	list := func(suffix string) []string {
		if i := slices.IndexFunc(s.Lists, func(a value.Attr) bool { return a.Name == AttrPrefix+s.Operation+suffix }); i >= 0 {
			return strings.Fields(s.Lists[i].Value)
		}
		return nil
	}
	ids, nodes := list("_resource"), list("_uname")
	for i := range min(len(ids), len(nodes)) {
		instances = append(instances, Instance{ids[i], nodes[i]})
	}
	return instances
}

// Section returns the element that holds the series of doc, or nil.
func Section(doc *cib.Document) *cib.Element {
	if status := doc.Find("status"); status != nil {
		return status.SelectElement(Tag)
	}
	return nil
}

// Read returns the series of doc.
func Read(doc *cib.Document) (all []Series) {
	section := Section(doc)
	if section == nil {
		return nil
	}
	for _, e := range section.SelectElements("series") {
		s := Series{ID: cib.Value(e, "key"), Primitive: cib.Value(e, "primitive"), Operation: cib.Value(e, "operation"),
			IsDue: e.SelectAttr("due") != nil}
		s.Expires, _ = strconv.ParseInt(cib.Value(e, "expires"), 10, 64)
		for _, a := range e.Attr {
			if list := (value.Attr{Name: AttrPrefix + a.Key, Value: a.Value}); IsList(list) {
				s.Lists = append(s.Lists, list)
			}
		}
		all = append(all, s)
	}
	return all
}

// ReplaceOps returns the operations that make all the only series in the CIB.
func ReplaceOps(all []Series) []cib.Op {
	ops := []cib.Op{{Kind: cib.Delete, Path: "/cib/status/" + Tag}}
	if len(all) == 0 {
		return ops
	}
	section := cib.NewElement(Tag, "id", "gpcs:"+Tag) // the colon prevents a clash with configuration IDs
	for _, s := range all {
		e := cib.NewElement("series", "id", "gpcs:series-"+s.Primitive, "key", s.ID, "primitive", s.Primitive, "operation", s.Operation,
			"expires", strconv.FormatInt(s.Expires, 10))
		for _, a := range s.Lists {
			e.CreateAttr(strings.TrimPrefix(a.Name, AttrPrefix), a.Value)
		}
		if s.IsDue {
			e.CreateAttr("due", "true")
		}
		section.AddChild(e)
	}
	return append(ops, cib.ModifyStatus(section))
}
