package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/sequence"
)

// fencingCounts has the statistics of the fencing steps of one kind.
type fencingCounts struct {
	steps, rejoins, failed int
	alerts, repeatedAlerts int
	lags                   []time.Duration
}

// fencingJudge is the judge of the sequences of sequence.GenerateFencing.
type fencingJudge map[sequence.Kind]*fencingCounts

func (j fencingJudge) check(step sequence.Step, real, gpcs compare.Observation) (text string, isComparable bool, err error) {
	result, err := compare.Fencing(step, real, gpcs)
	if err != nil {
		return "", false, err
	}
	if step.Kind != sequence.Command { // the setup steps are not counted
		j[step.Kind] = cmp.Or(j[step.Kind], &fencingCounts{})
		j[step.Kind].add(step, result)
	}
	isComparable = true
	for _, v := range result.Violations {
		text += fmt.Sprintf("    %s: %s\n", v.Check, v.Detail)
		isComparable = isComparable && v.Check != compare.DifferentEnd
	}
	return text, isComparable, nil
}

func (c *fencingCounts) add(step sequence.Step, result compare.FencingStep) {
	c.steps++
	c.alerts += result.Alerts
	c.repeatedAlerts += result.RepeatedAlerts
	c.lags = append(c.lags, result.Lags...)
	if step.Rejoin {
		c.rejoins++
	}
	if len(result.Violations) > 0 {
		c.failed++
	}
}

func (j fencingJudge) printTable(w io.Writer) {
	fmt.Fprintln(w, "The lag of a recovery is the time that gpcs takes minus the time that the real stack takes.")
	fmt.Fprintln(w, "kind\tsteps\twith rejoin\tfailed\treal alerts\trepeated by real\trecoveries\tmedian lag\tmaximum lag")
	for _, kind := range slices.Sorted(maps.Keys(j)) {
		c, lags := j[kind], "-\t-"
		if slices.Sort(c.lags); len(c.lags) > 0 {
			lags = fmt.Sprintf("%+.2f s\t%+.2f s", c.lags[len(c.lags)/2].Seconds(), slices.Max(c.lags).Seconds())
		}
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%s\n",
			kind, c.steps, c.rejoins, c.failed, c.alerts, c.repeatedAlerts, len(c.lags), lags)
	}
}
