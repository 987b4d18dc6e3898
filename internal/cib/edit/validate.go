package edit

import (
	"fmt"
	"sort"
	"strconv"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
)

// IsAre returns "is" if n is 1, and "are" otherwise.
func IsAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// QuoteSorted formats words for a message: quoted, sorted and without duplicates.
func QuoteSorted(words []string) string {
	sorted := append([]string{}, words...)
	sort.Strings(sorted)
	kept := sorted[:0]
	for i, w := range sorted {
		if i == 0 || w != sorted[i-1] {
			kept = append(kept, w)
		}
	}
	return report.Quote(kept)
}

// optionKind returns kind followed by a space, to precede "option" in a message. It returns "" if kind is empty.
func optionKind(kind string) string {
	if kind == "" {
		return ""
	}
	return kind + " "
}

// InvalidOptions reports invalid option names and lists the allowed ones.
func InvalidOptions(kind string, bad, allowed []string, override report.OverrideFlag, overridden bool) report.Report {
	list := "there are no options allowed"
	if len(allowed) > 0 {
		list = "allowed options are: " + QuoteSorted(allowed)
	}
	if len(allowed) == 1 {
		list = "allowed option is " + QuoteSorted(allowed)
	}
	colon := ""
	if len(bad) > 1 {
		colon = ":"
	}
	text := fmt.Sprintf("invalid %s%s%s %s, %s", optionKind(kind), report.Plural(len(bad), "option"), colon, QuoteSorted(bad), list)
	return report.NewOverridable("INVALID_OPTIONS", text, override, overridden).With(report.Payload{
		"option_names": sortedNames(bad), "allowed": sortedNames(allowed), "option_type": kind, "allowed_patterns": []string{},
	})
}

// CheckNames reports the names in pairs that are not in allowed.
func CheckNames(kind string, pairs Pairs, allowed []string, override report.OverrideFlag, overridden bool) report.List {
	ok := map[string]bool{}
	for _, a := range allowed {
		ok[a] = true
	}
	var bad []string
	for _, p := range pairs {
		if !ok[p.Name] {
			bad = append(bad, p.Name)
		}
	}
	if bad == nil {
		return nil
	}
	return report.List{InvalidOptions(kind, bad, allowed, override, overridden)}
}

// MissingOptions reports that required options are missing.
func MissingOptions(kind string, missing []string, override report.OverrideFlag, overridden bool) report.Report {
	text := fmt.Sprintf("required %s%s %s %s missing", optionKind(kind), report.Plural(len(missing), "option"), QuoteSorted(missing), IsAre(len(missing)))
	return report.NewOverridable("REQUIRED_OPTIONS_ARE_MISSING", text, override, overridden).
		With(report.Payload{"option_names": sortedNames(missing), "option_type": kind})
}

// ExclusiveOptions reports that only one of the named options can be used.
func ExclusiveOptions(kind string, names []string) report.Report {
	return report.NewError("MUTUALLY_EXCLUSIVE_OPTIONS",
		fmt.Sprintf("Only one of %soptions %s can be used", optionKind(kind), andQuoted(names))).
		With(report.Payload{"option_names": sortedNames(names), "option_type": kind})
}

// andQuoted returns names quoted and sorted, with "and" before the last one.
func andQuoted(names []string) string {
	sorted := append([]string{}, names...)
	sort.Strings(sorted)
	if len(sorted) < 2 {
		return report.Quote(sorted)
	}
	return report.Quote(sorted[:len(sorted)-1]) + " and " + report.Quote(sorted[len(sorted)-1:])
}

// InvalidValue reports an invalid option value. hint describes the expected format.
func InvalidValue(name, value, hint string, override report.OverrideFlag, overridden bool) report.Report {
	return report.NewOverridable("INVALID_OPTION_VALUE", fmt.Sprintf("'%s' is not a valid %s value, use %s", value, name, hint), override, overridden).
		With(report.Payload{"option_name": name, "option_value": value, "allowed_values": hint, "cannot_be_empty": false})
}

// EmptyValue reports that an option value must not be empty.
func EmptyValue(name, hint string, override report.OverrideFlag, overridden bool) report.Report {
	text := name + " cannot be empty"
	if hint != "" {
		text += ", use " + hint
	}
	return report.NewOverridable("INVALID_OPTION_VALUE", text, override, overridden).
		With(report.Payload{"option_name": name, "option_value": "", "allowed_values": hint, "cannot_be_empty": true})
}

// Descriptions of value formats, worded as in pcs.
const (
	hintTime        = "time interval (e.g. 1, 2s, 3m, 4h, ...)"
	hintBool        = "a boolean value: " + BoolWords
	BoolWords       = "'0', '1', 'false', 'true'"
	HintPositive    = "a positive integer"
	HintNonNegative = "a non-negative integer"
	hintPort        = "a port number (1..65535)"
)

// ValueRule validates the value of the option named by Name. Hint describes the expected format.
type ValueRule struct {
	Name string
	Ok   func(string) bool
	Hint string
}

// CheckValues applies each rule, in order, to the pair with the same name. It skips the rules for absent options.
func CheckValues(pairs Pairs, override report.OverrideFlag, overridden bool, rules ...ValueRule) report.List {
	var out report.List
	for _, r := range rules {
		if v, given := pairs.Get(r.Name); given && !r.Ok(v) {
			out = append(out, InvalidValue(r.Name, v, r.Hint, override, overridden))
		}
	}
	return out
}

// OneOf returns a rule that accepts only the given values.
func OneOf(name string, values ...string) ValueRule {
	return ValueRule{name, func(v string) bool {
		for _, w := range values {
			if v == w {
				return true
			}
		}
		return false
	}, QuoteSorted(values)}
}

// BoolRule returns a rule that accepts the booleans that pcs accepts.
func BoolRule(name string) ValueRule { return ValueRule{name, IsPcsBool, hintBool} }

// TimeRule returns a rule that accepts a time interval.
func TimeRule(name string) ValueRule {
	return ValueRule{name, func(v string) bool { _, ok := Seconds(v); return ok }, hintTime}
}

// PositiveRule returns a rule that accepts a positive integer.
func PositiveRule(name string) ValueRule {
	return ValueRule{name, func(v string) bool { n, err := strconv.Atoi(v); return err == nil && n > 0 }, HintPositive}
}

// NonNegativeRule returns a rule that accepts a non-negative integer.
func NonNegativeRule(name string) ValueRule {
	return ValueRule{name, func(v string) bool { n, err := strconv.Atoi(v); return err == nil && n >= 0 }, HintNonNegative}
}

// PortRule returns a rule that accepts a TCP or UDP port number.
func PortRule(name string) ValueRule {
	return ValueRule{name, func(v string) bool { n, err := strconv.Atoi(v); return err == nil && n > 0 && n < 65536 }, hintPort}
}

// IsPcsBool reports whether the validators of pcs accept v as a boolean.
func IsPcsBool(v string) bool {
	switch strings.ToLower(v) {
	case "0", "1", "false", "true":
		return true
	}
	return false
}

var scoreForm = lazyregexp.Of(`^[+-]?((\d+)|(INFINITY))$`)

// IsScore reports whether v is an integer or INFINITY, with an optional sign.
func IsScore(v string) bool { return scoreForm().MatchString(strings.TrimSpace(v)) }

var timeUnits = map[string]int64{"": 1, "s": 1, "sec": 1, "m": 60, "min": 60, "h": 3600, "hr": 3600}

var timeForm = lazyregexp.Of(`^(\d+)(s|sec|m|min|h|hr|)$`)

// Seconds parses a time interval in pcs syntax, such as "10", "10s" or "2min", and returns it in seconds. Like pcs, it
// rejects other formats that Pacemaker accepts, such as "500ms" and "PT10S".
func Seconds(v string) (int64, bool) {
	m := timeForm().FindStringSubmatch(v)
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(m[1], 10, 64)
	return n * timeUnits[m[2]], err == nil
}
