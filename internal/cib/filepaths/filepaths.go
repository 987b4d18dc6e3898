// Package filepaths reads the paths that administrators have added to the files of resources, or excluded from them. They are stored in
// a property set that only users with the permission "full" may change. The scheduler ignores the set, and so does Pacemaker's.
package filepaths

import (
	"strings"

	"gpcs/internal/cib"
)

// SetID is the ID of the property set. The name of each pair is a Rule.Key, and its value is Include or Exclude.
const SetID = "gpcs-resource-files"

// The effects of a rule.
const (
	Include = "include"
	Exclude = "exclude"
)

const keyPrefix = "gpcs-file:"

// Rule includes or excludes a path, with all that is below it. The path of an exclusion is a pattern of path.Match.
type Rule struct{ Resource, Path, Effect string }

// Key returns the name under which the CIB stores the rule.
func (r Rule) Key() string { return keyPrefix + r.Resource + ":" + r.Path }

// Set returns the property set, or nil.
func Set(doc *cib.Document) *cib.Element {
	if config := doc.Find("crm_config"); config != nil {
		for _, set := range config.ChildElements() {
			if set.Tag == cib.PropertySet && cib.ID(set) == SetID {
				return set
			}
		}
	}
	return nil
}

// Read returns all rules. It follows no id-ref, because other users can change the element that it refers to.
func Read(doc *cib.Document) (rules []Rule) {
	set := Set(doc)
	if set == nil {
		return nil
	}
	for _, pair := range set.ChildElements() {
		key, isRule := strings.CutPrefix(pair.SelectAttrValue("name", ""), keyPrefix)
		if resource, path, hasPath := strings.Cut(key, ":/"); isRule && hasPath {
			rules = append(rules, Rule{resource, "/" + path, pair.SelectAttrValue("value", "")})
		}
	}
	return rules
}
