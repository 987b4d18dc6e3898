package advice

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
	"gpcs/test/compare/parity"
	"gpcs/test/testutil/recordings"
	"gpcs/test/testutil/tier"
)

// forRecordedCIBs runs a parallel subtest for each recorded input of the scheduler.
func forRecordedCIBs(t *testing.T, check func(*testing.T, *cib.Document)) {
	t.Helper()
	tier.Slow(t)
	cases, err := parity.Load()
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			doc := upgrade.Readable(must(cib.Parse([]byte(c.Files["input.xml"])))).Copy()
			upgrade.TakeOver(doc)
			check(t, doc)
		})
	}
}

// offeredCommand matches a fix that ends with commands that change the cluster.
var offeredCommand = regexp.MustCompile(`(?:^|run: )(pcs (?:constraint|property set|node un|cluster ` +
	`start|(?:resource|stonith) (?:update|meta|clear|manage|enable|cleanup|defaults)).*)$`)

// effects has, for each command, the only lines of the configuration that it may remove and add. See flatten.
var effects = []struct{ command, removed, added string }{
	{`^constraint delete (\S+)$`, `^/constraints/\w+#$1\b`, ``},
	{`^resource clear `, `^/constraints/rsc_location#cli-`, ``},
	{`^constraint (colocation add|order) `, ``, `^/constraints/rsc_(colocation|order)#`},
	{`^property set ([\w-]+)=(\S*)$`, `^/crm_config $1=`, `^/crm_config $1=$2$`},
	{`^resource defaults update ([\w-]+)=`, `^/rsc_defaults $1=`, `^/rsc_defaults $1=`},
	{`^node un(\w+) `, `^/nodes/node#\S+ $1=`, ``},
	{`^stonith enable (\S+)$`, `/meta target-role=`, ``},
	{`^resource manage `, `/meta is-managed=`, ``},
	{`^\w+ meta (\S+) ([\w-]+)=(?:\S* ([\w-]+)=)?`, `#$1/meta ($2|$3)=`, `#$1/meta ($2|$3)=`},
	{`^\w+ update (\S+) op \w+ .*timeout=(\w+)( id=\S+)?$`, `#$1/op#\S+ timeout=`, `#$1/op#\S+ timeout=$2$|#$1/op#\S+-interval-(0s|30s) `},
	{`^\w+ update (\S+) op monitor .*enabled=true`, `#$1/op#\S+ enabled=`, `#$1/op#\S+ enabled=true`},
	{`^\w+ update (\S+) op monitor interval=\S+ role=\w+$`, ``, `#$1/op#\S+ `},
	{`^\w+ update (\S+) op monitor interval=29s`, ``, `#$1/op#\S+-interval-29s\S* `},
	{`^\w+ update (\S+) ([\w-]+)=(?:.* ([\w-]+)=)?`, `#$1 ($2|$3)=`, `#$1 ($2|$3)=`},
}

// flatten returns one line for each attribute and each name-value pair below e.
func flatten(e *cib.Element, path string) (lines []string) {
	for _, child := range e.ChildElements() {
		switch child.Tag {
		case "nvpair":
			lines = append(lines, fmt.Sprintf("%s %s=%s", path, child.SelectAttrValue("name", ""), child.SelectAttrValue("value", "")))
		case "meta_attributes":
			lines = append(lines, flatten(child, strings.Replace(path+"/meta", "/rsc_defaults/meta", "/rsc_defaults", 1))...)
		case "instance_attributes", "cluster_property_set", "operations":
			lines = append(lines, flatten(child, path)...)
		default:
			own := strings.TrimSuffix(path+"/"+child.Tag+"#"+child.SelectAttrValue("id", ""), "#")
			for _, a := range child.Attr {
				lines = append(lines, fmt.Sprintf("%s %s=%s", own, a.Key, strings.NewReplacer("Master", "Promoted", "Slave", "Unpromoted").Replace(a.Value)))
			}
			lines = append(lines, flatten(child, own)...)
		}
	}
	return lines
}

// checkEffect checks that a command has changed something, and only what its words say.
func checkEffect(t *testing.T, args []string, before, after *cib.Document) {
	t.Helper()
	line := strings.Join(args, " ")
	old, current := flatten(before.Configuration(), ""), flatten(after.Configuration(), "")
	for _, effect := range effects {
		words := regexp.MustCompile(effect.command).FindStringSubmatch(line)
		if words == nil {
			continue
		}
		changes := 0
		check := func(verb, allowed string, lines, other []string) {
			for i, word := range words {
				allowed = strings.ReplaceAll(allowed, fmt.Sprint("$", i), regexp.QuoteMeta(word))
			}
			for _, l := range lines {
				if slices.Contains(other, l) {
					continue
				}
				if changes++; allowed == "" || !regexp.MustCompile(allowed).MatchString(l) {
					t.Errorf("pcs %s also %s %s", line, verb, l)
				}
			}
		}
		check("removes", effect.removed, old, current)
		check("adds", effect.added, current, old)
		if changes == 0 {
			t.Errorf("pcs %s changes nothing", line)
		}
		return
	}
	t.Errorf("the test does not know the effect of: pcs %s", line)
}

// runFix runs the commands of a fix on a copy of doc. It returns nil if one of them needs a running cluster, and was
// therefore only previewed.
func runFix(t *testing.T, w workspace, doc *cib.Document, script string) *cib.Document {
	t.Helper()
	w.write(t, doc)
	for _, args := range splitCommands(t, script) {
		needsCluster := args[1] == "cleanup" || args[1] == "start"
		typed := args
		if needsCluster {
			typed = append([]string{"plan", "--"}, args...)
		} else if args[1] == "update" {
			typed = append(slices.Clip(args), "--force") // the agents of the recordings are not installed
		}
		if out, ok := w.pcs(t, typed...); !ok {
			t.Errorf("%s failed: %s", script, out)
			return nil
		}
		if needsCluster {
			return nil
		}
		after := w.read()
		checkEffect(t, args, doc, after)
		doc = after
	}
	return doc
}

// problems returns the code and the object for each object of each warning and error.
func problems(findings []finding.Finding) (list [][2]string) {
	for _, f := range findings {
		if f.Severity == finding.Note {
			continue
		}
		for _, object := range f.Objects {
			list = append(list, [2]string{string(f.Code), object})
		}
		if len(f.Objects) == 0 {
			list = append(list, [2]string{string(f.Code), ""})
		}
	}
	return list
}

func TestDoctor_FixesHaveThePromisedEffect(t *testing.T) {
	forRecordedCIBs(t, func(t *testing.T, doc *cib.Document) {
		w, in := newWorkspace(t, doc), doctorInput(doc, false)
		known := problems(doctor.Merge(doctor.CheckConfiguration(in)))
		for _, f := range examine(in) {
			if len(f.Objects) == 0 && f.Severity != finding.Note && !slices.Contains(doctor.ClusterWideCodes, f.Code) {
				t.Errorf("%s has no object, so it cannot be accepted", f.Code)
			}
			match := offeredCommand.FindStringSubmatch(f.Fix)
			if match == nil || strings.Contains(f.Fix, "...") && f.Action == nil {
				continue
			}
			t.Logf("fix: %s: %s", f.Code, f.Fix)
			after := runFix(t, w, doc, match[1])
			if after == nil {
				continue
			}
			changed := doctorInput(after, false)
			remaining := doctor.Merge(doctor.CheckConfiguration(changed))
			for _, p := range problems(remaining) {
				if !slices.Contains(known, p) {
					t.Errorf("%s adds the finding %v", f.Fix, p)
				}
			}
			if f.Code == finding.NoFailoverTarget {
				remaining = slices.Collect(doctor.CheckFailover(changed))
			}
			for _, other := range remaining {
				if other.Summary == f.Summary && slices.Contains(other.Evidence, f.Evidence[0]) {
					t.Errorf("%s does not remove the finding: %s", f.Fix, f.Summary)
				}
			}
		}
	})
}
