package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// option is an option that a real tool lists in its help.
type option struct {
	long, short string // with dashes; short may be empty
	needsValue  bool
}

var helpOption = regexp.MustCompile(`(?m)^ {1,4}(?:(-[^-\s])(?: \[?[A-Za-z<>]+\]?)?, +)?(--[\w-]+)(=?)`)

// parseHelp returns the options in the output of --help-all, without the help options.
func parseHelp(help string) []option {
	var options []option
	for _, m := range helpOption.FindAllStringSubmatch(help, -1) {
		known := slices.ContainsFunc(options, func(o option) bool { return o.long == m[2] })
		if !known && !strings.HasPrefix(m[2], "--help") {
			options = append(options, option{long: m[2], short: m[1], needsValue: m[3] != ""})
		}
	}
	return options
}

// sample is an example invocation of a tool: one line of testdata/TOOL.txt.
type sample struct{ setup, args string }

// option returns the option with which the arguments start.
func (s sample) option() string {
	first, _, _ := strings.Cut(s.args, " ")
	name, _, _ := strings.Cut(first, "=")
	return strings.TrimSuffix(name, ";")
}

// withShort returns the sample with its first option in the short form.
func (s sample) withShort(o option) sample {
	rest := strings.TrimPrefix(s.args, o.long)
	if value, ok := strings.CutPrefix(rest, "="); ok {
		rest = " " + value
	}
	return sample{s.setup, "'" + o.short + "'" + rest}
}

// command returns the shell command for the sample. Its exit status is that of the tool.
func (s sample) command(tool, format string) string {
	args, after, hasAfter := strings.Cut(s.args, "; ")
	line := strings.Join(strings.Fields(tool+" "+format), " ") + " " + args
	if hasAfter {
		line += "; rc=$?; " + after + "; exit $rc"
	}
	if s.setup != "" {
		line = "{ " + s.setup + "; } >/dev/null 2>&1; " + line
	}
	return strings.TrimSpace(line)
}

// plan holds the contents of a tool's file in testdata.
type plan struct {
	base    string
	setup   string            // setup command for the samples that have none of their own
	samples []sample          // samples that start with an option
	extra   []sample          // samples that do not test a specific option
	skipped map[string]string // reason for skipping, by option
}

func parsePlan(text string) plan {
	p := plan{skipped: map[string]string{}}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		var s sample
		if setup, rest, ok := strings.Cut(line, " ;; "); ok {
			s.setup, line = setup, rest
		}
		switch keyword, rest, _ := strings.Cut(line, " "); keyword {
		case "base":
			p.base = rest
		case "setup":
			p.setup = rest
		case "skip":
			name, reason, _ := strings.Cut(rest, " ")
			p.skipped[name] = reason
		case "call":
			p.extra = append(p.extra, sample{s.setup, rest})
		default:
			p.samples = append(p.samples, sample{s.setup, line})
		}
	}
	return p
}

// kind is the category under which the report counts a call.
type kind int

const (
	optionCall    kind = iota // the first call of a listed option
	optionCallXML             // an optionCall with --output-as=xml
	furtherCall               // other uses, errors and unlisted options, as text or XML
	kinds
)

// call is a shell command that runs a tool.
type call struct {
	kind    kind
	command string
}

// calls returns the calls that exercise the options of a tool.
func (p plan) calls(tool string, options []option) ([]call, error) {
	hasXML := slices.ContainsFunc(options, func(o option) bool { return o.long == "--output-as" })
	var calls []call
	add := func(s sample, format string, k kind) {
		s.setup = cmp.Or(s.setup, p.setup)
		if format == "" || hasXML && !strings.Contains(s.args, "--output-as") {
			calls = append(calls, call{k, s.command(tool, format)})
		}
	}
	further := slices.Clone(p.samples)
	for _, o := range options {
		if _, skip := p.skipped[o.long]; skip {
			continue
		}
		s := sample{args: o.long + " " + p.base}
		if i := slices.IndexFunc(further, func(s sample) bool { return s.option() == o.long }); i >= 0 {
			s = further[i]
			further = slices.Delete(further, i, i+1)
		} else if o.needsValue {
			return nil, fmt.Errorf("%s %s needs a value: add a line for it to testdata/%[1]s.txt", tool, o.long)
		}
		add(s, "", optionCall)
		if o.short != "" {
			add(s.withShort(o), "", optionCall)
		}
		add(s, "--output-as=xml", optionCallXML)
	}
	for _, s := range append(further, p.extra...) {
		add(s, "", furtherCall)
		add(s, "--output-as=xml", furtherCall)
	}
	return calls, nil
}
