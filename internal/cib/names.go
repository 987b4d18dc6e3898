package cib

import (
	"fmt"
	"slices"
	"strings"
)

// MaxResourceID is the maximum length of a new resource's ID in bytes. Agents use the ID, with a prefix and a suffix,
// as a file name, and a file name has at most 255 bytes.
const MaxResourceID = 200

var resourceTags = []string{"primitive", "group", "clone", "master", "bundle"}

// checkNewResourceIDs returns an error if after has a resource ID that is too long and is not in before. before may be
// nil.
func checkNewResourceIDs(before, after *Document) error {
	for _, id := range longResourceIDs(after) {
		if before == nil || !slices.Contains(longResourceIDs(before), id) {
			return fmt.Errorf("resource name '%.40s...' has %d bytes, and the limit is %d because agents use it as a file name. "+
				"Choose a shorter name", id, len(id), MaxResourceID)
		}
	}
	return nil
}

func longResourceIDs(d *Document) (ids []string) {
	var walk func(parent *Element)
	walk = func(parent *Element) {
		for _, child := range parent.Child {
			e, ok := child.(*Element)
			switch {
			case !ok:
			case e.Tag == "configuration", e.Tag == "resources":
				walk(e)
			case slices.Contains(resourceTags, e.Tag):
				if id := e.SelectAttrValue("id", ""); len(id) > MaxResourceID {
					ids = append(ids, id)
				}
				walk(e)
			}
		}
	}
	walk(d.Root())
	return ids
}

// mayAddLongResourceID reports whether op could add a resource ID that is too long. This cheap test lets most requests
// skip checkNewResourceIDs.
func mayAddLongResourceID(op Op) bool {
	return len(op.XML) > MaxResourceID &&
		slices.ContainsFunc(resourceTags, func(tag string) bool { return strings.Contains(op.XML, "<"+tag) })
}
