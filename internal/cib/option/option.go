// Package option resolves the options in a CIB as the cluster does. It decides which attribute sets apply and in which
// order, follows id-refs and templates, and knows the names and defaults of cluster properties and meta attributes. It
// corresponds to the nvpair handling and option tables in Pacemaker's libraries, and does no I/O.
//
// Use Read to get only the cluster properties. Use a Reader for other attribute sets, as the scheduler does to build
// its model.
package option

import (
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cib/value"
)

// Read returns the cluster properties at the Unix time now. If now is 0, the time is unknown and sets with rules are
// ignored.
func Read(doc *cib.Document, now int64) Values {
	r := NewReader(doc)
	return r.ClusterOptions(r.At(now))
}

// ClusterOptions returns the cluster properties from the sets that have no rule, or a rule that the holds callback
// accepts. A property that is set under a legacy name is also returned under its current name. If both names are set,
// the current name takes precedence.
func (r *Reader) ClusterOptions(holds func(rule *cib.Element) bool) Values {
	var v Values
	r.Add(&v, r.doc.Find("crm_config"), cib.PropertySet, holds)
	for _, a := range v {
		if current := upgrade.Property(r.doc, a.Name); current != a.Name {
			v.SetDefault(current, a.Value)
		}
	}
	for _, a := range v {
		if current := definitions[a.Name].ReplacedBy; current != "" {
			v.SetDefault(current, a.Value)
		}
	}
	return v
}

// Text returns the value of an option, or its default if it is not set.
func (v Values) Text(name string) string {
	if text, ok := v.Lookup(name); ok {
		return text
	}
	return definitions[name].Default
}

// Flag returns the value of a boolean option, or its default if it is missing or invalid.
func (v Values) Flag(name string) bool {
	if set, ok := value.Bool(v.Get(name)); ok {
		return set
	}
	return value.True(definitions[name].Default)
}

// Duration returns the value of a duration option, or its default if it is missing or invalid.
func (v Values) Duration(name string) time.Duration {
	parse := pacemakerDuration
	if definitions[name].Own != nil {
		parse = strict.StoredDuration
	}
	if d, ok := parse(v.Get(name)); ok {
		return d
	}
	d, _ := parse(definitions[name].Default)
	return d
}

func pacemakerDuration(text string) (time.Duration, bool) {
	ms, ok := value.Milliseconds(text)
	return time.Duration(ms) * time.Millisecond, ok && ms >= 0
}

// Milliseconds is like Duration, but returns a number of milliseconds.
func (v Values) Milliseconds(name string) int64 { return v.Duration(name).Milliseconds() }

// Score returns the value of an integer or score option, or its default if it is missing or invalid.
func (v Values) Score(name string) int {
	if n, ok := value.Score(v.Get(name)); ok {
		return n
	}
	n, _ := value.Score(definitions[name].Default)
	return n
}

// Choice returns the value of an enumerated option, or its default if it is missing or invalid.
func (v Values) Choice(name string) string {
	got := v.Get(name)
	for _, one := range definitions[name].Values {
		if strings.EqualFold(got, one) {
			return one
		}
	}
	return definitions[name].Default
}
