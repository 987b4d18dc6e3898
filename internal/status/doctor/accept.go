package doctor

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/status/finding"
)

// AcceptedSetID is the ID of the cluster property set that records the accepted findings. The name of each pair is an
// Acceptance.Key, and its value is the reason. The scheduler ignores the set, and so does Pacemaker's.
const AcceptedSetID = "gpcs-accepted-findings"

// Acceptance identifies a finding for one resource or node. Object is empty for a finding about the whole cluster.
type Acceptance struct {
	Code   finding.Code
	Object string
}

// ClusterWideCodes lists the codes of the findings that can be about the whole cluster, and then have no object.
var ClusterWideCodes = []finding.Code{
	finding.Failback, finding.FenceRace, finding.FencingDisabled, finding.Maintenance, finding.NodeUnknown, finding.OptionIgnored,
	finding.QuorumIgnored, finding.RecoveryLimited,
	finding.RecoveryUnsafe, finding.RuleIneffective, finding.TimeoutUnsafe, finding.VotesMismatch,
}

// ParseAcceptance parses CODE or CODE:OBJECT. It returns false if the code is unknown.
func ParseAcceptance(text string) (Acceptance, bool) {
	code, object, _ := strings.Cut(text, ":")
	return Acceptance{finding.Code(code), object}, slices.Contains(finding.DoctorCodes, finding.Code(code))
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
func (all acceptances) split(f finding.Finding) (rest, reasons []string) {
	for _, object := range f.Subjects() {
		if reason := all[Acceptance{f.Code, object}.Key()]; reason != "" {
			reasons = appendNew(reasons, reason)
		} else {
			rest = append(rest, object)
		}
	}
	return rest, reasons
}

// unused returns a note for each acceptance that matches none of the findings.
func (all acceptances) unused(findings []finding.Finding) (notes []finding.Finding) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		a, _ := ParseAcceptance(strings.TrimPrefix(key, keyPrefix))
		if slices.ContainsFunc(findings, func(f finding.Finding) bool { return f.Code == a.Code && slices.Contains(f.Subjects(), a.Object) }) {
			continue
		}
		f := finding.New(finding.Note, a.Code, "Not found at present, but it would not be reported").WithEvidence("the CIB records that it is accepted").
			WithFix("pcs doctor --unaccept %s", shellWord(a.String()))
		if slices.ContainsFunc(findings, func(f finding.Finding) bool { return f.Code == a.Code && slices.Contains(f.Subjects(), "") }) {
			f = finding.New(finding.Note, a.Code, "The acceptance for %s has no effect, because the finding is about the whole cluster", a.Object).
				WithEvidence("only 'pcs doctor --accept %s' accepts that finding", a.Code).WithFix("pcs doctor --unaccept %s", shellWord(a.String()))
		}
		if i := slices.IndexFunc(findings, func(f finding.Finding) bool { return f.Code == a.Code && slices.Contains(f.Nodes, a.Object) }); i >= 0 {
			f = finding.New(finding.Note, a.Code, "The acceptance for %s has no effect, because the finding is about a resource", a.Object).
				WithEvidence("only 'pcs doctor --accept %s' accepts that finding", acceptancesOf(findings[i])).
				WithFix("pcs doctor --unaccept %s", shellWord(a.String()))
		}
		f.Objects, f.Reason = strings.Fields(a.Object), all[key]
		notes = append(notes, f)
	}
	return notes
}

// acceptancesOf returns the argument of --accept that accepts f.
func acceptancesOf(f finding.Finding) string {
	var list []string
	for _, object := range f.Subjects() {
		list = append(list, Acceptance{f.Code, object}.String())
	}
	return shellWord(strings.Join(list, ","))
}

// IsAccepted reports whether the administrator has accepted the finding that corresponds to o.
func IsAccepted(doc *cib.Document, o api.StartObstacle) bool {
	all := readAcceptances(doc)
	codes := map[string][]finding.Code{api.ProblemInvalid: {finding.ValidationFailed}, api.ProblemUnit: {finding.UnitUnusable},
		api.ProblemProgram:   {finding.ProgramMissing, finding.AgentMissing},
		api.ProblemUnitNeeds: {finding.UnitUnusable}, api.ProblemInterface: {finding.VirtualIPNoInterface}}
	return slices.ContainsFunc(codes[o.Kind], func(code finding.Code) bool { return all[Acceptance{code, o.Resource}.Key()] != "" })
}
