package param

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/strict"
)

// Values holds the decoded JSON parameters of a call. Its methods keep the first error in Err, so that a request can be
// filled without a check after each field. The error messages match pcsd.
type Values struct {
	values map[string]any
	Err    error
	// Force and SkipOffline are the options of the native API. Force sets every override of the command.
	Force, SkipOffline bool
	// MayRunAgents reports whether an agent may be run with the caller's parameters. Agents run as root, so it reports
	// false if the user may not run the command, or if ACLs apply to the user. If it is nil, no agent is run.
	MayRunAgents func() bool
	// ValidationDenied is set if the call requires validation by an agent, but no agent may be run.
	ValidationDenied bool
}

// NewValues returns the members of a decoded JSON object. Any other value has no members.
func NewValues(object any) *Values {
	values, _ := object.(map[string]any)
	return &Values{values: values}
}

// RefuseUnknown records an error if an object within the named parameter has a member that is not one of known.
func (p *Values) RefuseUnknown(name string, object any, known ...string) {
	for _, member := range slices.Sorted(maps.Keys(NewValues(object).values)) {
		if !slices.Contains(known, member) {
			p.Fail(fmt.Errorf("unknown field %q in %q - should be one of: %s", member, name, strings.Join(known, ", ")))
		}
	}
}

// Raw returns a parameter as it was decoded, and whether it is present.
func (p *Values) Raw(name string) (value any, present bool) {
	value, present = p.values[name]
	return value, present
}

// Has reports whether a parameter is present and not null.
func (p *Values) Has(name string) bool { return p.values[name] != nil }

// Object returns the undecoded members of an object. kind describes the parameter in an error message.
func (p *Values) Object(name, kind string) map[string]any {
	return typed[map[string]any](p, name, kind)
}

// Fail records err, unless it is nil or an earlier error is recorded.
func (p *Values) Fail(err error) {
	if p.Err == nil {
		p.Err = err
	}
}

// WrongType records that a parameter is not of the expected kind.
func (p *Values) WrongType(name, kind string) {
	p.Fail(&Error{Name: name, text: fmt.Sprintf("wrong value type for field %q - should be %q", name, kind)})
}

// Require records an error if a parameter is empty.
func (p *Values) Require(name string, length int) {
	if length == 0 {
		p.FailEmpty(name)
	}
}

// FailEmpty records that a parameter is empty.
func (p *Values) FailEmpty(name string) {
	p.Fail(&Error{Name: name, IsMissing: true, text: fmt.Sprintf("field %q is empty", name)})
}

// Error is an error in the value of one parameter.
type Error struct {
	Name      string
	IsMissing bool // the value is absent or empty
	text      string
}

func (e *Error) Error() string { return e.text }

// AsText converts a string without NUL characters, or a number, to a string. It reports false for any other value.
func AsText(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, !strings.ContainsRune(v, 0)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), true
	}
	return "", false
}

// Text returns a string parameter, or "" if it is null or absent.
func (p *Values) Text(name string) string {
	v := p.values[name]
	s, ok := AsText(v)
	if !ok && v != nil {
		p.WrongType(name, "str")
	}
	return s
}

// ID returns a string parameter that must not be empty.
func (p *Values) ID(name string) string {
	s := p.Text(name)
	p.Require(name, len(s))
	return s
}

// typed returns a parameter as a value of type T, or the zero value if it is null or absent.
func typed[T any](p *Values, name, kind string) T {
	v, ok := p.values[name].(T)
	if !ok && p.values[name] != nil {
		p.WrongType(name, kind)
	}
	return v
}

// Bool returns a boolean parameter, or false if it is null or absent.
func (p *Values) Bool(name string) bool {
	return typed[bool](p, name, "bool")
}

// Duration returns a duration in the given range, or zero if the parameter is null, absent or empty.
func (p *Values) Duration(name string, valid strict.Duration) time.Duration {
	text := p.Text(name)
	d, ok := valid.Parse(text)
	if !ok && text != "" {
		p.WrongType(name, strings.TrimPrefix(valid.Expected(), "a "))
	}
	return d
}

// Seconds is like Duration, for any duration in whole seconds.
func (p *Values) Seconds(name string) time.Duration { return p.Duration(name, strict.Seconds) }

// Items returns the undecoded items of a list.
func (p *Values) Items(name string) []any { return typed[[]any](p, name, "list") }

// List returns a list of strings, none of which may be empty.
func (p *Values) List(name string) []string {
	var list []string
	for _, v := range p.Items(name) {
		s, ok := AsText(v)
		if !ok || s == "" {
			p.WrongType(name, "list of str")
		}
		list = append(list, s)
	}
	return list
}

// IDs returns a list of strings, and records an error if it is empty.
func (p *Values) IDs(name string) []string {
	list := p.List(name)
	p.Require(name, len(list))
	return list
}

// Pairs returns a parameter that is a JSON object of strings as name-value pairs, sorted by name.
func (p *Values) Pairs(name string) edit.Pairs {
	return p.PairsOf(name, typed[map[string]any](p, name, "dict"))
}

// RequiredPairs is like Pairs, but records an error if the object is empty.
func (p *Values) RequiredPairs(name string) edit.Pairs {
	pairs := p.Pairs(name)
	p.Require(name, len(pairs))
	return pairs
}

// PairsOf converts an object within the named parameter to pairs, sorted by name.
func (p *Values) PairsOf(name string, object map[string]any) edit.Pairs {
	var pairs edit.Pairs
	for _, key := range slices.Sorted(maps.Keys(object)) {
		value, ok := AsText(object[key])
		if !ok || !ValidName(key) {
			p.WrongType(name, "dict of str")
		}
		pairs = append(pairs, edit.Pair{Name: key, Value: value})
	}
	return pairs
}

// ValidName reports whether a string can be the name in a name=value pair.
func ValidName(name string) bool { return name != "" && !strings.ContainsAny(name, "=\x00") }

// MapOf converts pairs to a map, which is never nil.
func MapOf(pairs edit.Pairs) map[string]string {
	m := map[string]string{}
	for _, pair := range pairs {
		m[pair.Name] = pair.Value
	}
	return m
}
