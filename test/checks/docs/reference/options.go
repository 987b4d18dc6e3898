package reference

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/option"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
)

func propertyTable() string      { return definitionTable(option.Properties()) }
func metaAttributeTable() string { return definitionTable(option.MetaAttributes()) }

// definitionTable lists properties by name. It omits those that have no effect; see ignoredTable.
func definitionTable(properties []option.Property) string {
	slices.SortFunc(properties, func(a, b option.Property) int { return strings.Compare(a.Name, b.Name) })
	var rows [][]string
	for _, p := range properties {
		if ignored.Of(ignored.Property, p.Name, "") != nil {
			continue
		}
		kind := strings.ReplaceAll(p.Type, "nonnegative_", "non-negative ")
		if len(p.Values) > 0 {
			kind = code(p.Values...)
		}
		effect := strings.TrimSpace(sentence(p.Summary) + " " + strings.TrimSuffix(markup.Replace(p.Description), ".") + ".")
		if p.Generated {
			effect += " Set by the cluster."
		}
		if p.Deprecated {
			effect += " Deprecated."
		}
		rows = append(rows, []string{code(p.Name), kind, code(p.Default), effect})
	}
	return table([]string{"Name", "Type", "Default", "Effect"}, rows)
}

// ignoredTable lists the options of the given kinds that have no effect. Adjacent options with the same reason share a
// row.
func ignoredTable(kinds ...string) (string, error) {
	var rows [][]string
	for _, f := range ignored.All() {
		if !slices.Contains(kinds, f.Kind) {
			continue
		}
		if n := len(rows) - 1; n >= 0 && rows[n][1] == f.Kind && rows[n][2] == sentence(f.Why) {
			rows[n][0] += ", " + code(f.Name)
		} else {
			rows = append(rows, []string{code(f.Name), f.Kind, sentence(f.Why)})
		}
	}
	if len(rows) == 0 {
		return "", fmt.Errorf("found no ignored options of the kinds %q", kinds)
	}
	return table([]string{"Name", "Kind", "Reason"}, rows), nil
}

// validValues returns the values that the corosync.conf validator accepts for an option. The validator lists them when
// it rejects a value.
func validValues(section, name string) (string, error) {
	for _, r := range validate(section, map[string]string{name: "?"}) {
		if _, hint, ok := strings.Cut(r.Text, " is not a valid "+name+" value, use "); ok {
			return strings.ReplaceAll(hint, "'", "`"), nil
		}
	}
	return "", fmt.Errorf("the validator does not check the %s option %s", section, name)
}

// validate validates options as the pcs command for their section does.
func validate(section string, options map[string]string) report.List {
	c, err := conf.ParseCorosync([]byte("totem {\ntransport: knet\n}\n"))
	if err != nil {
		panic(err) // the input is constant
	}
	switch section {
	case "totem":
		return conf.Update{Totem: options}.Validate(c)
	case "transport":
		return conf.Update{Transport: options}.Validate(c)
	case "quorum":
		return conf.ValidateQuorum(c, options)
	case "device":
		return c.ValidateAddDevice(conf.DeviceChange{Model: "net", Options: options}, false)
	case "net":
		return c.ValidateAddDevice(conf.DeviceChange{Model: "net", ModelOpts: options}, false)
	case "heuristics":
		return c.ValidateAddDevice(conf.DeviceChange{Model: "net", Heuristics: options}, false)
	}
	return nil
}
