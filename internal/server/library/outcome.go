package library

import (
	"cmp"
	"slices"

	"gpcs/internal/admin/command"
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
		c := Report{Severity: Severity{Level: levels[r.Severity]}, Message: Message{cmp.Or(r.Code, codeGeneric), r.Text, r.Payload()}}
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

func invalidPayload(err error) Outcome {
	return failure(report.NewError("COMMAND_INVALID_PAYLOAD", "Invalid command payload: "+err.Error()).With(report.Payload{"reason": err.Error()}))
}
