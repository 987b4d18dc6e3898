package library

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/redact"
)

// params reads the parameters of a command. It keeps the first error in err, so that a decoder can fill a request
// without a check after each field. The error messages are those of pcsd.
type params struct {
	values map[string]any
	err    error
	// force and skipOffline are the options of the native API. force sets every override of the command.
	force, skipOffline bool
	// mayRunAgents reports whether an agent may be run with the caller's parameters. Agents run as root, so it is false
	// if the user may not run the command, or if ACLs apply to the user.
	mayRunAgents func() bool
	// validationDenied is set if the call requires validation by an agent, and mayRunAgents reports false.
	validationDenied bool
	// findCommand is set to Find, which the command table cannot reference directly without an initialization cycle. steps
	// holds the commands of a batch.
	findCommand func(name string) (Command, bool)
	steps       []Command
	// reads records how each parameter is read. It is nil unless the command is being described.
	reads map[string]api.CommandParameter
}

// readParams checks the names of the parameters against a Command.Params list.
func readParams(declared string, values map[string]json.RawMessage) (*params, error) {
	p := &params{values: map[string]any{}}
	fields := strings.Fields(declared)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if strings.HasSuffix(name, "?") || !slices.Contains(fields, name) && !slices.Contains(fields, name+"?") {
			return nil, fmt.Errorf("can not match %q to any data class field", name)
		}
		var v any
		if err := json.Unmarshal(values[name], &v); err != nil {
			return nil, err
		}
		p.values[name] = v
	}
	for _, name := range fields {
		if _, given := values[name]; !given && !strings.HasSuffix(name, "?") {
			return nil, fmt.Errorf("missing value for field %q", name)
		}
	}
	return p, nil
}

func (p *params) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

func (p *params) wrongType(name, kind string) {
	p.fail(fmt.Errorf("wrong value type for field %q - should be %q", name, kind))
}

// require records an error if a parameter is empty.
func (p *params) require(name string, length int) {
	p.record(name, func(d *api.CommandParameter) { d.Required = true })
	if length == 0 {
		p.failEmpty(name)
	}
}

func (p *params) failEmpty(name string) { p.fail(fmt.Errorf("field %q is empty", name)) }

// asText converts a string without NUL characters, or a number, to a string. It reports false for any other value.
func asText(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, !strings.ContainsRune(v, 0)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), true
	}
	return "", false
}

// text returns a string parameter, or "" if it is null or absent.
func (p *params) text(name string) string {
	p.recordType(name, api.ParamString)
	v := p.values[name]
	s, ok := asText(v)
	if !ok && v != nil {
		p.wrongType(name, "str")
	}
	return s
}

// id returns a string parameter that must not be empty.
func (p *params) id(name string) string {
	s := p.text(name)
	p.require(name, len(s))
	return s
}

// typed returns a parameter as a value of type T, or the zero value if it is null or absent.
func typed[T any](p *params, name, kind string) T {
	v, ok := p.values[name].(T)
	if !ok && p.values[name] != nil {
		p.wrongType(name, kind)
	}
	return v
}

func (p *params) isTrue(name string) bool {
	p.recordType(name, api.ParamBoolean)
	return typed[bool](p, name, "bool")
}

// isFalse reports whether a boolean parameter is explicitly set to false. It is used for parameters that default to true.
func (p *params) isFalse(name string) bool {
	p.record(name, func(d *api.CommandParameter) { d.Default = "true" })
	return !p.isTrue(name) && p.values[name] != nil
}

// validation returns the settings for the agent's self-validation of a resource. strict is true if the call requires
// the validation.
func (p *params) validation(strict bool) command.Validation {
	if !p.mayRunAgents() {
		p.validationDenied = strict
		return command.SkipValidation
	}
	return command.ValidationFor(strict)
}

// allow reports whether an override is set, either by its own parameter or by --force.
func (p *params) allow(name string) bool {
	p.record(name, func(d *api.CommandParameter) { d.Override = true })
	return p.isTrue(name) || p.force
}

// nodeOverrides returns the overrides that force_flags or the options of the native API set.
func (p *params) nodeOverrides() command.NodeOverrides {
	flags := p.list("force_flags")
	return command.NodeOverrides{
		Force:       p.force || slices.Contains(flags, flagForce),
		SkipOffline: p.skipOffline || slices.Contains(flags, flagSkipOffline),
	}
}

// wait returns the parameter "wait": a number of seconds, or true or null for the default timeout.
func (p *params) wait() command.Wait {
	p.recordType("wait", api.ParamSeconds)
	switch v, given := p.values["wait"]; {
	case !given || v == false || v == "":
		return command.Wait{}
	case v == nil || v == true:
		return command.Wait{Enabled: true}
	}
	return command.Wait{Enabled: true, Timeout: p.seconds("wait")}
}

// seconds returns a duration, or zero if the parameter is null or absent.
func (p *params) seconds(name string) time.Duration {
	p.recordType(name, api.ParamSeconds)
	text := p.text(name)
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil && text != "" {
		p.wrongType(name, "number of seconds")
	}
	return time.Duration(n) * time.Second
}

func (p *params) items(name string) []any { return typed[[]any](p, name, "list") }

// list returns a list of strings, none of which may be empty.
func (p *params) list(name string) []string {
	p.recordType(name, api.ParamList)
	var list []string
	for _, v := range p.items(name) {
		s, ok := asText(v)
		if !ok || s == "" {
			p.wrongType(name, "list of str")
		}
		list = append(list, s)
	}
	return list
}

// ids returns a list of strings, and records an error if it is empty.
func (p *params) ids(name string) []string {
	list := p.list(name)
	p.require(name, len(list))
	return list
}

// pairs returns a parameter that is a JSON object of strings as name-value pairs, sorted by name.
func (p *params) pairs(name string) edit.Pairs {
	p.recordType(name, api.ParamPairs)
	return p.pairsOf(name, typed[map[string]any](p, name, "dict"))
}

// requiredPairs is like pairs, but records an error if the object is empty.
func (p *params) requiredPairs(name string) edit.Pairs {
	pairs := p.pairs(name)
	p.require(name, len(pairs))
	return pairs
}

func (p *params) pairsOf(name string, object map[string]any) edit.Pairs {
	var pairs edit.Pairs
	for _, key := range slices.Sorted(maps.Keys(object)) {
		value, ok := asText(object[key])
		if !ok || !validName(key) {
			p.wrongType(name, "dict of str")
		}
		pairs = append(pairs, edit.Pair{Name: key, Value: value})
	}
	return pairs
}

// validName reports whether a string can be the name in a name=value pair.
func validName(name string) bool { return name != "" && !strings.ContainsAny(name, "=\x00") }

// pair returns a parameter as the pair key=value, or nothing if the parameter is null or absent.
func (p *params) pair(key, name string) edit.Pairs {
	p.recordType(name, api.ParamString)
	if p.values[name] == nil {
		return nil
	}
	return edit.Pairs{{Name: key, Value: p.text(name)}}
}

// optionalPair returns the pair key=value, or nothing if value is empty.
func optionalPair(key, value string) edit.Pairs {
	if value == "" {
		return nil
	}
	return edit.Pairs{{Name: key, Value: value}}
}

func (p *params) stringMap(name string) map[string]string { return pairMap(p.pairs(name)) }

func pairMap(pairs edit.Pairs) map[string]string {
	m := map[string]string{}
	for _, pair := range pairs {
		m[pair.Name] = pair.Value
	}
	return m
}

// MaskParams masks the secrets in a decoded JSON value, in place, and returns the value. name is the key under which
// the value is stored.
func MaskParams(name string, value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key, item := range v {
			if name == "secrets" { // the keys of this object are arbitrary variable names
				v[key] = redact.Mark
			} else {
				v[key] = MaskParams(key, item)
			}
		}
	case []any:
		for i, item := range v {
			v[i] = MaskParams(name, item)
		}
	default:
		text, _ := asText(v)
		if masked := redact.Value(name, text); text != "" && masked != text {
			return masked
		}
	}
	return value
}
