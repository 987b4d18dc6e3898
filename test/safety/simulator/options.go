package simulator

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

// InvalidHistory is the rule that a history breaks if it has an unknown layout, step, option or node.
const InvalidHistory oracle.Rule = "invalid-history"

// options gives access to the options of a layout or a step. The code that needs a value draws a random one, and passes it
// together with a default. In a generated line, the random value applies and is added to the line. In a line from a file, the
// default applies unless the line has the option. The same code therefore generates a history and replays it.
type options struct {
	w           *world
	line        histories.Line
	isGenerated bool
}

func option[T comparable](o *options, name string, drawn, fallback T, parse func(string) (T, error)) T {
	if text := o.line.Option(name); text != "" {
		value, err := parse(text)
		if err == nil {
			return value
		}
		o.reject("invalid %s: %v", name, err)
	} else if o.isGenerated && drawn != fallback {
		o.line = append(o.line, fmt.Sprintf("%s=%v", name, drawn))
		return drawn
	}
	return fallback
}

func (o *options) reject(format string, args ...any) {
	o.w.violate(InvalidHistory, fmt.Sprintf("%q: ", o.line.String())+fmt.Sprintf(format, args...))
}

// checkNames rejects each of the words that is not an option with one of the given names.
func (o *options) checkNames(words []string, names string) {
	for _, word := range words {
		if name, value, _ := strings.Cut(word, "="); value == "" || !slices.Contains(strings.Fields(names), name) {
			o.reject("%q is not NAME=VALUE with one of these names: %s", word, strings.TrimSpace(names))
		}
	}
}

func (o *options) flag(name string, drawn bool) bool {
	return option(o, name, drawn, false, strconv.ParseBool)
}

// number returns a number from least to most.
func (o *options) number(name string, drawn, fallback, least, most int) int {
	return option(o, name, drawn, fallback, func(text string) (int, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < least || n > most {
			return 0, fmt.Errorf("expected a number from %d to %d", least, most)
		}
		return n, nil
	})
}

func (o *options) duration(name string, drawn, fallback time.Duration) time.Duration {
	return option(o, name, drawn, fallback, parseDuration)
}

func parseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if d < 0 {
		return 0, fmt.Errorf("%s is negative", text)
	}
	return d, err
}

// choice returns the index of one of the values. The first one is the default.
func (o *options) choice(name string, drawn int, values ...string) int {
	return slices.Index(values, option(o, name, values[drawn], values[0], func(text string) (string, error) {
		if !slices.Contains(values, text) {
			return "", fmt.Errorf("expected one of %s", strings.Join(values, ", "))
		}
		return text, nil
	}))
}

// nodes returns the hosts in a list such as "n1,n3". The default is none.
func (o *options) nodes(name string, drawn []*host) (list []*host) {
	text := option(o, name, strings.Join(namesOf(drawn), ","), "", func(text string) (string, error) { return text, nil })
	for node := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		if h := o.w.hostNamed(node); slices.Contains(o.w.hosts, h) {
			list = append(list, h)
		} else {
			o.reject("there is no cluster node %s", node)
		}
	}
	return list
}

func namesOf(hosts []*host) (names []string) {
	for _, h := range hosts {
		names = append(names, h.name)
	}
	return names
}
