package main

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gpcs/test/testutil/recordings"
)

// compareFunc receives the previous and the new output of a recording, as lines.
type compareFunc func(name string, before, now []string)

func firstDifference(before, now []string) string {
	i := 0
	for i < len(before) && i < len(now) && before[i] == now[i] {
		i++
	}
	at := func(list []string) string { return strings.Join(list[min(i, len(list)):min(i+1, len(list))], "") }
	return fmt.Sprintf("    was: %s\n    is:  %s\n", at(before), at(now))
}

// rerecord repeats the existing recordings whose names match, and prints those whose output has changed.
func (r *recorder) rerecord(names *regexp.Regexp) error {
	count := map[bool]int{}
	compare := func(name string, before, now []string) {
		same := slices.Equal(before, now)
		count[same]++
		if !same {
			fmt.Printf("%s: output changed\n%s", name, firstDifference(before, now))
		}
	}
	for _, repeat := range []func(*regexp.Regexp, compareFunc) error{r.rerecordDecisions, r.rerecordPCS, r.rerecordTools} {
		if err := repeat(names, compare); err != nil && !errors.Is(err, recordings.ErrMissing) {
			return err
		}
	}
	if len(count) == 0 {
		return fmt.Errorf("no repeatable recording matches '%s'", names)
	}
	fmt.Printf("%d unchanged, %d changed\n", count[true], count[false])
	return nil
}

// volatile matches the CIB attributes that are not part of the configuration.
var volatile = regexp.MustCompile(` (epoch|num_updates|admin_epoch|cib-last-written|update-\w+|crm_feature_set|have-quorum|dc-uuid)="[^"]*"`)

func (r *recorder) rerecordPCS(names *regexp.Regexp, compare compareFunc) error {
	calls, blobs, err := recordings.PCSCalls()
	for _, c := range calls {
		name := "pcs " + c.Command
		args := strings.Join(c.Argv, " ")
		selfContained := strings.Contains(args, "{W}") && len(c.Settings)+len(c.Dirs)+len(c.Random) == 0 &&
			c.Env["PCS_AUTO_COMPLETE"] == "" && !strings.Contains(strings.ToLower(args), "mock")
		if !selfContained || !names.MatchString(name) { // a call without a file depends on the host
			continue
		}
		files, before := map[string]string{}, c.Expect
		before.Out, _ = withoutUsage(before.Out)
		before.Err, _ = withoutUsage(before.Err)
		for file, sha := range c.Files {
			files[file] = blobs[sha]
			r.blob(blobs[sha])
		}
		a, err := r.runPCS(&c, files)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		was, is := resultLines(before.RC, before.Err+before.Out), resultLines(a.rc, c.Expect.Err+c.Expect.Out)
		for _, file := range slices.Sorted(maps.Keys(a.files)) {
			is = append(is, lines(volatile.ReplaceAllString(a.files[file], ""))...)
			text := files[file]
			if sha := before.Files[file]; sha != nil {
				text = blobs[*sha]
			}
			was = append(was, lines(volatile.ReplaceAllString(text, ""))...)
		}
		compare(fmt.Sprintf("%s: %q", name, c.Argv), was, is)
	}
	return err
}

func (r *recorder) rerecordTools(names *regexp.Regexp, compare compareFunc) error {
	calls, files, err := recordings.ToolCalls()
	for _, c := range calls {
		name := fmt.Sprintf("cli %s %d", c.Suite, c.N)
		selfContained := isEmptyJSON(c.Context) && isEmptyJSON(c.Setup) && isEmptyJSON(c.Stdin) && isEmptyJSON(c.Before)
		if !selfContained || !names.MatchString(name) {
			continue
		}
		env, given := map[string]string{}, map[string]string{}
		for variable, value := range c.Env {
			if text, ok := value.(string); ok {
				env[variable] = strings.ReplaceAll(text, inputs, "{W}")
			}
		}
		for file, text := range files {
			if strings.Contains(c.Command+fmt.Sprint(c.Env), inputs+"/"+file) {
				given[file], r.inputs[file] = text, text
			}
		}
		a, err := r.runIn(given, env, "sh", "-c", strings.ReplaceAll(c.Command, inputs, "{W}"))
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		before := c
		c.RC, c.Output = a.rc, lines(strings.ReplaceAll(a.errs+a.out, "{W}", inputs))
		r.toolCalls = append(r.toolCalls, c)
		compare(name+": "+c.Command, resultLines(before.RC, strings.Join(before.Output, "\n")), resultLines(c.RC, strings.Join(c.Output, "\n")))
	}
	return err
}

// resultLines returns the exit status and the non-empty output lines, without trailing white space.
func resultLines(status int, text string) []string {
	list := []string{fmt.Sprint("exit status ", status)}
	for _, line := range lines(text) {
		if line = strings.TrimRight(line, " \t"); line != "" {
			list = append(list, line)
		}
	}
	return list
}

func isEmptyJSON(raw []byte) bool {
	return len(raw) == 0 || string(raw) == "null" || string(raw) == `""`
}
