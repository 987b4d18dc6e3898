package api

import (
	"cmp"
	"strings"

	"gpcs/internal/base/report"
)

// Refusal is one reason why a command is rejected.
type Refusal struct {
	Text  string `json:"text"`
	Force string `json:"force,omitempty"` // the option that overrides the error, if any
	// Message is the error for a client that shows Force, Step and Line itself. It is omitted if it equals Text.
	Message string `json:"message,omitempty"`
	Step    int    `json:"step,omitempty"` // the step of a batch, counted from 1
	Line    int    `json:"line,omitempty"` // the line of a configuration file
	// Name and Value identify the rejected parameter or option, as far as they are known.
	Name  string `json:"name,omitempty"`
	Value string `json:"value,omitempty"`
}

// RefusalOf converts an error report.
func RefusalOf(r report.Report) Refusal {
	payload := r.Payload()
	number := func(key string) int { n, _ := payload[key].(float64); return int(n) }
	// first returns the first of the keys' values that is a string, or a list of one string.
	first := func(keys ...string) (found string) {
		for _, key := range keys {
			value := payload[key]
			if list, _ := value.([]any); len(list) == 1 {
				value = list[0]
			}
			text, _ := value.(string)
			found = cmp.Or(found, text)
		}
		return found
	}
	out := Refusal{Text: r.Text, Force: string(r.Override), Message: r.Unprefixed, Step: number("batch_step"), Line: number("line"),
		Name: first("option_name", "option_names")}
	if value := first("option_value", "id", "score", "node", "resource_id"); strings.Contains(r.Text, value) { // the text may mask a secret
		out.Value = value
	}
	return out
}
