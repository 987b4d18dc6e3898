package grammar

import (
	"slices"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// ParsePairs parses name=value arguments. A name may be repeated only with the same value.
func ParsePairs(args []string) (edit.Pairs, error) {
	var pairs edit.Pairs
	values := map[string][]string{}
	for _, w := range args {
		name, value, err := SplitPair(w)
		if err != nil {
			return nil, err
		}
		if _, seen := values[name]; !seen {
			pairs = append(pairs, edit.Pair{Name: name, Value: value})
		}
		if !slices.Contains(values[name], value) {
			values[name] = append(values[name], value)
		}
	}
	for _, p := range pairs {
		if v := values[p.Name]; len(v) > 1 {
			slices.Sort(v)
			last := len(v) - 1
			return nil, Fail("duplicate option '%s' with different values %s and '%s'", p.Name, report.Quote(v[:last]), v[last])
		}
	}
	return pairs, nil
}

// AllowedPairs is like ParsePairs, but rejects names that are not in allowed.
func AllowedPairs(args []string, allowed ...string) (edit.Pairs, error) {
	var unknown []string
	for _, w := range args {
		name, _, err := SplitPair(w)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(allowed, name) && !slices.Contains(unknown, name) {
			unknown = append(unknown, name)
		}
	}
	if unknown != nil {
		slices.Sort(unknown)
		return nil, Fail("Unknown %s %s", report.Plural(len(unknown), "option"), report.Quote(unknown))
	}
	return ParsePairs(args)
}

// ParseNonEmptyPairs parses name=value arguments for constraints between two resources. It rejects empty values.
// Repeated names are kept in order, and the last value takes precedence.
func ParseNonEmptyPairs(args []string) (edit.Pairs, error) {
	var pairs edit.Pairs
	for _, w := range args {
		name, value, err := SplitPair(w)
		if err != nil {
			return nil, err
		}
		if value == "" {
			return nil, Fail("value of '%s' option is empty", name)
		}
		pairs = append(pairs, edit.Pair{Name: name, Value: value})
	}
	return pairs, nil
}

// SplitPair parses one name=value argument.
func SplitPair(arg string) (name, value string, err error) {
	name, value, found := strings.Cut(arg, "=")
	switch {
	case !found:
		err = Fail("missing value of '%s' option", arg)
	case name == "":
		err = Fail("missing key in '%s' option", arg)
	}
	return name, value, err
}

// UniqueArgs returns an error if an argument occurs more than once.
func UniqueArgs(args []string) error {
	var duplicates []string
	for i, w := range args {
		if slices.Contains(args[:i], w) && !slices.Contains(duplicates, w) {
			duplicates = append(duplicates, w)
		}
	}
	if duplicates == nil {
		return nil
	}
	slices.Sort(duplicates)
	return Fail("duplicate %s: %s", report.Plural(len(duplicates), "argument"), report.Quote(duplicates))
}

// Loose returns the name=value pairs in args and ignores all other arguments. If a name is repeated, the last value
// takes precedence.
func Loose(args []string) edit.Pairs {
	var pairs edit.Pairs
	for _, w := range args {
		if name, value, found := strings.Cut(w, "="); found {
			pairs = pairs.With(name, value)
		}
	}
	return pairs
}

// ParseMap is like ParsePairs, but returns a map.
func ParseMap(args []string) (map[string]string, error) {
	pairs, err := ParsePairs(args)
	if err != nil {
		return nil, err
	}
	m := map[string]string{}
	for _, p := range pairs {
		m[p.Name] = p.Value
	}
	return m, nil
}

// ResourceAndOptions parses "[<id>] name=value...". It rejects names that are not in allowed.
func ResourceAndOptions(args []string, allowed ...string) (string, map[string]string, error) {
	id := ""
	if len(args) > 0 && !strings.Contains(args[0], "=") {
		id, args = args[0], args[1:]
	}
	pairs, err := AllowedPairs(args, allowed...)
	if err != nil {
		return "", nil, err
	}
	options := map[string]string{}
	for _, p := range pairs {
		options[p.Name] = p.Value
	}
	return id, options, nil
}

var scorePattern = lazyregexp.Of(`^[+-]?(\d+|INFINITY)$`)

// IsScore reports whether an argument is an integer or INFINITY, with an optional sign.
func IsScore(arg string) bool { return scorePattern().MatchString(arg) }
