package configfile

import (
	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
)

// defaultScore is the score that the pcs commands give a constraint. In the CIB, a missing score counts as 0.
const defaultScore = "INFINITY"

// addDefaults gives e the attributes that the corresponding pcs command would set if they are omitted.
func addDefaults(e *cib.Element) {
	if lacksScore(e) {
		e.CreateAttr("score", defaultScore)
	}
	if e.Tag == "op" && e.SelectAttr("interval") == nil {
		e.CreateAttr("interval", metadata.DefaultInterval(attr(e, "name")))
	}
}

// lacksScore reports whether e is a constraint or rule that has no effect without a score, and has none.
func lacksScore(e *cib.Element) bool {
	if e.SelectAttr("score") != nil {
		return false
	}
	switch e.Tag {
	case "rsc_colocation":
		return true
	case "rsc_location":
		return e.SelectAttr("node") != nil
	case "rule":
		return e.Parent().Tag == "rsc_location" && e.SelectAttr("score-attribute") == nil && e.SelectAttr("id-ref") == nil
	}
	return false
}
