package replica

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// settings is the part of a CIB's configuration that administrators write, without the cluster's own
// bookkeeping. It maps the path of each element, as cib.Diff writes it, to the element's attributes and text.
// Empty containers have no entry.
type settings map[string]string

const configurationPath = "/cib/configuration"

// orderSuffix is appended to a path for the entry that lists the order of the element's children.
const orderSuffix = "/#order"

// automaticProperties are the cluster properties that the cluster maintains itself.
var automaticProperties = []string{"have-watchdog", "dc-version", "cluster-infrastructure", "cluster-name", "last-lrm-refresh"}

func settingsOf(doc *cib.Document) settings {
	s := settings{}
	if configuration := doc.Configuration(); configuration != nil {
		s.add(configurationPath, configuration)
	}
	return s
}

// isConfigured reports whether a CIB has settings other than those with which every new cluster starts. A node that has
// lost its disk has those too, and they must not give its CIB precedence over the cluster's.
func isConfigured(doc *cib.Document) bool {
	s := settingsOf(doc)
	return len(s) > 0 && !s.equal(settingsOf(cib.NewCluster("", "")))
}

// add adds an element and its descendants. It reports whether any of them is a setting.
func (s settings) add(path string, e *cib.Element) bool {
	if e.Tag == "nvpair" && strings.HasPrefix(path, configurationPath+"/crm_config/") &&
		(slices.Contains(automaticProperties, cib.Name(e)) || dbrecord.IsName(cib.Name(e))) {
		return false
	}
	var children []string
	for _, child := range e.ChildElements() {
		if step := pathStep(child); s.add(path+"/"+step, child) {
			children = append(children, step)
		}
	}
	if len(children) > 1 && e.Tag != "nodes" && e.Tag != "configuration" {
		s[path+orderSuffix] += strings.Join(children, " ")
	}
	var content []string
	for _, a := range e.Attr {
		if a.Key != "id" && (e.Tag != "node" || a.Key != "uname") {
			content = append(content, fmt.Sprintf("%s=%q", a.Key, a.Value))
		}
	}
	slices.Sort(content)
	if text := strings.TrimSpace(e.Text()); text != "" {
		content = append(content, text)
	}
	isContainer := cib.ID(e) == "" || e.Tag == "node" || e.Tag == cib.PropertySet
	if isContainer && len(content) == 0 {
		return len(children) > 0
	}
	s[path] += strings.Join(content, " ") + ";"
	return true
}

func pathStep(e *cib.Element) string {
	if id := cib.ID(e); id != "" {
		return fmt.Sprintf("%s[@id='%s']", e.FullTag(), id)
	}
	return e.FullTag()
}

func (s settings) equal(other settings) bool { return maps.Equal(s, other) }

// agreesOn reports whether other and s have the same values for all elements that a diff changed.
// s must be the settings of a CIB to which the diff was applied.
func (s settings) agreesOn(diff *cib.Element, other settings) bool {
	for _, change := range cib.Changes(diff) {
		path, same := cib.ChangePath(change), false
		switch cib.ChangeOperation(change) {
		case "create":
			same = !slices.ContainsFunc(change.ChildElements(), func(e *cib.Element) bool {
				return !s.isSubsetAt(path+"/"+pathStep(e), other)
			})
		case "delete":
			same = other.isSubsetAt(path, s)
		case "modify":
			same = s[path] == other[path]
		case "move":
			order := path[:max(strings.LastIndex(path, "/"), 0)] + orderSuffix
			same = s[order] == other[order]
		}
		if !same {
			return false
		}
	}
	return true
}

// isSubsetAt reports whether other contains every element that s has at or below root.
func (s settings) isSubsetAt(root string, other settings) bool {
	for path, content := range s {
		rest, below := strings.CutPrefix(path, root)
		if !below || (rest != "" && rest[0] != '/') || other[path] == content {
			continue
		}
		if !strings.HasSuffix(path, orderSuffix) || !isSubsequence(strings.Fields(content), strings.Fields(other[path])) {
			return false
		}
	}
	return true
}

func isSubsequence(part, whole []string) bool {
	for _, item := range whole {
		if len(part) > 0 && part[0] == item {
			part = part[1:]
		}
	}
	return len(part) == 0
}
