package bundle

import (
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/strict"
)

// The rules for the numbers in a bundle.
var (
	countRules = []edit.ValueRule{
		edit.NonNegativeRule("promoted-max"), edit.PositiveRule("replicas"), edit.PositiveRule("replicas-per-host"),
	}
	controlPortRule = edit.PortRule("control-port")
	netmaskRule     = edit.ValueRule{Name: "host-netmask", Ok: strict.Count{Min: 1, Max: 32}.Valid,
		Hint: "a number of bits of the mask (1..32)"}
	portRules     = []edit.ValueRule{edit.PortRule("port"), edit.PortRule("internal-port")}
	portRangeRule = edit.ValueRule{Name: "range", Ok: portRangeOK, Hint: "port-port"}
)

// portRangeOK reports whether v is a port range such as "3000-3300".
func portRangeOK(v string) bool {
	from, to, found := strings.Cut(v, "-")
	return found && strict.Port.Valid(from) && strict.Port.Valid(to)
}

// worksAsWritten reports whether an attribute of e has a value that pcs refuses, but that the cluster uses as written.
func worksAsWritten(e *cib.Element, name, text string) bool {
	switch name {
	case "replicas":
		return text == "0"
	case "range":
		return strict.Port.Valid(text)
	case "host-netmask":
		return strings.Contains(cib.Value(e, "ip-range-start"), ":") && strict.Count{Min: 1, Max: 128}.Valid(text)
	}
	return false
}

// CheckNumbers validates the container, network or port mapping element of a bundle that was written directly into a
// CIB. Unlike the commands, it accepts the values for which worksAsWritten is true.
func CheckNumbers(e *cib.Element) report.List {
	var attributes edit.Pairs
	for _, a := range e.Attr {
		if !worksAsWritten(e, a.Key, a.Value) {
			attributes = append(attributes, edit.Pair{Name: a.Key, Value: a.Value})
		}
	}
	rules := slices.Concat(countRules, portRules, []edit.ValueRule{controlPortRule, netmaskRule, portRangeRule})
	return edit.CheckValues(attributes, report.Never, false, rules...)
}
