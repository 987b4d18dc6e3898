package library

import (
	"cmp"
	"errors"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
)

// Command results, named as in the task_finish_type field of API v2.
const (
	Success   = "SUCCESS"
	Fail      = "FAIL"
	Exception = "UNHANDLED_EXCEPTION"
)

// Report codes of this package.
const (
	CodeNotAuthorized = "NOT_AUTHORIZED"
	CodeBusy          = "TOO_MANY_COMMANDS"
	// codeGeneric is the code of a report that has no specific code.
	codeGeneric = "COMMAND_SAID"
)

// Outcome is the result of a command.
type Outcome struct {
	Finish  string
	Reports []Report // never nil
	Result  any
}

// Error returns the message of the report with the given code, if the command failed and has such a report.
func (o Outcome) Error(code string) (message string, found bool) {
	i := slices.IndexFunc(o.Reports, func(r Report) bool { return r.Message.Code == code })
	if o.Finish != Fail || i < 0 {
		return "", false
	}
	return o.Reports[i].Message.Message, true
}

// Report is a report in the form of API v1 and v2.
type Report struct {
	Severity Severity          `json:"severity"`
	Message  Message           `json:"message"`
	Context  map[string]string `json:"context"`

	source report.Report
}

// Severity is the level of a report and the force flag that overrides it.
type Severity struct {
	Level     string  `json:"level"`
	ForceCode *string `json:"force_code"`
}

// Message is the content of a report.
type Message struct {
	Code    string         `json:"code"`
	Message string         `json:"message"`
	Payload report.Payload `json:"payload"`
}

var (
	levels     = map[report.Severity]string{report.Info: "INFO", report.Deprecation: "DEPRECATION", report.Warning: "WARNING", report.Error: "ERROR"}
	forceFlags = map[report.OverrideFlag]string{
		report.Force: command.FlagForce, report.SkipOffline: command.FlagSkipOffline,
	}
)

func convertReports(reports report.List) []Report {
	converted := []Report{}
	for _, r := range reports {
		c := Report{source: r, Severity: Severity{Level: levels[r.Severity]}, Message: Message{cmp.Or(r.Code, codeGeneric), r.Text, r.Payload()}}
		if flag, ok := forceFlags[r.Override]; ok {
			c.Severity.ForceCode = &flag
		}
		if r.Node != "" {
			c.Context = map[string]string{"node": r.Node}
		}
		converted = append(converted, c)
	}
	return converted
}

func failure(r report.Report) Outcome {
	return Outcome{Finish: Fail, Reports: convertReports(report.List{r})}
}

func exception() Outcome { return Outcome{Finish: Exception, Reports: []Report{}} }

// UnknownCommand returns the outcome for a name that is not a command.
func UnknownCommand(name string) Outcome {
	return failure(report.NewError("COMMAND_UNKNOWN", "Unknown command '"+name+"'").With(report.Payload{"command": name}))
}

func invalidPayload(c Command, err error) Outcome {
	r := payloadReport(c, err)
	out := failure(r.With(report.Payload{"reason": err.Error()})) // the payload of pcs
	out.Reports[0].source = r
	return out
}

// payloadReport returns the report for invalid parameters. Its unprefixed text names a parameter by its label in a form.
func payloadReport(c Command, err error) report.Report {
	r := report.NewError("COMMAND_INVALID_PAYLOAD", "Invalid command payload: "+err.Error())
	r.Unprefixed = err.Error()
	invalid, ok := errors.AsType[*param.Error](err)
	if !ok {
		return r
	}
	label := invalid.Name
	if i := slices.IndexFunc(c.Parameters, func(p api.CommandParameter) bool { return p.Name == invalid.Name }); i >= 0 {
		label = c.Parameters[i].Label
	}
	if r.Unprefixed = "The value of '" + label + "' is not valid"; invalid.IsMissing {
		r.Unprefixed = "Enter a value for '" + label + "'"
	}
	return r.With(report.Payload{"option_name": invalid.Name})
}

// Refusals returns the errors of the outcome.
func (o Outcome) Refusals() (list []api.Refusal) {
	for _, r := range o.Reports {
		if r.source.Severity == report.Error {
			list = append(list, api.RefusalOf(r.source))
		}
	}
	return list
}
