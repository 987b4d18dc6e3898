package resource

import (
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// AgentCheck runs the validate-all action of an agent on the instance attributes of a resource.
// The zero value runs nothing.
type AgentCheck struct {
	// Run returns whether the agent accepts the attributes, and its output.
	Run func(edit.Pairs) (ok bool, output string)
	// Strict makes a rejection an error, unless the caller allows invalid attributes. Otherwise it is a warning.
	Strict bool
}

// created validates the attributes of a new resource and returns the resulting reports.
func (c AgentCheck) created(attributes edit.Pairs, force bool) report.List {
	if c.Run == nil {
		return nil
	}
	ok, output := c.Run(attributes)
	switch {
	case ok:
		return nil
	case c.Strict && !force:
		return report.List{report.NewError("AGENT_SELF_VALIDATION_RESULT",
			"Validation result from agent (use --force to override):"+indentOutput(output))}
	}
	return append(c.defaultNotice(), report.NewWarning("AGENT_SELF_VALIDATION_RESULT", "Validation result from agent:"+indentOutput(output)))
}

// updated returns the reports for changed attributes. If the agent rejects the old attributes, the new ones are not
// checked, so that a broken resource can be fixed in several steps.
func (c AgentCheck) updated(before, after edit.Pairs, force bool) report.List {
	if c.Run == nil {
		return nil
	}
	ok, output := c.Run(before)
	if ok {
		return c.created(after, force)
	}
	return report.List{report.NewWarning("AGENT_SELF_VALIDATION_SKIPPED_UPDATED_RESOURCE_MISCONFIGURED",
		"The resource was misconfigured before the update, therefore agent self-validation will not be run for the updated "+
			"configuration. Validation output of the original configuration:"+indentOutput(output))}
}

// defaultNotice tells a user who did not request the validation why the agent ran. The text matches pcs.
func (c AgentCheck) defaultNotice() report.List {
	if c.Strict {
		return nil
	}
	return report.List{report.NewWarning("AGENT_SELF_VALIDATION_AUTO_ON_WITH_WARNINGS",
		"Validating resource options using the resource agent itself is enabled by default and produces warnings. "+
			"In a future version, this might be changed to errors. Specify --agent-validation to switch to the future behavior.")}
}

func indentOutput(output string) string {
	return "\n  " + strings.ReplaceAll(strings.TrimSpace(output), "\n", "\n  ")
}
