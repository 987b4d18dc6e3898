package statuscmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/checkup"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/doctor"
)

// AcceptFindings records that findings of "pcs doctor" are accepted, or removes those records.
type AcceptFindings struct {
	Findings []string // each is CODE:OBJECT, or CODE for a finding about the whole cluster
	Reason   string
	Remove   bool
}

// Run implements Change.
func (r AcceptFindings) Run(ctx context.Context, env command.Env) error {
	findings, err := ParseFindings(r.Findings)
	switch {
	case err != nil:
		return err
	case len(findings) == 0:
		return command.Errorf("REQUIRED_OPTIONS_ARE_MISSING", nil, "Name a finding, such as file-differs:web")
	case r.Remove:
		return env.EditCIB(ctx, func(doc *cib.Document) report.List { return checkup.UnacceptFindings(doc, findings) })
	case strings.TrimSpace(r.Reason) == "":
		return command.Errorf("REQUIRED_OPTIONS_ARE_MISSING", nil, "A reason is required to accept a finding")
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		c, err := model.UnpackConfiguration(doc.Copy(), env.Clock().Unix())
		if err != nil {
			return report.List{report.Stop("CIB_LOAD_ERROR", "Unable to read the CIB: "+err.Error())}
		}
		for _, a := range findings {
			if a.Object == "" && !slices.Contains(doctor.ClusterWideCodes, a.Code) {
				return report.List{report.Stop("REQUIRED_OPTIONS_ARE_MISSING",
					"Name the resource or node for which '"+a.String()+"' is accepted, as in "+a.String()+":NAME")}
			}
			if a.Object != "" && c.Find(a.Object) == nil && c.Node(a.Object) == nil {
				return report.List{report.Stop("ID_NOT_FOUND", "'"+a.Object+"' is neither a resource nor a node")}
			}
		}
		return checkup.AcceptFindings(doc, findings, r.Reason)
	})
}

var _ = command.Declare(command.Plain, func(r *AcceptFindings) command.Descriptor {
	return command.Descriptor{
		Print: r.print,
		API: []command.API{
			command.NewAPI("doctor.accept", auth.Full, param.IDs("findings", &r.Findings), param.Text("comment", &r.Reason)),
			command.NewAPI("doctor.unaccept", auth.Full, param.IDs("findings", &r.Findings), command.SetParam(&r.Remove, true)),
		},
	}
})

// parseAcceptance results in an AcceptFindings if "pcs doctor" has the option --accept or --unaccept.
func parseAcceptance(_ context.Context, in *command.Input) error {
	modes := in.Given("--accept", "--unaccept")
	if len(modes) == 0 {
		return nil
	}
	if len(modes) > 1 || len(in.Given("--fix", "--skip-agents", "--ignore", "--output-format")) > 0 {
		return grammar.Fail(
			"--accept and --unaccept cannot be combined with each other, or with the options of the checks")
	}
	findings, _ := in.Value(modes[0])
	r := AcceptFindings{Findings: splitList(findings), Remove: modes[0] == "--unaccept"}
	if !r.Remove {
		if r.Reason, _ = in.Value("--reason"); strings.TrimSpace(r.Reason) == "" {
			return grammar.Fail("--accept needs a reason. Add it with --reason")
		}
	}
	return in.ResultIn(r)
}

// splitList returns the items of a comma-separated list.
func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' })
}

func (r *AcceptFindings) print() command.Line {
	return command.NewLine("doctor").Option(command.Choose(r.Remove, "--unaccept", "--accept"), strings.Join(r.Findings, ",")).Option("--reason", r.Reason)
}

// ParseFindings parses names of the form CODE or CODE:OBJECT.
func ParseFindings(names []string) ([]doctor.Acceptance, error) {
	var findings []doctor.Acceptance
	for _, name := range names {
		a, known := doctor.ParseAcceptance(name)
		if !known {
			return nil, command.Errorf("INVALID_OPTION_VALUE", nil,
				"'%s' is not a valid finding code. 'pcs doctor' prints the code of each finding in brackets", a.Code)
		}
		findings = append(findings, a)
	}
	return findings, nil
}
