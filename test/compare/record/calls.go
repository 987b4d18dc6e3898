package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"

	"gpcs/test/compare/parity"
	"gpcs/test/testutil/recordings"
)

const cibFile = "cib.xml"

// recordCalls records the calls in a txtar file, in order.
func (r *recorder) recordCalls(file string) error {
	archive, err := txtar.ParseFile(file)
	if err != nil {
		return err
	}
	suite := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	files := map[string]string{}
	for _, f := range archive.Files {
		files[f.Name] = string(f.Data)
	}
	number := 0
	for _, line := range strings.Split(string(archive.Comment), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		number++
		if args, ok := strings.CutPrefix(line, "pcs "); ok {
			files, err = r.recordNewPCS(args, files)
		} else {
			files, err = r.recordNewTool(suite, number, line, files)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", line, err)
		}
	}
	return nil
}

// recordNewPCS records a pcs call and returns the resulting files. An argument that equals a file name refers to that
// file.
func (r *recorder) recordNewPCS(line string, files map[string]string) (map[string]string, error) {
	split, err := r.runIn(nil, nil, "sh", "-c", `set -f; for word in `+line+`; do printf '%s\0' "$word"; done`)
	if err != nil {
		return nil, err
	}
	c := recordings.PCSCall{Argv: strings.Split(strings.TrimSuffix(split.out, "\x00"), "\x00"), Env: map[string]string{"LC_ALL": "C"}, Files: map[string]string{}}
	for i, word := range c.Argv {
		if _, ok := files[word]; ok {
			c.Argv[i] = "{W}/" + word
		} else if !strings.HasPrefix(word, "-") && len(strings.Fields(c.Command)) < 2 {
			c.Command = strings.TrimSpace(c.Command + " " + word)
		}
	}
	for name, text := range files {
		c.Files[name] = r.blob(text)
	}
	a, err := r.runPCS(&c, files)
	return a.files, err
}

// runPCS runs the call and stores its result in c. It records the call and the metadata of the agents that the call
// names.
func (r *recorder) runPCS(c *recordings.PCSCall, files map[string]string) (result, error) {
	a, err := r.runIn(files, c.Env, append([]string{"pcs"}, c.Argv...)...)
	if err != nil {
		return a, err
	}
	c.Expect = recordings.PCSAnswer{RC: a.rc, Files: map[string]*string{}}
	c.Expect.Out, c.Check.Stdout = withoutUsage(a.out)
	c.Expect.Err, c.Check.Stderr = withoutUsage(a.errs)
	for name, text := range a.files {
		if before, known := files[name]; !known || before != text {
			sha := r.blob(text)
			c.Expect.Files[name] = &sha
		}
	}
	for name := range files {
		if _, there := a.files[name]; !there {
			c.Expect.Files[name] = nil
		}
	}
	inputs, err := json.Marshal([]any{c.Argv, c.Env, c.Files})
	if err != nil {
		return a, err
	}
	if c.ID == "" {
		c.ID = hash(string(inputs))[:20]
	}
	r.pcs = append(r.pcs, *c)
	return a, r.recordMetadata(c.Argv)
}

var usage = regexp.MustCompile(`(?s)^(.*?\nUsage: pcs[^\n]*\n).`)

// withoutUsage removes all but the first line of a usage text, because gpcs has its own usage texts. It also returns
// the check to use for the remaining output.
func withoutUsage(text string) (string, recordings.Check) {
	if m := usage.FindStringSubmatch(text); m != nil {
		value, _ := json.Marshal(m[1]) // marshaling a string cannot fail
		return m[1], recordings.Check{Mode: "start", Value: value}
	}
	return text, recordings.Check{Mode: "full"}
}

var agentName = regexp.MustCompile(`^(ocf:[\w.-]+:[\w.-]+|fence_\w+)$`)

// recordMetadata records the metadata of the agents named in args, so that gpcs sees the same metadata during replay.
func (r *recorder) recordMetadata(args []string) error {
	for _, word := range args {
		if !agentName.MatchString(word) {
			continue
		}
		if !strings.Contains(word, ":") {
			word = "stonith:" + word
		}
		a, err := r.runIn(nil, nil, "crm_resource", "--show-metadata", word)
		if err != nil {
			return err
		}
		if a.rc == 0 {
			r.agents[strings.ReplaceAll(word, ":", "__")+"_metadata.xml"] = a.out
		}
	}
	return nil
}

const inputs = "CTS_CLI_DATA"

// recordNewTool records a call of a Pacemaker tool, which operates on a copy of cib.xml, and returns the resulting
// files.
func (r *recorder) recordNewTool(suite string, number int, line string, files map[string]string) (map[string]string, error) {
	c := recordings.ToolCall{Suite: suite, N: number, Command: line}
	env := map[string]string{}
	if text, ok := files[cibFile]; ok {
		env["CIB_file"] = "{W}/" + cibFile
		context, err := json.Marshal(recordings.ToolContext{Gen: &recordings.ToolFile{Function: "write_cib", Args: []string{text}}})
		if err != nil {
			return nil, err
		}
		c.Context = context
	}
	a, err := r.runIn(files, env, "sh", "-c", line)
	if err != nil {
		return nil, err
	}
	c.RC, c.Output = a.rc, lines(a.errs+a.out)
	if a.files[cibFile] != files[cibFile] {
		c.After = lines(a.files[cibFile])
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		pattern, place := regexp.QuoteMeta(name), inputs+"/"+suite+"/"+name
		if changed := regexp.MustCompile(`(^|[\s='"])`+pattern+`($|[\s'"])`).ReplaceAllString(c.Command, "${1}"+place+"${2}"); changed != c.Command {
			c.Command = changed
			r.inputs[filepath.Join(suite, name)] = files[name]
		}
	}
	r.toolCalls = append(r.toolCalls, c)
	return a.files, nil
}

func lines(text string) []string {
	if text = strings.TrimSuffix(text, "\n"); text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}

func (r *recorder) rerecordDecisions(names *regexp.Regexp, compare compareFunc) error {
	cases, err := parity.Load()
	for i := range cases {
		c := &cases[i]
		name := "scheduler " + c.Name
		if !names.MatchString(name) {
			continue
		}
		got, err := r.decide(c.Name, c.Files["input.xml"], c.Args, c.Tier)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		levels, was, is := parity.Compare(c, got), []string{}, []string{}
		for _, level := range []string{"decisions", "placement", "actions", "summary"} { // the other levels contain names that change with each release
			if was = append(was, level); levels[level] {
				is = append(is, level)
			}
		}
		compare(name, was, is)
	}
	return err
}

func (r *recorder) recordDecision(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	_, err = r.decide(strings.TrimSuffix(filepath.Base(file), ".xml"), string(text), nil, 1)
	return err
}

// volatileGraphAttrs matches the graph attributes that recordings omit.
var volatileGraphAttrs = regexp.MustCompile(`(crm_feature_set|batch-limit)="[^"]*"`)

func (r *recorder) decide(name, input string, args []string, tier int) (parity.Output, error) {
	files := map[string]string{"input.xml": input}
	text, err := r.runIn(files, nil, append([]string{"crm_simulate", "-x", "{W}/input.xml", "-S"}, args...)...)
	if err != nil {
		return parity.Output{}, err
	}
	scores, err := r.runIn(files, nil, append([]string{"crm_simulate", "-x", "{W}/input.xml", "-G", "{W}/exp.xml", "-sSQ"}, args...)...)
	if err != nil {
		return parity.Output{}, err
	}
	if text.rc != 0 || scores.rc != 0 {
		return parity.Output{}, fmt.Errorf("crm_simulate exited with status %d and %d: %s", text.rc, scores.rc, text.errs+scores.errs)
	}
	got := parity.Output{Summary: text.errs + text.out, Scores: scores.out, Graph: volatileGraphAttrs.ReplaceAllString(scores.files["exp.xml"], "")}
	order := strings.Split(strings.TrimSuffix(got.Scores, "\n"), "\n")
	slices.Sort(order)
	return got, r.storeDecision(name, args, tier,
		map[string]string{"input.xml": input, "summary.txt": got.Summary, "scores.txt": strings.Join(order, "\n") + "\n",
			"exp.xml": got.Graph})
}
