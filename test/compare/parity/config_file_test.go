package parity

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/admin/configfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/test/testutil/recordings"
)

// TestConfigFile_KeepsDecisions exports each recorded configuration and applies the file to an empty CIB with the same
// status. The scheduler must make the same decisions as for the original, and applying the file again must change
// nothing.
func TestConfigFile_KeepsDecisions(t *testing.T) {
	cases, err := Load()
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("TZ", "UTC")
	for _, c := range cases {
		original, err := cib.Parse([]byte(c.Files["input.xml"]))
		if err != nil {
			t.Fatalf("%s: %v", c.Name, err)
		}
		copied, err := copyThroughFile(original)
		if err != nil {
			t.Errorf("%s: %v", c.Name, err)
			continue
		}
		const title = "Transition Summary:"
		want := Block(c.Files["summary.txt"], title)
		got := Block(summarize(t, c, string(copied.Bytes())), title)
		if !Same(got, want) {
			want = Block(summarize(t, c, c.Files["input.xml"]), title) // gpcs may differ from the recording
		}
		if !Same(got, want) {
			t.Errorf("%s: decisions after export and apply:\n%s\nwant:\n%s", c.Name, got, want)
		}
	}
}

// With --force, the export of each recorded configuration applies to an empty CIB, and leaves no differences. The
// only exception is a configuration that violates every schema, or that crm_verify refuses.
func TestConfigFile_ExportsApply(t *testing.T) {
	cases, err := Load()
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	root := paths.Root(t.TempDir())
	var excused []string
	for _, c := range cases {
		original, err := cib.Parse([]byte(c.Files["input.xml"]))
		if err != nil {
			t.Fatalf("%s: %v", c.Name, err)
		}
		text, err := configfile.Export(original, nil)
		if err != nil {
			t.Fatalf("%s: %v", c.Name, err)
		}
		for name, secret := range configfile.Secrets(original, nil) {
			t.Setenv(name, secret)
		}
		target := root.Join(c.Name + ".xml") // pcs creates an empty CIB
		for _, args := range [][]string{{"apply", "-", "--force"}, {"diff", "-"}} {
			var output strings.Builder
			env := console.Env{Stdin: bytes.NewReader(text), Stdout: &output, Stderr: &output, Root: root, Time: recordings.RecordedAt}
			status := cli.Main(t.Context(), env, append([]string{"-f", target, "config"}, args...))
			if status == 0 {
				continue
			}
			if args[0] == "apply" && (violatesEverySchema(original) || refusedByVerify(t, c.Files["input.xml"])) {
				excused = append(excused, c.Name)
			} else {
				t.Errorf("%s: %s exited with %d:\n%s", c.Name, args[0], status, output.String())
			}
			break
		}
	}
	t.Logf("%d exports; not applicable and invalid: %v", len(cases), excused)
}

// violatesEverySchema reports whether a CIB can be loaded only with validation turned off.
func violatesEverySchema(doc *cib.Document) bool {
	readable := upgrade.Readable(doc)
	return !slices.ContainsFunc(cib.SchemasFrom("pacemaker-3.0"), func(schema string) bool { return readable.ViolationsAs(schema) == nil })
}

// refusedByVerify reports whether crm_verify finds a configuration invalid. It runs the real crm_verify if
// GPCS_STACK_ROOT names a root file system with Pacemaker, and otherwise that of gpcs.
func refusedByVerify(t *testing.T, input string) bool {
	const exitInvalid = 78
	if roots := filepath.SplitList(os.Getenv("GPCS_STACK_ROOT")); len(roots) > 0 {
		verify := exec.CommandContext(t.Context(), "chroot", roots[0], "crm_verify", "--xml-pipe")
		verify.Stdin = strings.NewReader(input)
		output, err := verify.CombinedOutput()
		if err != nil && verify.ProcessState.ExitCode() != exitInvalid {
			t.Fatalf("crm_verify in %s: %v\n%s", roots[0], err, output)
		}
		return err != nil
	}
	env := console.Env{Stdin: strings.NewReader(input), Stdout: io.Discard, Stderr: io.Discard, Root: paths.Root(t.TempDir()), Time: recordings.RecordedAt}
	status, _ := cli.RunTool(t.Context(), env, "crm_verify", []string{"--xml-pipe"})
	return status == exitInvalid
}

// copyThroughFile returns a CIB with the status of original, whose configuration comes from an exported file.
func copyThroughFile(original *cib.Document) (*cib.Document, error) {
	text, err := configfile.Export(original, nil)
	if err != nil {
		return nil, err
	}
	secrets := configfile.Secrets(original, nil)
	file, err := configfile.Parse(text, configfile.Sources{Env: func(name string) (string, bool) { return secrets[name], true }})
	if err != nil {
		return nil, err
	}
	doc := upgrade.Readable(original).Copy()
	empty := cib.New("", "").Configuration()
	doc.Root().RemoveChild(doc.Configuration())
	doc.Root().InsertChildAt(0, empty.Copy())
	if _, err := file.Merge(doc, false); err != nil {
		return nil, err
	}
	for _, target := range []*cib.Document{doc, upgrade.Readable(original)} {
		again := target.Copy()
		if _, err := file.Merge(again, true); err != nil {
			return nil, err
		}
		if differences, err := file.Diff(target, again, nil); err != nil || len(differences) > 0 {
			return nil, errors.Join(err, fmt.Errorf("applying the file again changes %v", differences))
		}
	}
	return doc, nil
}

// summarize returns the output of crm_simulate for a case with another input.
func summarize(t *testing.T, c Case, input string) string {
	var stdout strings.Builder
	env := console.Env{Stdin: strings.NewReader(input), Stdout: &stdout, Stderr: io.Discard, Root: paths.Root(t.TempDir()), Time: recordings.RecordedAt}
	if status, _ := cli.RunTool(t.Context(), env, "crm_simulate", append([]string{"-p", "-R"}, c.Args...)); status != 0 {
		t.Errorf("%s: crm_simulate exited with %d", c.Name, status)
	}
	return stdout.String()
}
