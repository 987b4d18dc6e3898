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
	key, found := applicableKey(doc, all, target)
	if !found {
		return nil
	}
	byIndex := map[int][]string{}
	for _, l := range all {
		index, err := strconv.Atoi(l.Index)
		if levelKey(l) != key || err != nil {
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

// applicableKey returns the levelKey of the levels that apply to target.
func applicableKey(doc *cib.Document, all []cib.FencingLevel, target string) (key string, found bool) {
	for _, l := range slices.Backward(all) {
		if l.Target != "" && strings.EqualFold(l.Target, target) {
			return levelKey(l), true
		}
	}
	for _, l := range all {
		if matchesPatternOrAttribute(doc, l, target) {
			return levelKey(l), true
		}
	}
	return "", false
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

// matchesPatternOrAttribute reports whether a level selects target in another way than by its name. An invalid pattern
// matches nothing.
func matchesPatternOrAttribute(doc *cib.Document, l cib.FencingLevel, target string) bool {
	if pattern := l.TargetPattern; pattern != "" {
		re, err := regexp.Compile(pattern)
		return err == nil && re.MatchString(target)
	}
	value, known := nodeAttribute(doc, target, l.TargetAttribute)
	return known && value == l.TargetValue
}

// nodeAttribute returns a permanent attribute of a node.
func nodeAttribute(doc *cib.Document, node, name string) (value string, ok bool) {
	for _, n := range cib.Nodes(doc) {
		if strings.EqualFold(cib.NodeName(n), node) {
			read := option.NewReader(doc)
			return read.Values(n, cib.InstanceAttributes, read.At(unknownTime)).Lookup(name)
		}
	}
	return "", false
}

// Working returns the names of the nodes on which the device's most recent operation was a successful start or monitor.
// The device was reachable from those nodes, so a plan prefers them as executors.
func Working(doc *cib.Document, device string) []string {
	var nodes []string
	for _, state := range cib.NodeStates(doc) {
		for _, rsc := range cib.Histories(state) {
			if cib.ID(rsc) == device && isWorking(rsc) {
				nodes = append(nodes, cib.NodeName(state))
			}
		}
	}
	return nodes
}

// Unreachable reports whether the device has been started on some node but works on none. It ignores starts that are
// still in progress.
func Unreachable(doc *cib.Document, device string) bool {
	wasStarted := false
	for _, state := range cib.NodeStates(doc) {
		for _, rsc := range cib.Histories(state) {
			if cib.ID(rsc) != device {
				continue
			}
			if isWorking(rsc) {
				return false
			}
			for _, op := range cib.Operations(rsc) {
				h := cib.ReadEntry(op)
				if h.Task == "start" && h.ExecStatus != cib.ExecPending {
					wasStarted = true
				}
			}
		}
	}
	return wasStarted
}

// isWorking reports whether the latest operation in a device's history is a successful start or monitor.
func isWorking(history *cib.Element) (works bool) {
	latestCallID := -1
	for _, op := range cib.Operations(history) {
		h := cib.ReadEntry(op)
		if h.CallID < latestCallID {
			continue
		}
		latestCallID = h.CallID
		contactsDevice := h.Task == "start" || h.Task == "monitor"
		works = contactsDevice && h.ExitStatus == 0
	}
	return works
}
