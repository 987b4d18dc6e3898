package override

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// Tag is the tag of the status element that holds the records.
const Tag = "overrides"

// The values of OverrideTarget.Kind.
const (
	Standby            = "standby"             // Target is a node
	NodeMaintenance    = "maintenance"         // Target is a node
	ClusterMaintenance = "cluster-maintenance" // Target is empty
	Disable            = "disable"             // Target is a resource or fence device
	Unmanage           = "unmanage"            // Target is a primitive or bundle
	Ban                = "ban"                 // Target is a resource, and Node is set
	Constraint         = "constraint"          // Target is a location constraint; only a record with an Owner has this kind
)

// Record describes an override that ends at a deadline, or with its owner.
type Record struct {
	OverrideTarget
	User, Reason string
	// Change is the epoch at which the expiry was set or last extended.
	Change int64
	// Duration is the override's lifetime, measured from when the expiry was set or last extended.
	Duration time.Duration
	// Until is the time of the expiry, by the clock of the DC that accepted the change.
	Until time.Time
	// Owner is set instead of Duration and Until; see IsOwned. IsAbandoned is true once its node has reported its exit.
	Owner       Owner
	IsAbandoned bool
	// IsRestart is true if the owner is to start the resources again that the override stops.
	IsRestart bool
	// Hold, if not empty, describes a condition that must be met before the override can end. Only Current sets it.
	Hold string
	// settings holds the values that the override has changed.
	settings []setting
}

// Left returns the time until the expiry. The result is clamped between 0 and r.Duration, in case the clock is wrong.
func (r Record) Left(now time.Time) time.Duration { return min(r.Duration, max(0, r.Until.Sub(now))) }

// Describe names an override, for example "standby of node node1".
func Describe(t OverrideTarget) string {
	switch t.Kind {
	case Standby:
		return "standby of node " + t.Target
	case NodeMaintenance:
		return "maintenance of node " + t.Target
	case ClusterMaintenance:
		return "maintenance mode of the cluster"
	case Disable:
		return "disabled state of " + t.Target
	case Unmanage:
		return "unmanaged state of " + t.Target
	case Constraint:
		return "constraint " + t.Target
	}
	return "ban of " + t.Target + " from node " + t.Node
}

// Records returns the overrides of doc that expire, in the order in which they were set. It omits records that the
// configuration no longer matches, for example because ACLs hide it or because a CIB file was edited. doc may be nil.
func Records(doc *cib.Document) []Record {
	section := sectionOf(doc)
	if section == nil {
		return nil
	}
	var records []Record
	config := &configuration{doc: doc}
	for _, e := range section.SelectElements("override") {
		if r := readRecord(e); r.retain(config) {
			records = append(records, r)
		}
	}
	return records
}

// retain drops the settings of r that were changed after the override was set, and reports whether the override is
// still in effect.
func (r *Record) retain(config *configuration) bool {
	current := config.values(r.OverrideTarget)
	r.settings = slices.DeleteFunc(slices.Clone(r.settings), func(s setting) bool {
		v, exists := current.find(s.element)
		return !exists || !v.isSet || v.text != s.after
	})
	return slices.ContainsFunc(r.settings, func(s setting) bool {
		v, _ := current.find(s.element)
		return v.imposes
	})
}

func sectionOf(doc *cib.Document) *cib.Element {
	if doc == nil {
		return nil
	}
	if status := doc.Find("status"); status != nil {
		return status.SelectElement(Tag)
	}
	return nil
}

func readRecord(e *cib.Element) Record {
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(cib.Value(e, name), 10, 64)
		return n
	}
	r := Record{
		OverrideTarget: OverrideTarget{Kind: cib.Value(e, "kind"), Target: cib.Value(e, "target"), Node: cib.Value(e, "on")},
		User:           cib.Value(e, "user"), Reason: cib.Value(e, "reason"), Change: number("change"),
		Duration: value.Seconds(max(0, number("for"))), Until: time.Unix(number("until"), 0),
		Owner: readOwner(e), IsAbandoned: value.True(cib.Value(e, "abandoned")), IsRestart: value.True(cib.Value(e, "restart")),
	}
	for _, s := range e.SelectElements("setting") {
		r.settings = append(r.settings, setting{element: cib.Value(s, "element"), after: cib.Value(s, "after"),
			before: cib.Value(s, "before"), existed: s.SelectAttr("before") != nil})
	}
	return r
}

// sectionFor returns the element that stores records, or nil if there are none.
func sectionFor(records []Record) *cib.Element {
	if len(records) == 0 {
		return nil
	}
	section := cib.NewElement(Tag, "id", "gpcs:"+Tag) // the colon prevents a clash with configuration IDs
	for i, r := range records {
		id := fmt.Sprintf("gpcs:override-%d", i+1)
		e := cib.NewElement("override", "id", id, "kind", r.Kind, "change", strconv.FormatInt(r.Change, 10),
			"for", strconv.FormatInt(int64(r.Duration/time.Second), 10), "until", strconv.FormatInt(max(0, r.Until.Unix()), 10))
		r.writeOwner(e)
		for _, a := range [][2]string{{"target", r.Target}, {"on", r.Node}, {"user", r.User}, {"reason", r.Reason}} {
			if a[1] != "" {
				e.CreateAttr(a[0], a[1])
			}
		}
		for n, s := range r.settings {
			child := cib.NewElement("setting", "id", fmt.Sprintf("%s-%d", id, n+1), "element", s.element, "after", s.after)
			if s.existed {
				child.CreateAttr("before", s.before)
			}
			e.AddChild(child)
		}
		section.AddChild(e)
	}
	return section
}
