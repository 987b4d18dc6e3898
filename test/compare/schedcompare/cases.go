package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/cib"
	"gpcs/test/compare/parity"
)

// oldOptionNames maps the option names in the recorded cases to the names that older Pacemaker releases use.
var oldOptionNames = map[string]string{
	"fencing-enabled": "stonith-enabled", "fencing-action": "stonith-action", "fencing-timeout": "stonith-timeout",
	"stop-removed-resources": "stop-orphan-resources", "cancel-removed-actions": "stop-orphan-actions",
	"fencing-watchdog-timeout": "stonith-watchdog-timeout", "fencing-max-attempts": "stonith-max-attempts",
}

// simulatedNow is the Unix time at which inputs without a date are scheduled. A fixed time makes the results repeatable.
const simulatedNow = 1750000000

// recordedInputs returns the recorded cases whose names contain match, adapted to the installed Pacemaker release.
func recordedInputs(match string) ([]*input, error) {
	cases, err := parity.Load()
	if err != nil {
		return nil, err
	}
	var out []*input
	for _, c := range cases {
		doc, err := cib.ParseElement([]byte(c.Files["input.xml"]))
		if err != nil || !strings.Contains(c.Name, match) || len(c.Files["input.xml"]) > 250000 {
			continue
		}
		for _, e := range doc.FindElements("//nvpair") {
			if name, ok := oldOptionNames[e.SelectAttrValue("name", "")]; ok {
				e.CreateAttr("name", name)
			}
		}
		doc.CreateAttr("crm_feature_set", "3.16.1") // older feature sets use a different fail count format
		if doc.FindElement("//nvpair[@name='concurrent-fencing']") == nil {
			setOption(doc, "concurrent-fencing", "true")
		}
		if doc.SelectAttr("execution-date") == nil {
			doc.CreateAttr("execution-date", fmt.Sprint(simulatedNow))
		}
		out = append(out, &input{name: c.Name, kind: "none", doc: doc, args: c.Args})
	}
	return out, nil
}

// fileInputs returns an input for each CIB file that matches a pattern.
func fileInputs(pattern string, args []string) ([]*input, error) {
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		return nil, fmt.Errorf("no file matches %s", pattern)
	}
	var out []*input
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		doc, err := cib.ParseElement(data)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", file, err)
		}
		// Without its DC version, a CIB of a gpcs cluster is scheduled by Pacemaker's rules.
		setOption(doc, "dc-version", "3.0.0")
		out = append(out, &input{name: file, kind: "none", doc: doc, args: args})
	}
	return out, nil
}
