package compare

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// This file has the rules for the results of operator commands.

func isDeleteMissingAttribute(s *step, d Difference) bool {
	return s.runs("--meta -d") && d == Difference{Key{ExitStatus, ""}, "105", "0"}
}

func isAttributeOfDownNode(s *step, d Difference) bool {
	name, node := d.instance()
	isSetByOperator := name == "link" || name == "standby"
	return d.Aspect == Attribute && d.Real == "" && isSetByOperator && !s.gpcs.facts.has(node, "online") ||
		d.Aspect == Node && d.Real == "" && d.Gpcs == "standby" && s.gpcs.facts[Key{Attribute, "standby@" + d.Subject}] != ""
}

func isMoveErrorStatus(s *step, d Difference) bool {
	return s.runs("crm_resource --move") && d == Difference{Key{ExitStatus, ""}, "109", "108"}
}

// isMoveThatReturns reports whether gpcs refused a move that the real stack ran, reverted and reported as failed.
func isMoveThatReturns(s *step, d Difference) bool {
	status := Key{ExitStatus, ""}
	return s.runs("pcs resource move ") && s.real.facts[status] == "1" && s.gpcs.facts[status] == "1" &&
		len(s.gpcs.calls) == 0 && s.samePlacement() && (d.Aspect == Calls || d.Aspect == Notifications)
}

// isSwitchoverTried reports whether gpcs promoted another instance for a move that pcs refused after simulating it.
func isSwitchoverTried(s *step, _ Difference) bool {
	return s.runs("pcs resource move ") && s.real.facts[Key{ExitStatus, ""}] == "1" && len(s.real.calls) == 0 &&
		strings.Contains(s.real.output, "Unable to ensure that moved resource") &&
		slices.ContainsFunc(s.gpcs.calls, func(c call) bool { return c.action == "promote" })
}

// isRestartWithoutEffect reports whether gpcs refused a restart for which the real stack reported success without
// stopping anything.
func isRestartWithoutEffect(s *step, d Difference) bool {
	return s.runs("pcs resource restart") && d == Difference{Key{ExitStatus, ""}, "0", "1"} && len(s.real.calls) == 0
}

func isEmptyMetaAttributes(s *step, d Difference) bool {
	if d.Aspect != Configuration || d.Real != "<>" || d.Gpcs != "" || !strings.HasSuffix(d.Subject, "-meta_attributes]") {
		return false
	}
	for subject := range s.real.facts.subjects(Configuration) {
		if strings.HasPrefix(subject, d.Subject+"/") {
			return false
		}
	}
	return true
}

func isMoveToCurrentNode(s *step, d Difference) bool {
	if !s.runs("pcs resource move-with-constraint") || len(s.Argv) < 5 || !strings.Contains(s.real.output, "already exists") {
		return false
	}
	return d == Difference{Key{ExitStatus, ""}, "1", "0"} ||
		d.Key == Key{Configuration, "/constraints/rsc_location[cli-prefer-" + s.Argv[3] + "]"}
}

// isProbeAfterCleanup accepts a probe by gpcs on a node where the real stack starts the resource at once, or removes
// only the fail count.
func isProbeAfterCleanup(s *step, d Difference) bool {
	if d.Aspect != Probes || d.Real != "" || !s.runs("cleanup") {
		return false
	}
	resource, node := d.instance()
	for subject := range s.real.before.subjects(Attribute) {
		if strings.HasPrefix(subject, "fail-count-"+resource+"#") && strings.HasSuffix(subject, "@"+node) {
			return true
		}
	}
	return strings.HasPrefix(s.real.facts[Key{Calls, d.Subject}], "start@")
}

// isRestartAfterMigration accepts the restarts that follow if a cleanup removes the history on the target of a
// completed live migration. The real stack then treats the migration as unfinished.
func isRestartAfterMigration(s *step, d Difference) bool {
	if !s.runs("cleanup") && !s.runs("refresh") || d.Aspect != Calls && d.Aspect != Notifications || d.Gpcs != "" || !s.samePlacement() {
		return false
	}
	return slices.ContainsFunc(s.real.docBefore.Root().FindElements("status//lrm_rsc_op[@operation='migrate_to']"), func(op *cib.Element) bool {
		resource := cib.ID(op.Parent())
		return s.real.ran(resource, "probe") && s.real.ran(resource, "stop")
	})
}

// isRestartBeforeProbe accepts the restart of a resource that is ordered after a promotion, if the real stack stopped
// it although a probe then found the promoted instance.
func isRestartBeforeProbe(s *step, d Difference) bool {
	resource, _ := d.instance()
	if !s.runs("cleanup") && !s.runs("refresh") || d.Aspect != Calls && d.Aspect != Notifications || d.Gpcs != "" || !s.samePlacement() {
		return false
	}
	foundPromoted := slices.ContainsFunc(s.real.calls, func(c call) bool { return c.action == "probe" && c.status == "8" && c.resource != resource })
	return foundPromoted && s.real.doc.Configuration().FindElement("constraints/rsc_order[@first-action='promote']") != nil && s.skipsRestart(resource)
}

// isDisabledByFailedDelete reports whether a failed pcs resource delete has left target-role=Stopped behind on the real
// stack only.
func isDisabledByFailedDelete(s *step, d Difference) bool {
	if !s.runs("pcs resource delete") || s.real.facts[Key{ExitStatus, ""}] == "0" || d.Aspect != Configuration || d.Gpcs != "" {
		return false
	}
	return d.Real == "<name=target-role value=Stopped>" || d.Real == "<>" && strings.Contains(d.Subject, "/meta_attributes[")
}
