package pacemaker

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/fence"
	"gpcs/internal/status"
	"gpcs/internal/status/finding"
)

// ParseFencingHistory returns the events in the XML output of "stonith_admin --history", oldest first.
func ParseFencingHistory(output string) ([]fence.Record, error) {
	root, err := cib.ParseElement([]byte(output))
	if err != nil {
		return nil, fmt.Errorf("its output is not XML: %w", err)
	}
	switch result := root.SelectElement("status"); {
	case result == nil:
		return nil, errors.New("its output has no status")
	case cib.Value(result, "code") != "0":
		return nil, errors.New(cib.Value(result, "message"))
	}
	var records []fence.Record
	for i, e := range slices.Backward(root.FindElements(".//fence_event")) {
		r := fence.Record{ID: strconv.Itoa(i), Target: cib.Value(e, "target"), Action: cib.Value(e, "action"), State: cib.Value(e, "status"),
			Origin: cib.Value(e, "origin"), Client: cib.Value(e, "client"), Delegate: cib.Value(e, "delegate"), Reason: cib.Value(e, "exit-reason")}
		if program, _, _ := strings.Cut(r.Client, "."); program != "pacemaker-controld" && program != "" {
			r.Cause = &cause.Cause{Kind: cause.Requested, Client: program, Node: r.Origin}
		}
		if r.State != fence.StatePending {
			// Pacemaker puts a space before an offset, but not before "Z".
			completed := strings.NewReplacer(" +", "+", " -", "-", " Z", "Z").Replace(cib.Value(e, "completed"))
			at, err := time.Parse(time.DateTime+"Z07:00", completed)
			if err != nil {
				return nil, fmt.Errorf("the time '%s' has an unknown format", cib.Value(e, "completed"))
			}
			r.CompletedMS = at.UnixMilli()
		}
		records = append(records, r)
	}
	return records, nil
}

// FencingProblems describes each node whose last fencing is in progress or has failed. It omits the unclean nodes and unfencing,
// which the explanations cover.
func FencingProblems(v *status.View) (found []finding.Finding) {
	isDescribed := map[string]bool{}
	for _, n := range v.Nodes {
		isDescribed[n.Name] = n.Unclean
	}
	for _, r := range slices.Backward(slices.Concat(v.Fencing, v.PendingFencing)) {
		switch {
		case isDescribed[r.Target], r.Action == fence.On:
		case r.State == fence.StatePending:
			found = append(found, finding.FencingPending.Warningf("%s is being fenced, on the request of %s on %s", r.Target, r.Client, r.Origin))
		case r.State == fence.Failed:
			found = append(found, finding.FencingFailed.Warningf("The last attempt to fence %s failed", r.Target).
				Continued(" at %s (%s). Fix the cause, then run 'pcs stonith history cleanup %s'",
					time.UnixMilli(r.CompletedMS).In(v.Now.Location()).Format(time.DateTime), r.FailureText(), r.Target))
		}
		isDescribed[r.Target] = true
	}
	return found
}
