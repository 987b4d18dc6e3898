// Package param declares the parameters of API commands. A Param binds the name of a JSON parameter to a field of a
// request, and holds the type, label and help from which the web UI builds a form.
package param

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// Param is a parameter of an API command. It must be present in a call, unless it is Optional.
type Param struct {
	info api.CommandParameter
	read func(p *Values, name string)
}

// Custom returns a parameter of one of the api.Param types that the function read decodes. read may be nil.
func Custom(name, kind string, read func(p *Values, name string)) Param {
	return Param{api.CommandParameter{Name: name, Type: kind}, read}
}

func bind[T any](name, kind string, field *T, read func(*Values, string) T) Param {
	return Custom(name, kind, func(p *Values, name string) { *field = read(p, name) })
}

// Text returns a string parameter that may be empty or null.
func Text(name string, field *string) Param {
	return bind(name, api.ParamString, field, (*Values).Text)
}

// ID returns a string parameter that must not be empty.
func ID(name string, field *string) Param {
	return bind(name, api.ParamString, field, (*Values).ID).Required()
}

// OneID is like ID, for a field that can hold several IDs.
func OneID(name string, field *[]string) Param {
	return Custom(name, api.ParamString, func(p *Values, name string) { *field = []string{p.ID(name)} }).Required()
}

// Bool returns a boolean parameter whose default is false.
func Bool(name string, field *bool) Param { return bind(name, api.ParamBoolean, field, (*Values).Bool) }

// Negated returns a boolean parameter whose default is true. It sets field if the parameter is false.
func Negated(name string, field *bool) Param {
	return Custom(name, api.ParamBoolean, func(p *Values, name string) { *field = !p.Bool(name) && p.Has(name) }).
		Default("true")
}

// Override returns an optional boolean parameter that turns a validation error into a warning. --force implies it.
func Override(name string, field *bool) Param {
	d := Custom(name, api.ParamBoolean, func(p *Values, name string) { *field = p.Bool(name) || p.Force })
	d.info.Override = true
	return d.Optional()
}

// Seconds returns a parameter that is a number of seconds, or a duration such as "5min".
func Seconds(name string, field *time.Duration) Param {
	return bind(name, api.ParamSeconds, field, (*Values).Seconds)
}

// List returns a parameter that is a list of strings.
func List(name string, field *[]string) Param {
	return bind(name, api.ParamList, field, (*Values).List)
}

// IDs is like List, but the list must not be empty.
func IDs(name string, field *[]string) Param {
	return bind(name, api.ParamList, field, (*Values).IDs).Required()
}

// Pairs returns a parameter that is an object of strings.
func Pairs(name string, field *edit.Pairs) Param {
	return bind(name, api.ParamPairs, field, (*Values).Pairs)
}

// RequiredPairs is like Pairs, but the object must not be empty.
func RequiredPairs(name string, field *edit.Pairs) Param {
	return bind(name, api.ParamPairs, field, (*Values).RequiredPairs).Required()
}

// Map is like Pairs, for a field that is a map.
func Map(name string, field *map[string]string) Param {
	return Custom(name, api.ParamPairs, func(p *Values, name string) { *field = MapOf(p.Pairs(name)) })
}

// Pair returns a string parameter that is appended to field as key=value, unless it is null or absent.
func Pair(name, key string, field *edit.Pairs) Param {
	return Custom(name, api.ParamString, func(p *Values, name string) {
		if p.Has(name) {
			*field = append(*field, edit.Pair{Name: key, Value: p.Text(name)})
		}
	})
}

// Force binds the --force option of the native API. It has no name and is not listed as a parameter.
func Force(field *bool) Param { return Implicit(func(p *Values) { *field = p.Force }) }

// Implicit returns a step of decoding that is not a parameter, such as one that combines the parameters before it.
func Implicit(read func(*Values)) Param { return Param{read: func(p *Values, _ string) { read(p) }} }

// Optional lets a call omit the parameter.
func (d Param) Optional() Param {
	d.info.Optional = true
	return d
}

// Required tells forms that the parameter must not be empty. The parameter's own decoder has to check that.
func (d Param) Required() Param {
	d.info.Required = true
	return d
}

// Untyped describes the parameter to clients as arbitrary JSON. It does not change what the command accepts.
func (d Param) Untyped() Param {
	d.info.Type, d.info.Required = api.ParamJSON, false
	return d
}

// Label sets the label in forms. The default is derived from the name.
func (d Param) Label(text string) Param {
	d.info.Label = text
	return d
}

// Help sets the text that forms show with the parameter.
func (d Param) Help(text string) Param {
	d.info.Description = text
	return d
}

// Default sets the value that forms show as the default.
func (d Param) Default(value string) Param {
	d.info.Default = value
	return d
}

// Choices sets the values that forms offer.
func (d Param) Choices(values ...string) Param {
	d.info.Choices = values
	return d
}

// Refers sets the kind of object that the value names. See api.CommandParameter.
func (d Param) Refers(kind string) Param {
	d.info.Refers = kind
	return d
}

// Options names the table in api.CommandCatalog.Options that lists the known keys of the value.
func (d Param) Options(table string) Param {
	d.info.Options = table
	return d
}

// Describe returns the descriptions of the named parameters among params. The result is never nil.
func Describe(params []Param) []api.CommandParameter {
	list := []api.CommandParameter{}
	for _, d := range params {
		if d.info.Name != "" {
			words := strings.ReplaceAll(d.info.Name, "_", " ")
			d.info.Label = cmp.Or(d.info.Label, report.Capitalize(words))
			list = append(list, d.info)
		}
	}
	return list
}

// Parse decodes the JSON parameters of a call. It fails if a parameter is unknown or missing, but even then it returns
// the values that are valid JSON.
func Parse(declared []api.CommandParameter, raw map[string]json.RawMessage) (*Values, error) {
	p := &Values{values: map[string]any{}}
	var first error
	for _, name := range slices.Sorted(maps.Keys(raw)) {
		var value any
		if !slices.ContainsFunc(declared, func(d api.CommandParameter) bool { return d.Name == name }) {
			first = cmp.Or(first, fmt.Errorf("can not match %q to any data class field", name))
		} else if err := json.Unmarshal(raw[name], &value); err != nil {
			first = cmp.Or(first, err)
		} else {
			p.values[name] = value
		}
	}
	for _, d := range declared {
		if _, given := raw[d.Name]; !given && !d.Optional {
			first = cmp.Or[error](first, &Error{Name: d.Name, IsMissing: true, text: fmt.Sprintf("missing value for field %q", d.Name)})
		}
	}
	return p, first
}

// Read stores the values in the fields to which params are bound, in order. It records the first error in p.Err.
func (p *Values) Read(params []Param) {
	for _, d := range params {
		if d.read != nil {
			d.read(p, d.info.Name)
		}
	}
}
