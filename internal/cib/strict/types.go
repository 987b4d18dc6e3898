package strict

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
)

// Type is the set of values that a setting accepts.
type Type interface {
	// Valid reports whether text is in the set.
	Valid(text string) bool
	// Expected describes the set for a message, such as "a number from 1 to 10".
	Expected() string
}

// Invalid returns the error for a value of the named setting that t does not accept.
func Invalid(t Type, name, text string) error {
	return fmt.Errorf("'%s' is not a valid %s value, use %s", text, name, t.Expected())
}

// Count is a range of decimal integers. If Max is 0, the range has no upper bound.
type Count struct{ Min, Max int }

// Parse parses an integer, and reports whether it is in the range.
func (c Count) Parse(text string) (int, bool) {
	n, err := strconv.Atoi(text) // returns the nearest int if the number is too large
	if err != nil && !errors.Is(err, strconv.ErrRange) || n < c.Min || c.Max != 0 && n > c.Max {
		return 0, false
	}
	return n, true
}

// Valid implements Type.
func (c Count) Valid(text string) bool { _, ok := c.Parse(text); return ok }

// Expected implements Type.
func (c Count) Expected() string {
	switch {
	case c.Max != 0:
		return fmt.Sprintf("a number from %d to %d", c.Min, c.Max)
	case c.Min == 0:
		return "a non-negative integer"
	case c.Min == 1:
		return "a positive integer"
	}
	return fmt.Sprintf("an integer of %d or more", c.Min)
}

// Port is the range of TCP and UDP port numbers.
var Port = Count{Min: 1, Max: 65535}

// Bool is the type of booleans. They are written as in Pacemaker, whose parser for them ignores no text: value.Bool.
type Bool struct{}

// Valid implements Type.
func (Bool) Valid(text string) bool { return value.IsBool(text) }

// Expected implements Type.
func (Bool) Expected() string { return "true or false" }

// Choice is a list of lower-case keywords. A value may be in any case.
type Choice []string

// Valid implements Type.
func (c Choice) Valid(text string) bool { return slices.Contains(c, strings.ToLower(text)) }

// Expected implements Type.
func (c Choice) Expected() string { return "one of " + report.Quote(c) }
