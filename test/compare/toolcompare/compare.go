package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// comparison runs the same calls on the same files with gpcs and with each release.
type comparison struct {
	releases []*release
	files    map[string]string
}

// outcome holds the results of one call.
type outcome struct {
	call
	tool string
	got  result
	want []result // by release
}

// prepareFiles reads the input files, and makes cib.xml describe a running cluster.
func (c *comparison) prepareFiles() (err error) {
	if c.files, err = readTestdata(".xml"); err != nil {
		return err
	}
	res, err := c.releases[0].runReal(statusScript, c.files)
	if err != nil || res.Status != 0 {
		return errors.Join(err, fmt.Errorf("simulate the status of %s: %s", cibFile, res))
	}
	cib, err := base64.StdEncoding.DecodeString(res.Stdout)
	c.files[cibFile] = string(cib)
	return err
}

// listCalls returns the calls for the options that the real tool lists.
func (c *comparison) listCalls(tool string, p plan) ([]call, error) {
	// The tools that are shell scripts only have --help.
	help, err := c.releases[0].runReal(tool+" --help-all 2>/dev/null || "+tool+" --help", c.files)
	if err != nil {
		return nil, err
	}
	options := parseHelp(help.Stdout)
	if len(options) == 0 {
		return nil, fmt.Errorf("the real %s lists no options: %s", tool, help)
	}
	return p.calls(tool, options)
}

// runAll runs the selected calls of all tools, and prints the options that are skipped.
func (c *comparison) runAll(selected *regexp.Regexp) ([]outcome, error) {
	plans, err := readTestdata(".txt")
	if err != nil {
		return nil, err
	}
	var outcomes []outcome
	for _, name := range slices.Sorted(maps.Keys(plans)) {
		tool, p := strings.TrimSuffix(name, ".txt"), parsePlan(plans[name])
		calls, err := c.listCalls(tool, p)
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(p.skipped)) {
			fmt.Printf("skipped: %s %s (%s)\n", tool, name, p.skipped[name])
		}
		for _, call := range calls {
			if selected.MatchString(call.command) {
				outcomes = append(outcomes, outcome{call: call, tool: tool})
			}
		}
	}
	// The pools of sandboxes limit how many calls run at the same time.
	errs := make([]error, len(outcomes))
	var wg sync.WaitGroup
	for i := range outcomes {
		wg.Go(func() { errs[i] = c.runCall(&outcomes[i]) })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return outcomes, nil
}

// runCall runs a call with gpcs and with each release, and stores the results in o.
func (c *comparison) runCall(o *outcome) (err error) {
	for _, r := range c.releases {
		want, err := r.runReal(o.command, c.files)
		if err != nil {
			return err
		}
		o.want = append(o.want, want)
	}
	o.got, err = c.releases[0].run(request{gpcsPath, o.command, c.files})
	return err
}

// matches reports whether gpcs's result equals one of those in want. counted is false if all results in want are
// crashes.
func (o outcome) matches(want ...result) (identical, counted bool) {
	want = slices.DeleteFunc(slices.Clone(want), result.crashed)
	return !o.got.timedOut() && slices.Contains(want, o.got), len(want) > 0
}
