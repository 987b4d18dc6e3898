package fence

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// Levels returns the device IDs of each fencing level of target, lowest index first. It uses the levels that name
// target or, if there are none, those of the first matching pattern or node attribute. It returns nil if no level
// applies.
func Levels(doc *cib.Document, target string) [][]string {
	all := cib.FencingLevels(doc)
	key := ""
	for _, l := range all {
		if l.Target != "" && strings.EqualFold(l.Target, target) {
			key = levelKey(l)
		}
	}
	for i := 0; i < len(all) && key == ""; i++ {
		if matches(doc, all[i], target) {
			key = levelKey(all[i])
		}
	}
	byIndex := map[int][]string{}
	for _, l := range all {
		index, err := strconv.Atoi(l.Index)
		if key == "" || levelKey(l) != key || err != nil {
			continue
		}
		for _, d := range l.Devices {
			byIndex[index] = append(byIndex[index], strings.TrimSpace(d))
		}
	}
	var levels [][]string
	for _, i := range slices.Sorted(maps.Keys(byIndex)) {
		levels = append(levels, byIndex[i])
	}
	return levels
}

// MayUse reports whether the fencing topology allows a device for target.
func MayUse(doc *cib.Document, device, target string) bool {
	levels := Levels(doc, target)
	return len(levels) == 0 || slices.Contains(slices.Concat(levels...), device)
}

// levelKey returns a key that identifies the set of targets of a level.
func levelKey(l cib.FencingLevel) string {
	return strings.Join([]string{strings.ToLower(l.Target), l.TargetPattern, l.TargetAttribute, l.TargetValue}, "\x00")
}

func matches(doc *cib.Document, l cib.FencingLevel, target string) bool {
	if pattern := l.TargetPattern; pattern != "" {
		re, err := regexp.Compile(pattern)
		return err == nil && re.MatchString(target)
	}
	name := l.TargetAttribute
	value, known := attribute(doc, target, name)
	return known && value == l.TargetValue
}

func attribute(doc *cib.Document, node, name string) (value string, ok bool) {
	for _, n := range cib.Nodes(doc) {
		if strings.EqualFold(cib.NodeName(n), node) {
			read := option.NewReader(doc)
			return read.Values(n, cib.InstanceAttributes, read.At(0)).Lookup(name)
		}
	}
	return "", false
}

// Working returns the names of the nodes on which the device's most recent operation was a successful start or monitor.
func Working(doc *cib.Document, device string) []string {
	var nodes []string
	for _, state := range cib.NodeStates(doc) {
		for _, rsc := range cib.Histories(state) {
			if cib.ID(rsc) == device && works(rsc) {
				nodes = append(nodes, cib.NodeName(state))
			}
		}
	}
	return nodes
}

// Unreachable reports whether the device has been started on some node but works on none. It ignores starts that are
// still in progress.
func Unreachable(doc *cib.Document, device string) bool {
	failed := false
	for _, state := range cib.NodeStates(doc) {
		for _, rsc := range cib.Histories(state) {
			if cib.ID(rsc) != device {
				continue
			}
			if works(rsc) {
				return false
			}
			for _, op := range cib.Operations(rsc) {
				h := cib.ReadEntry(op)
				failed = failed || h.Task == "start" && h.ExecStatus != cib.ExecPending
			}
		}
	}
	return failed
}

func works(rsc *cib.Element) bool {
	latest, good := -1, false
	for _, op := range cib.Operations(rsc) {
		if h := cib.ReadEntry(op); h.CallID >= latest {
			latest, good = h.CallID, (h.Task == "start" || h.Task == "monitor") && h.ExitStatus == 0
		}
	}
	return good
}
