package main

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	"gpcs/test/compare/parity"
	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/recordings"
)

// programs are stubs for the original programs. They echo their arguments, and pcs also modifies cib.xml.
var programs = map[string]string{
	"pcs":          "#!/bin/sh\n" + `echo "$3 $4"; printf '\nUsage: pcs tag...\nmore\n' >&2; echo '<!-- changed -->' >>"$2"; exit 3` + "\n",
	"crm_resource": "#!/bin/sh\n" + `[ "$1" = --show-metadata ] && exec echo "<resource-agent name='$2'/>"; echo "$# words"; wc -l <"$CIB_file"` + "\n",
	"crm_simulate": "#!/bin/sh\n" + `case $* in *-G*) echo "<transition_graph batch-limit=\"1\" id=\"$(grep -c cib ` +
		`"$2")\"/>" >"$4"; printf 'b\na\n';; *) echo summary;; esac` + "\n",
}

// The loaders that the comparison tests use must be able to read new recordings.
func TestRecord_OutputIsReadableByLoaders(t *testing.T) {
	dir := t.TempDir()
	for name, text := range programs {
		filetest.Write(t, filepath.Join(dir, "bin", name), text, 0o755)
	}
	calls := filepath.Join(dir, "calls.txtar")
	filetest.Write(t, calls, "pcs -f cib.xml 'two words' ocf:heartbeat:IPaddr2\ncrm_resource --locate\n-- cib.xml --\n<cib/>\n", 0o600)
	decision := filepath.Join(dir, "one.xml")
	filetest.Write(t, decision, "<cib/>\n", 0o600)

	r := newRecorder(t.TempDir(), nil)
	r.path = filepath.Join(dir, "bin") + ":" + r.path
	for _, err := range []error{r.recordCalls(calls), r.recordDecision(decision), r.write(filepath.Join(dir, "out"))} {
		if err != nil {
			t.Fatal(err)
		}
	}

	t.Setenv("GPCS_RECORDINGS", filepath.Join(dir, "out"))
	pcs, blobs, err := recordings.PCSCalls()
	if err != nil || len(pcs) != 1 {
		t.Fatalf("PCSCalls() = %+v, %v; want one call", pcs, err)
	}
	got := pcs[0]
	if want := []string{"-f", "{W}/cib.xml", "two words", "ocf:heartbeat:IPaddr2"}; !reflect.DeepEqual(got.Argv, want) ||
		blobs[got.Files["cib.xml"]] != "<cib/>\n" {
		t.Errorf("recorded call = %+v, want arguments %q and the original cib.xml", got, want)
	}
	if e := got.Expect; e.RC != 3 || e.Out != "two words ocf:heartbeat:IPaddr2\n" || e.Err != "\nUsage: pcs tag...\n" || got.Check.Stderr.Mode != "start" ||
		e.Files["cib.xml"] == nil || blobs[*e.Files["cib.xml"]] != "<cib/>\n<!-- changed -->\n" {
		t.Errorf("recorded result = %+v, checks = %+v; want status 3, the stub's output with a truncated usage, and the modified cib.xml", e, got.Check)
	}
	if file, err := recordings.Find("corpus/pcs/data/agents/ocf__heartbeat__IPaddr2_metadata.xml"); err != nil {
		t.Errorf("Find(agent metadata) = %q, %v; want the file to exist", file, err)
	}
	helpers, _, err := recordings.ToolCalls()
	if err != nil || len(helpers) != 1 || !reflect.DeepEqual(helpers[0].Output, []string{"1 words", "2"}) {
		t.Errorf("recorded tool calls = %+v, %v; want one call with the stub's output", helpers, err)
	}
	cases, err := parity.Load()
	if err != nil || len(cases) != 1 || cases[0].Files["scores.txt"] != "a\nb\n" || cases[0].Files["exp.xml"] != "<transition_graph  id=\"1\"/>\n" {
		t.Errorf("parity.Load() = %+v, %v; want one case with sorted scores and a graph without batch-limit", cases, err)
	}

	// Repeating the recording with the same programs must give the same results.
	again := newRecorder(t.TempDir(), nil)
	again.path = r.path
	count := map[bool]int{}
	compare := func(_ string, before, now []string) { count[reflect.DeepEqual(before, now)]++ }
	if err := again.rerecordPCS(regexp.MustCompile("pcs"), compare); err != nil || count[true] != 1 || count[false] != 0 {
		t.Errorf("unchanged (true) and changed (false) recordings = %v, error %v; want one unchanged", count, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "cib.xml")); err == nil {
		t.Error("a call wrote cib.xml outside its working directory")
	}
}
