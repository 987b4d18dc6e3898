package doctor

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// AcceptedSetID is the ID of the cluster property set that records the accepted findings. The name of each pair is an
// Acceptance.Key, and its value is the reason. The scheduler ignores the set, and so does Pacemaker's.
const AcceptedSetID = "gpcs-accepted-findings"

// Acceptance identifies a finding for one resource or node. Object is empty for a finding about the whole cluster.
type Acceptance struct {
	Code   Code
	Object string
}

// ClusterWideCodes lists the codes of the findings that can be about the whole cluster, and then have no object.
var ClusterWideCodes = []Code{
	Failback, FenceRace, FencingDisabled, Maintenance, NodeUnknown, OptionIgnored, QuorumIgnored, RecoveryLimited,
	RecoveryUnsafe, RuleIneffective, TimeoutUnsafe, VotesMismatch,
}

// ParseAcceptance parses CODE or CODE:OBJECT. It returns false if the code is unknown.
func ParseAcceptance(text string) (Acceptance, bool) {
	code, object, _ := strings.Cut(text, ":")
	return Acceptance{Code(code), object}, slices.Contains(Codes, Code(code))
}

// String returns the form that ParseAcceptance reads.
func (a Acceptance) String() string { return strings.TrimSuffix(string(a.Code)+":"+a.Object, ":") }

// Key returns the name under which the CIB records a.
func (a Acceptance) Key() string { return keyPrefix + a.String() }

const keyPrefix = "gpcs-accepted:"

// acceptances maps the keys of the accepted findings to the reasons.
type acceptances map[string]string

func readAcceptances(doc *cib.Document) acceptances {
	all := acceptances{}
	if set := AcceptedSet(doc); set != nil {
		for _, p := range edit.NvsetPairs(set) {
			all[p.Name] = p.Value
		}
	}
	return all
}

// AcceptedSet returns the property set with the accepted findings, or nil.
func AcceptedSet(doc *cib.Document) *cib.Element {
	for _, set := range cib.PropertySets(doc) {
		if cib.ID(set) == AcceptedSetID {
			return set
		}
	}
	return nil
}

// split returns the objects for which f is not accepted, and the reasons for the others.
func (all acceptances) split(f Finding) (rest, reasons []string) {
	for _, object := range f.objects() {
		if reason := all[Acceptance{f.Code, object}.Key()]; reason != "" {
			reasons = appendNew(reasons, reason)
		} else {
			rest = append(rest, object)
		}
	}
	return rest, reasons
}

// unused returns a note for each acceptance that matches none of the findings.
func (all acceptances) unused(findings []Finding) (notes []Finding) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		a, _ := ParseAcceptance(strings.TrimPrefix(key, keyPrefix))
		if slices.ContainsFunc(findings, func(f Finding) bool { return f.Code == a.Code && slices.Contains(f.objects(), a.Object) }) {
			continue
		}
		f := newFinding(Note, a.Code, "Not found at present, but it would not be reported").withEvidence("the CIB records that it is accepted").
			withFix("pcs doctor --unaccept %s", shellWord(a.String()))
		if slices.ContainsFunc(findings, func(f Finding) bool { return f.Code == a.Code && slices.Contains(f.objects(), "") }) {
			f = newFinding(Note, a.Code, "The acceptance for %s has no effect, because the finding is about the whole cluster", a.Object).
				withEvidence("only 'pcs doctor --accept %s' accepts that finding", a.Code).withFix("pcs doctor --unaccept %s", shellWord(a.String()))
		}
		if i := slices.IndexFunc(findings, func(f Finding) bool { return f.Code == a.Code && slices.Contains(f.Nodes, a.Object) }); i >= 0 {
			f = newFinding(Note, a.Code, "The acceptance for %s has no effect, because the finding is about a resource", a.Object).
				withEvidence("only 'pcs doctor --accept %s' accepts that finding", acceptancesOf(findings[i])).
				withFix("pcs doctor --unaccept %s", shellWord(a.String()))
		}
		f.Objects, f.Reason = strings.Fields(a.Object), all[key]
		notes = append(notes, f)
	}
	return notes
}

// acceptancesOf returns the argument of --accept that accepts f.
func acceptancesOf(f Finding) string {
	var list []string
	for _, object := range f.objects() {
		list = append(list, Acceptance{f.Code, object}.String())
	}
	return shellWord(strings.Join(list, ","))
}
