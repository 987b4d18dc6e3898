// Package report defines the messages that operations return for the administrator. A report has a severity, a stable
// code and a text, and may name an option that overrides it. Library packages return reports, and the CLI and the API
// present them.
//
// Reports correspond to the report items of pcs.
package report

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Severity classifies a report. Only Error makes an operation fail.
type Severity int

// Severities, which match those of pcs.
const (
	Info Severity = iota
	Deprecation
	Warning
	Error
)

// OverrideFlag is the command-line option that turns an error into a warning.
type OverrideFlag string

// Options that can override an error.
const (
	Never       OverrideFlag = ""
	Force       OverrideFlag = "--force"
	SkipOffline OverrideFlag = "--skip-offline"
	Yes         OverrideFlag = "--yes"
)

// Report is one message for the administrator.
type Report struct {
	Severity Severity
	Code     string       // stable, upper case: "INVALID_OPTIONS"
	Text     string       // without the severity prefix; may have several lines
	Node     string       // the node that the report is about, unless Text names it
	Override OverrideFlag `json:"Pass"`
	Fatal    bool         `json:"Alone"` // the error aborts the operation immediately, and no summary line follows it
	// PayloadJSON is the encoded Payload, or empty. It is a string so that reports stay comparable.
	PayloadJSON string
	// Unprefixed is Text without the positions that At has put before it, or empty if there are none.
	Unprefixed string `json:",omitempty"`
}

// Payload holds the machine-readable details of a report, under the keys that pcs uses for the report's code.
type Payload map[string]any

// With returns the report with a payload.
func (r Report) With(p Payload) Report {
	if data, err := json.Marshal(p); err == nil && len(p) > 0 {
		r.PayloadJSON = string(data)
	}
	return r
}

// At returns the report with its position in a file or a batch. prefix states the position for people, and the payload gets it under key.
func (r Report) At(prefix, key string, position int) Report {
	payload := r.Payload()
	payload[key] = position
	r.Text, r.Unprefixed = prefix+r.Text, cmp.Or(r.Unprefixed, r.Text)
	return r.With(payload)
}

// Payload returns the payload of the report. It is never nil.
func (r Report) Payload() Payload {
	p := Payload{}
	_ = json.Unmarshal([]byte(r.PayloadJSON), &p) // an empty string leaves p empty
	return p
}

// String renders the report as pcs prints it on stderr, without the newline.
func (r Report) String() string {
	text := r.Text
	if r.Node != "" {
		text = r.Node + ": " + text
	}
	switch r.Severity {
	case Error:
		if r.Override != Never {
			text += ", use " + string(r.Override) + " to override"
		}
		return "Error: " + text
	case Warning:
		return "Warning: " + text
	case Deprecation:
		return "Deprecation Warning: " + text
	}
	return text
}

// List holds the reports of one operation, in order.
type List []Report

// Failed reports whether the list contains an error.
func (l List) Failed() bool {
	for _, r := range l {
		if r.Severity == Error {
			return true
		}
	}
	return false
}

// NewError returns an error that cannot be overridden.
func NewError(code, text string) Report { return Report{Severity: Error, Code: code, Text: text} }

// Stop returns a fatal error, which aborts the operation immediately. pcs prints no summary line after such an error.
func Stop(code, text string) Report {
	return Report{Severity: Error, Code: code, Text: text, Fatal: true}
}

// NewWarning returns a warning.
func NewWarning(code, text string) Report { return Report{Severity: Warning, Code: code, Text: text} }

// NewInfo returns an informational message.
func NewInfo(code, text string) Report { return Report{Severity: Info, Code: code, Text: text} }

// NewDeprecation returns a deprecation warning.
func NewDeprecation(code, text string) Report {
	return Report{Severity: Deprecation, Code: code, Text: text}
}

// NewOverridable returns an error that flag can override. If overridden is true, it returns a warning with the same
// text instead.
func NewOverridable(code, text string, flag OverrideFlag, overridden bool) Report {
	if overridden {
		return Report{Severity: Warning, Code: code, Text: text}
	}
	return Report{Severity: Error, Code: code, Text: text, Override: flag}
}

// EndedFatally reports whether the last error in the list is fatal.
func (l List) EndedFatally() bool {
	for i := len(l) - 1; i >= 0; i-- {
		if l[i].Severity == Error {
			return l[i].Fatal
		}
	}
	return false
}

// MarkFatal marks all errors in the list as fatal, in place, and returns the list.
func (l List) MarkFatal() List {
	for i := range l {
		l[i].Fatal = l[i].Fatal || l[i].Severity == Error
	}
	return l
}

// Quote formats a list in the style of pcs: 'a', 'b'. It does not sort the list.
func Quote(items []string) string {
	quoted := make([]string, len(items))
	for i, w := range items {
		quoted[i] = "'" + w + "'"
	}
	return strings.Join(quoted, ", ")
}

// Capitalize returns text with its first letter in upper case.
func Capitalize(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}

// JoinAnd joins items as in a sentence: "a, b and c".
func JoinAnd(items []string) string {
	if last := len(items) - 1; last > 0 {
		return strings.Join(items[:last], ", ") + " and " + items[last]
	}
	return strings.Join(items, "")
}

// Count returns a number with its noun, such as "1 node" or "2 nodes".
func Count(n int, noun string) string { return strconv.Itoa(n) + " " + Plural(n, noun) }

// Plural returns word if n is 1, and its regular plural otherwise.
func Plural(n int, word string) string {
	switch {
	case n == 1:
		return word
	case strings.HasSuffix(word, "s"):
		return word + "es"
	}
	return word + "s"
}

// FinalErrors returns the errors, without their hints at an override. It is for a command that consists of other ones, and lacks their options.
func (l List) FinalErrors() (out List) {
	for _, r := range l {
		if r.Override = Never; r.Severity == Error {
			out = append(out, r)
		}
	}
	return out
}
