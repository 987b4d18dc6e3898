package doctor

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/spelling"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
)

// repeatedFailures is the fail count from which restarts on the same node evidently do not help.
const repeatedFailures = 3

var standardActions = []string{"monitor", "start", "stop", "promote", "demote", "notify", "migrate_to", "migrate_from", "reload", "reload-agent"}

// advertisedActions are in the metadata of agents or init scripts, so pcs writes them as default operations.
var advertisedActions = []string{"status", "restart", "force-reload", "recover", "validate-all", "meta-data"}

// checkFailureHandling finds operations and meta attributes that keep the cluster from recovering a resource, or that
// make the recovery unsafe.
func checkFailureHandling(in Cluster, l layout) []finding.Finding {
	var found []finding.Finding
	for _, r := range l.resources {
		ops := slices.DeleteFunc(slices.Clone(l.c.Ops(r)), func(op model.ConfiguredOp) bool { return !op.Enabled })
		found = slices.Concat(found, checkOnFail(l.c, r, ops), checkOperationOptions(r, ops), checkThreshold(in, l.c, r, ops))
		if requires := r.Meta.Get("requires"); l.c.Config.Fencing && isStorage(r) && !isCloned(r) && (requires == "nothing" || requires == "quorum") {
			found = append(found, finding.RecoveryUnsafe.Warningf("%s can start while a lost node still uses the storage", r.ID).ForResource(r.ID).
				About("requires").WithEvidence("requires is %s, so the start does not wait for fencing", requires).
				WithFix("remove the meta attribute requires"))
		}
	}
	endless := l.filter(func(r *model.Resource) bool { return !hasThreshold(r) && !isCloned(r) })
	if len(endless) > 0 && len(l.c.Nodes) > 1 && !l.c.Config.Flag("start-failure-is-fatal") {
		found = append(found, finding.RecoveryLimited.Notef("A resource that cannot start is retried on the same node forever").
			WithEvidence("start-failure-is-fatal is false, and %s has no migration-threshold", endless[0].ID).
			WithFix("set the resource default migration-threshold"))
	}
	return found
}

func hasThreshold(r *model.Resource) bool {
	return r.MigrationThreshold > 0 && r.MigrationThreshold < model.Infinity
}

func checkOnFail(c *model.Cluster, r *model.Resource, ops []model.ConfiguredOp) []finding.Finding {
	var found []finding.Finding
	id := r.ConfiguredID()
	if !slices.ContainsFunc(ops, func(op model.ConfiguredOp) bool { return op.Name == "stop" }) {
		ops = append(slices.Clip(ops), model.ConfiguredOp{Name: "stop"}) // op_defaults still apply
	}
	for _, op := range ops {
		var f finding.Finding
		policy := strings.ToLower(c.OpMeta(r, nil, op.Name, op.IntervalMS, op.Element).Get("on-fail"))
		switch {
		case policy == "fence" && !c.Config.Fencing:
			f = finding.RecoveryLimited.Warningf("A failure stops %s instead of fencing its node, because fencing is disabled", id).
				WithFix("enable fencing, or remove on-fail")
		case op.Name == "stop" && (policy == "ignore" || policy == "restart"):
			f = finding.RecoveryUnsafe.Warningf("%s can start on another node after it has failed to stop", id).
				WithFix("remove on-fail from the stop operation")
		case op.Name == "stop" && policy == "block" && c.Config.Fencing,
			op.Name == "monitor" && slices.Contains([]string{"block", "ignore", "stop"}, policy):
			f = finding.New(suspicion(c, r), finding.RecoveryLimited, "The cluster does not recover %s after a failed %s", id, op.Name).
				WithFix("if that is not intended, remove on-fail")
		default:
			continue
		}
		found = append(found, f.ForResource(id).About("on-fail "+op.Name).WithEvidence("on-fail is %s for the %s operation", policy, op.Name))
	}
	return found
}

func checkOperationOptions(r *model.Resource, ops []model.ConfiguredOp) []finding.Finding {
	var found []finding.Finding
	id := r.ConfiguredID()
	for i, op := range ops {
		opID := cib.ID(op.Element)
		ignored := finding.OptionIgnored.Warningf("The operation %s of %s has no effect", opID, id).ForResource(id).About(opID)
		twin := slices.IndexFunc(ops[:i], func(o model.ConfiguredOp) bool { return o.Name == op.Name && o.IntervalMS == op.IntervalMS })
		switch similar := spelling.Closest(op.Name, standardActions); {
		case len(similar) > 0 && !slices.Contains(advertisedActions, op.Name):
			found = append(found, ignored.WithEvidence("the action %s is unknown, but resembles %s", op.Name, similar[0]).
				WithFix("correct the operation's name"))
		case op.IntervalMS > 0 && slices.Contains([]string{"start", "stop", "promote", "demote"}, op.Name):
			found = append(found, ignored.WithEvidence("a %s operation cannot recur", op.Name).WithFix("set its interval to 0"))
		case op.IntervalMS > 0 && twin >= 0:
			found = append(found, ignored.WithEvidence("%s has the same name and interval", cib.ID(ops[twin].Element)).
				WithFix("give each monitor its own interval, even if their roles differ"))
		}
		for _, a := range op.Attr {
			if name, text := a.Key, a.Value; (name == "timeout" || name == "interval") && looksLikeMilliseconds(text) {
				found = append(found, finding.TimeoutUnsafe.Warningf("The %s %s of %s is probably meant in milliseconds", op.Name, name, id).ForResource(id).
					About(opID+name).WithEvidence("operation %s has %s=%s, and a number without a unit means seconds", opID, name, text).
					WithFix("add a unit to the value"))
			}
		}
	}
	return found
}

// looksLikeMilliseconds reports whether a duration has no unit, and is round as milliseconds but not as seconds.
func looksLikeMilliseconds(text string) bool {
	n, err := strconv.Atoi(text)
	return err == nil && n >= 10000 && n%5000 == 0 && n%3600 != 0
}

// checkThreshold finds combinations of migration-threshold and failure-timeout with which a resource never moves, or
// never comes back.
func checkThreshold(in Cluster, c *model.Cluster, r *model.Resource, ops []model.ConfiguredOp) []finding.Finding {
	var found []finding.Finding
	id, expiry := r.ConfiguredID(), r.Meta.Duration("failure-timeout")
	report := func(severity finding.Severity, summary string) finding.Finding {
		return finding.New(severity, finding.RecoveryLimited, summary, id).ForResource(id).About("migration-threshold")
	}
	var fastest time.Duration
	for _, op := range ops {
		if interval := time.Duration(op.IntervalMS) * time.Millisecond; op.Name == "monitor" && interval > 0 && (fastest == 0 || interval < fastest) {
			fastest = interval
		}
	}
	switch {
	case len(c.Nodes) < 2:
		return nil
	case hasThreshold(r) && r.MigrationThreshold > 1 && expiry > 0 && expiry < fastest:
		found = append(found, report(finding.Warning, "Failed monitors of %s may never reach its migration-threshold").
			WithEvidence("a failure expires after %v, and the monitor runs every %v", expiry, fastest).
			WithFix("raise failure-timeout to several times the monitor's interval"))
	}
	for _, n := range c.Nodes {
		if in.State == nil || suspicion(c, r) == finding.Note {
			break
		}
		switch count, _ := c.FailCount(r, n); {
		case !hasThreshold(r) && count >= repeatedFailures && count < model.Infinity && !isCloned(r):
			found = append(found, report(finding.Note, "%s keeps restarting on the same node").
				WithEvidence("it has failed %d times on %s, and has no migration-threshold", count, n.Name).
				WithFix("to make it move after repeated failures, set the meta attribute migration-threshold"))
		case hasThreshold(r) && count > 0 && count < model.Infinity && expiry == 0:
			found = append(found, report(finding.Note, "The failures of %s never expire").
				WithEvidence("its fail count on %s is %d, and its migration-threshold is %d", n.Name, count, r.MigrationThreshold).
				WithFix("set the meta attribute failure-timeout, or clean up after each failure"))
		}
	}
	return found
}
