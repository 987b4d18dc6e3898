package option

import (
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
)

// Lookup returns the option with the given name from a table, and reports whether there is one.
func Lookup(table []Property, name string) (Property, bool) {
	if i := slices.IndexFunc(table, func(p Property) bool { return p.Name == name }); i >= 0 {
		return table[i], true
	}
	return Property{}, false
}

// Expected describes the valid values of the option if the cluster cannot parse text, and would therefore use the
// default. It returns "" if text is valid, or if the option's type accepts any text.
func (p Property) Expected(text string) string {
	if p.Own != nil {
		return p.expectedOwn(text)
	}
	isOneOf := func(values ...string) bool {
		return slices.ContainsFunc(values, func(v string) bool { return strings.EqualFold(v, text) })
	}
	_, isScore := value.Score(text)
	if strings.ContainsAny(text, "0123456789") { // the scheduler would read "1e3" as 1, but "100.0" as intended
		whole, fraction, _ := strings.Cut(text, ".")
		isScore = isScore && strings.Trim(whole, "+-0123456789 ") == "" && strings.Trim(fraction, "0 ") == ""
	}
	_, isDuration := value.Milliseconds(text)
	_, isISODuration := value.ReadDuration(text)
	switch {
	case isOneOf("", "default", "#default"), p.Name == "target-role" && isOneOf("Master", "Slave"):
	case strings.HasSuffix(p.Name, "-action") && isOneOf("poweroff"): // the old name of "off"
	case p.Type == "select" && !isOneOf(p.Values...):
		return report.Quote(p.Values)
	case p.Type == "boolean" && !value.IsBool(text):
		return "'true' or 'false'"
	case p.Type == "score" && !isScore:
		return "an integer or INFINITY"
	case p.Type == "integer" && !isScore:
		return "an integer"
	case (p.Type == "duration" || p.Type == "timeout") && !isDuration && !isISODuration:
		return "a duration such as 60s"
	}
	return ""
}

// expectedOwn implements Expected for an option of gpcs. A Reader skips the value "#default", and the word "default"
// selects the default like any other invalid value.
func (p Property) expectedOwn(text string) string {
	if text == "" || text == "#default" || p.Default != "" && strings.EqualFold(text, "default") || p.Own.Valid(text) {
		return ""
	}
	return p.Own.Expected()
}

// ExpectedOwn is like Property.Expected for the named option of a table, but returns "" unless gpcs defines the option.
func ExpectedOwn(table []Property, name, text string) string {
	if p, _ := Lookup(table, name); p.Own != nil {
		return p.expectedOwn(text)
	}
	return ""
}
