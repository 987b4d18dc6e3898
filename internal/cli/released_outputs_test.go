package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/test/testutil/filetest"
)

// timestamps matches the dates and times in the output, which differ between runs.
var timestamps = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ|[A-Z][a-z]{2} [A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \d{4}`)

// The output that scripts parse must be the same as that of a released version for the same CIB. This covers text, XML
// and JSON, the exit status, and the stream to which each part is written.
func TestReleasedOutputs(t *testing.T) {
	t.Chdir("testdata/released")
	commands, err := os.ReadFile("commands.txt")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("TZ", "UTC")
	var all strings.Builder
	for _, command := range strings.Split(strings.TrimSpace(string(commands)), "\n") {
		fmt.Fprintf(&all, "$ %s\n%s\n", command, outputOf(t, strings.Fields(command)))
	}
	filetest.ReleasedText(t, "outputs.txt", "$ ", all.String())
}

// outputOf runs a command on copies of the fixture files and returns its output and exit status as text.
func outputOf(t *testing.T, args []string) string {
	dir := t.TempDir()
	for _, name := range []string{"cib.xml", "corosync.conf"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		copied := filepath.Join(dir, name)
		filetest.Write(t, copied, string(text), 0o600)
		for i := range args {
			if args[i] == name {
				args[i] = copied
			}
		}
	}
	var out, errs bytes.Buffer
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Root: paths.Root(dir)}
	var status int
	if args[0] == "pcs" {
		status = Main(context.Background(), env, args[1:])
	} else {
		t.Setenv("CIB_file", filepath.Join(dir, "cib.xml"))
		status, _ = RunTool(context.Background(), env, args[0], args[1:])
	}
	output := out.String()
	if errs.Len() > 0 {
		output += "-- on stderr\n" + errs.String()
	}
	output = timestamps.ReplaceAllString(strings.ReplaceAll(output, dir+"/", ""), "DATE")
	return fmt.Sprintf("%s-- status %d\n", output, status)
}
