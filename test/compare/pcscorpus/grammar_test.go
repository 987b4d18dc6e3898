package pcscorpus

import (
	_ "embed"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

//go:embed testdata/forms.txt
var formsText string

// A part is an element of the command grammar in forms.txt. It generates some of the arguments of a call.
type part interface {
	args(g *generator) []string
}

type (
	word     string // may contain {pool} placeholders
	sequence []part
	choice   []part
	optional struct {
		part
		maxCount int
	}
)

// generator generates calls deterministically from a seed.
type generator struct {
	*rand.Rand
	pools map[string][]string
}

func (w word) args(g *generator) []string {
	text := string(w)
	for {
		before, rest, found := strings.Cut(text, "{")
		if !found {
			break
		}
		pool, after, _ := strings.Cut(rest, "}")
		text = before + g.value(pool) + after
	}
	var list []string
	for _, one := range strings.Fields(text) {
		// In a pool, "~" stands for a space inside an argument and "''" for an empty argument.
		list = append(list, strings.ReplaceAll(strings.ReplaceAll(one, "~", " "), "''", ""))
	}
	return list
}

func (s sequence) args(g *generator) []string {
	var list []string
	for _, p := range s {
		list = append(list, p.args(g)...)
	}
	return list
}

func (c choice) args(g *generator) []string { return c[g.IntN(len(c))].args(g) }

func (o optional) args(g *generator) []string {
	var list []string
	for range g.IntN(o.maxCount + 1) {
		list = append(list, o.part.args(g)...)
	}
	return list
}

// value returns a random value from a pool. Occasionally it uses the pool "any" or "wrong" instead.
func (g *generator) value(pool string) string {
	values, known := g.pools[pool]
	if !known {
		panic("forms.txt refers to an unknown pool: " + pool)
	}
	switch n := g.IntN(40); {
	case n < 3:
		values = g.pools["any"]
	case n == 3:
		values = g.pools["wrong"]
	}
	if len(values) == 0 {
		values = g.pools["wrong"]
	}
	return values[g.IntN(len(values))]
}

// form is one line of forms.txt.
type form struct {
	command string // the fixed arguments at the start of the line
	mute    int    // 1 skips the comparison of stdout; 2 also skips stderr
	conf    bool   // the call operates on corosync.conf instead of a CIB
	part
}

func parseForms(text string) []form {
	var forms []form
	for _, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		var verb []string
		fields := strings.Fields(line)
		mute, conf := strings.Count(fields[0], "!"), strings.Contains(fields[0], "@")
		if mute > 0 || conf {
			fields = fields[1:]
		}
		for _, f := range fields {
			if strings.ContainsAny(f, "[({=") || len(verb) == 3 {
				break
			}
			verb = append(verb, f)
		}
		p, rest := parseChoice(fields)
		if len(rest) > 0 {
			panic(fmt.Sprintf("forms.txt: unmatched %q in: %s", rest[0], line))
		}
		forms = append(forms, form{strings.Join(verb, " "), mute, conf, p})
	}
	return forms
}

func parseChoice(fields []string) (part, []string) {
	var all choice
	var now sequence
	for len(fields) > 0 {
		f := fields[0]
		fields = fields[1:]
		var p part
		switch f {
		case "]", "]*", ")":
			return append(all, now), append([]string{f}, fields...)
		case "|":
			all, now = append(all, now), nil
			continue
		case "[":
			p, fields = parseChoice(fields)
			maxCount := 1
			if fields[0] == "]*" {
				maxCount = 3
			}
			p, fields = optional{p, maxCount}, fields[1:]
		case "(":
			p, fields = parseChoice(fields)
			fields = fields[1:]
		default:
			p = word(f)
		}
		now = append(now, p)
	}
	return append(all, now), nil
}

// strayOptions are added at random to calls that may not support them.
var strayOptions = []string{"--force", "--force", "--force", "--all", "--full", "--wait", "--name=n", "--nodesc", "--simulate",
	"--safe", "--output-format=json",
	"--skip-offline", "--before=A", "--after=B", "--group=G", "--disabled", "--promoted"}

// perturb alters one call in four by deleting, duplicating, swapping or adding an argument.
func (g *generator) perturb(args []string) []string {
	args = slices.Clone(args)
	if g.IntN(4) > 0 || len(args) < 3 {
		return args
	}
	i, j := 1+g.IntN(len(args)-1), 1+g.IntN(len(args)-1)
	switch g.IntN(6) {
	case 0:
		return slices.Delete(args, i, i+1)
	case 1:
		return slices.Insert(args, j, args[i])
	case 2:
		args[i], args[j] = args[j], args[i]
		return args
	case 3:
		return args[:len(args)-1]
	case 4:
		return slices.Insert(args, i+1, g.value("any"))
	}
	return append(args, strayOptions[g.IntN(len(strayOptions))])
}
