package constraint

import (
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/upgrade"
)

// SetArg describes one resource set of a new constraint.
type SetArg struct {
	Resources []string
	Options   edit.Pairs
}

// Overrides selects which validation errors of a new constraint become warnings.
type Overrides struct {
	InClone   bool // a resource is inside a clone or bundle
	Duplicate bool // an equal constraint exists
}

// AddColocationSet adds a colocation constraint with resource sets.
func AddColocationSet(doc *cib.Document, sets []SetArg, options edit.Pairs, allow Overrides) report.List {
	var out report.List
	if options.Has("influence") {
		out = append(out, upgrade.EnsureSchemaNew(doc, 3, 6)...)
	}
	b := edit.NewIDs(doc)
	bad := checkConstraintOptions(b, options, optionNames(ColocationSetOptions())...)
	if score, given := options.Get("score"); given && bad == nil && !edit.IsScore(score) {
		bad = report.List{badScore(score)}
	}
	if bad != nil {
		return append(out, bad...)
	}
	e := setElement(b, "rsc_colocation", "colocation", sets, options)
	if !options.Has("score") {
		e.CreateAttr("score", "INFINITY")
	}
	return append(out, addSets(b, doc, e, sets, allow, sameSets)...)
}

// AddOrderSet adds an order constraint with resource sets.
func AddOrderSet(doc *cib.Document, sets []SetArg, options edit.Pairs, allow Overrides) report.List {
	b := edit.NewIDs(doc)
	if bad := checkConstraintOptions(b, options, optionNames(OrderSetOptions())...); bad != nil {
		return bad
	}
	given := options
	if v, ok := options.Get("kind"); ok {
		options = options.With("kind", edit.Capitalized(v))
	}
	if v, ok := options.Get("symmetrical"); ok {
		options = options.With("symmetrical", strings.ToLower(v))
	}
	var out report.List
	if v, ok := options.Get("kind"); ok && !edit.OneOf("kind", OrderKinds...).Ok(v) {
		value, _ := given.Get("kind")
		out = append(out, edit.InvalidValue("kind", value, edit.QuoteSorted(OrderKinds), report.Never, false))
	}
	if v, ok := options.Get("symmetrical"); ok && !edit.IsPcsBool(v) {
		value, _ := given.Get("symmetrical")
		out = append(out, edit.InvalidValue("symmetrical", value, edit.BoolWords, report.Never, false))
	}
	if out != nil {
		return out.MarkFatal()
	}
	if out = addSets(b, doc, setElement(b, "rsc_order", "order", sets, options), sets, allow, sameSets); out.Failed() {
		return out
	}
	var ids []string
	for _, s := range sets {
		ids = append(ids, s.Resources...)
	}
	return append(out, checkDistinctGroups(doc, ids...)...)
}

// AddTicketSet adds a ticket constraint with resource sets.
func AddTicketSet(doc *cib.Document, sets []SetArg, options edit.Pairs, allow Overrides) report.List {
	b := edit.NewIDs(doc)
	var out report.List
	for _, s := range sets {
		for _, id := range s.Resources {
			if cib.ByID(doc, id) == nil {
				out = append(out, edit.NotFound(id))
			}
		}
	}
	if out != nil {
		return out
	}
	for i, s := range sets {
		role, given := s.Options.Get("role")
		if given && edit.OneOf("role", constraintRoles...).Ok(edit.Capitalized(role)) {
			sets[i].Options = s.Options.With("role", edit.Capitalized(role))
		}
		for _, id := range s.Resources {
			out = append(out, checkSetResource(doc, id, allow.InClone)...)
		}
		out = append(out, checkSetOptions(sets[i])...)
	}
	if v, given := options.Get("ticket"); !given || v == "" {
		out = append(out, edit.MissingOptions("", []string{"ticket"}, report.Never, false))
	} else {
		out = append(out, checkTicketName(v)...)
	}
	out = append(out, edit.CheckNames("", options, optionNames(TicketSetOptions()), report.Never, false)...)
	if id, given := options.Get("id"); given {
		out = append(out, checkConstraintID(b, id)...)
	}
	out = append(out, edit.CheckValues(options, report.Never, false, lossPolicy())...)
	if out.Failed() {
		return out
	}
	same := func(a, b *cib.Element) bool {
		return a.SelectAttrValue("ticket", "") == b.SelectAttrValue("ticket", "") && sameSets(a, b)
	}
	return append(out, addChecked(b, doc, setElement(b, "rsc_ticket", "ticket", sets, lowerPolicy(options)), sets, allow, same)...)
}

// checkConstraintOptions validates the option names and the ID of a constraint with resource sets.
func checkConstraintOptions(b *edit.IDs, options edit.Pairs, allowed ...string) report.List {
	if bad := edit.CheckNames("", options, allowed, report.Never, false); bad != nil {
		return bad.MarkFatal()
	}
	if id, given := options.Get("id"); given {
		if bad := checkConstraintID(b, id); bad != nil {
			return bad[:1].MarkFatal()
		}
	}
	return nil
}

// checkConstraintID validates a user-supplied ID. It does not reserve the ID.
func checkConstraintID(b *edit.IDs, id string) report.List {
	if bad := edit.CheckID(id, "constraint id"); bad != nil {
		return bad
	}
	if b.Has(id) {
		return report.List{edit.AlreadyExists(id)}
	}
	return nil
}

// setElement builds a constraint element without its resource sets. If options has no ID, it derives one from the first
// three resources.
func setElement(b *edit.IDs, tag, kind string, sets []SetArg, options edit.Pairs) *cib.Element {
	e := cib.NewElement(tag)
	for _, o := range options {
		e.CreateAttr(o.Name, o.Value)
	}
	if id, given := options.Get("id"); given {
		b.Reserve(id)
		return e
	}
	var short []string
	for _, s := range sets {
		for _, r := range s.Resources {
			if len(short) < 3 && r != "" {
				short = append(short, r[:1]+r[len(r)-1:])
			}
		}
	}
	e.CreateAttr("id", b.Unique(kind+"_set_"+strings.Join(short, "")))
	return e
}

// addSets validates the sets, stopping at the first error. It then adds the sets to e and adds e to the CIB.
func addSets(b *edit.IDs, doc *cib.Document, e *cib.Element, sets []SetArg, allow Overrides, same func(a, b *cib.Element) bool) report.List {
	var out report.List
	for _, s := range sets {
		out = append(out, checkSet(doc, s, allow)...)
		if out.Failed() {
			return out
		}
	}
	return append(out, addChecked(b, doc, e, sets, allow, same)...)
}

func addChecked(b *edit.IDs, doc *cib.Document, e *cib.Element, sets []SetArg, allow Overrides, same func(a, b *cib.Element) bool) report.List {
	for _, s := range sets {
		set := cib.NewElement("resource_set")
		for _, o := range s.Options {
			if o.Name == "role" {
				o.Value = upgrade.RoleFor(doc, o.Value)
			}
			set.CreateAttr(o.Name, o.Value)
		}
		set.CreateAttr("id", b.Unique(cib.ID(e)+"_set"))
		for _, r := range s.Resources {
			set.AddChild(cib.NewElement("resource_ref", "id", r))
		}
		e.AddChild(set)
	}
	section := constraintSection(doc)
	var existing []*cib.Element
	for _, c := range section.SelectElements(e.Tag) {
		if len(c.SelectElements("resource_set")) > 0 && same(c, e) {
			existing = append(existing, c)
		}
	}
	section.AddChild(e)
	return duplicates(constraintLines(existing), allow.Duplicate)
}

func checkSet(doc *cib.Document, s SetArg, allow Overrides) report.List {
	out := checkSetOptions(s)
	if out != nil {
		return out
	}
	for _, id := range s.Resources {
		out = append(out, checkSetResource(doc, id, allow.InClone)...)
		if out.Failed() {
			break
		}
	}
	return out
}

func checkSetOptions(s SetArg) report.List {
	out := edit.CheckNames("set", s.Options, optionNames(SetOptions()), report.Never, false)
	return append(out, edit.CheckValues(s.Options, report.Never, false,
		edit.OneOf("action", OrderActions...), edit.BoolRule("require-all"), edit.OneOf("role", constraintRoles...), edit.BoolRule("sequential"))...)
}

// sameSets reports whether two constraints have the same resources in the same sets.
func sameSets(a, b *cib.Element) bool {
	key := func(e *cib.Element) string {
		var sets []string
		for _, s := range readSets(e) {
			sets = append(sets, strings.Join(s.Resources, "\x00"))
		}
		return strings.Join(sets, "\x01")
	}
	return key(a) == key(b)
}
