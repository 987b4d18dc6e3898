package main

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// reduce removes as many elements from the input as possible while preserving the most important difference in c. At
// least one of its lines must still differ.
func (p *pacemaker) reduce(in *input, c *comparison) *cib.Element {
	level := c.differing[0]
	want := c.lines(level)
	stillDiffers := func(doc *cib.Element) bool {
		now := p.compare(&input{doc: doc, args: in.args, native: in.native})
		return now != nil && slices.ContainsFunc(now.lines(level), func(l string) bool { return level == "end" || slices.Contains(want, l) })
	}
	doc := in.doc
	for {
		smaller := false
		for _, path := range []string{"status/*", "configuration/constraints/*", "configuration/resources/*", "configuration/*/*", "status/*/lrm/lrm_resources/*",
			"configuration/resources/*/*", "status/*/*", "configuration//*", "status//*"} {
			for i := 0; i < len(doc.FindElements(path)); {
				try := doc.Copy()
				e := try.FindElements(path)[i]
				if strings.HasPrefix(path, "configuration/resources/") || e.Tag == "primitive" || e.Tag == "group" || e.Tag == "clone" {
					gone := map[string]bool{id(e): true}
					for _, k := range e.FindElements(".//*") {
						gone[id(k)] = true
					}
					delete(gone, "")
					e.Parent().RemoveChild(e)
					dropReferences(&input{doc: try}, gone)
				} else {
					e.Parent().RemoveChild(e)
				}
				if stillDiffers(try) {
					doc, smaller = try, true
				} else {
					i++
				}
			}
		}
		if !smaller {
			return doc
		}
	}
}
