// Package histories reads, writes and shrinks history files. A history is a layout and a list of steps:
//
//	# A restart of gpcsd must not repeat a stop.
//	layout three-bmcs token=1s
//	expect changed-calls
//
//	restart node1 when='web stop'
//	node2: pcs resource disable web
//	settle
//
// Each line consists of words, which single quotes can join. The line "expect" is optional. It marks a known issue, and names the
// rule that the history breaks, followed by a part of the violation's text. Commas add rules that it may break too.
// The program that runs a history defines its layouts
// and steps. Any selection of the steps must be a valid history too, so that Shrink can remove them.
package histories

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gpcs/test/safety/oracle"
)

// History is the content of a history file.
type History struct {
	Comment string // the comment before the layout, without "# "
	Layout  Line   // its name, followed by options
	Expect  Line   // a rule, and words of the violation; empty if the history must pass
	Steps   []Line
}

// Line is a list of words. A word of the form NAME=VALUE can be read as an option.
type Line []string

var wordPattern = regexp.MustCompile(`(?:'[^']*'|[^\s'])+`)

// Split returns the words of a line.
func Split(text string) (line Line) {
	for _, word := range wordPattern.FindAllString(text, -1) {
		line = append(line, strings.ReplaceAll(word, "'", ""))
	}
	return line
}

func (l Line) String() string {
	words := slices.Clone(l)
	for i, word := range words {
		if name, value, isOption := strings.Cut(word, "="); isOption && !strings.Contains(name, " ") && strings.Contains(value, " ") {
			words[i] = name + "='" + value + "'"
		} else if word == "" || strings.Contains(word, " ") {
			words[i] = "'" + word + "'"
		}
	}
	return strings.Join(words, " ")
}

// Option returns the value of an option, or "".
func (l Line) Option(name string) string {
	for _, word := range l {
		if value, found := strings.CutPrefix(word, name+"="); found {
			return value
		}
	}
	return ""
}

// Duration returns the value of an option, or zero if the line lacks it.
func (l Line) Duration(name string) (time.Duration, error) {
	if l.Option(name) == "" {
		return 0, nil
	}
	return time.ParseDuration(l.Option(name))
}

// Parse reads a history. It does not check the layout or the steps.
func Parse(text string) (h History, err error) {
	for i, row := range strings.Split(text, "\n") {
		line := Split(row)
		switch comment, isComment := strings.CutPrefix(strings.TrimSpace(row), "#"); {
		case isComment && h.Layout == nil:
			h.Comment += strings.TrimPrefix(comment, " ") + "\n"
		case isComment || len(line) == 0:
		case strings.Count(row, "'")%2 == 1:
			return h, fmt.Errorf("line %d: a quote is not closed", i+1)
		case (line[0] == "layout") != (h.Layout == nil), len(line) == 1 && (line[0] == "layout" || line[0] == "expect"):
			return h, fmt.Errorf("line %d: a history begins with 'layout NAME', which 'expect RULE' may follow", i+1)
		case line[0] == "layout":
			h.Layout = line[1:]
		case line[0] == "expect":
			h.Expect = line[1:]
		default:
			h.Steps = append(h.Steps, line)
		}
	}
	if h.Layout == nil {
		return h, errors.New("the history has no layout")
	}
	return h, nil
}

// Load reads the files that match a pattern, and returns the histories by base name without the extension.
func Load(pattern string) (map[string]History, error) {
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		return nil, errors.Join(err, fmt.Errorf("no history matches %s", pattern))
	}
	all := map[string]History{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err == nil {
			all[strings.TrimSuffix(filepath.Base(name), filepath.Ext(name))], err = Parse(string(text))
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return all, nil
}

func (h History) String() string {
	var b strings.Builder
	for line := range strings.Lines(h.Comment) {
		fmt.Fprintln(&b, strings.TrimSpace("# "+line))
	}
	fmt.Fprintln(&b, "layout", h.Layout)
	if len(h.Expect) > 0 {
		fmt.Fprintln(&b, "expect", h.Expect)
	}
	fmt.Fprintln(&b)
	for _, step := range h.Steps {
		fmt.Fprintln(&b, step)
	}
	return b.String()
}

// Expects reports whether a violation is the one that the line "expect" describes.
func (h History) Expects(v oracle.Violation) bool {
	if len(h.Expect) == 0 {
		return false
	}
	rules, _, _ := strings.Cut(h.Expect[0], ",")
	return slices.Contains(strings.Split(rules, "|"), string(v.Rule)) && strings.Contains(v.Text, strings.Join(h.Expect[1:], " "))
}
