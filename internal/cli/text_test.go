package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
)

// Every command that writes to the CIB must reject a value that cannot be stored unchanged or cannot be passed to an
// agent, and must leave the CIB as it was.
func TestEdit_RejectsUnstorableValues(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "cib.xml")
	t.Setenv("CIB_file", file)
	before := cib.New(version.FileSchema, version.FileFeatures)
	before.Section("nodes").AddChild(cib.NewElement("node", "id", "1", "uname", "node1"))
	if err := os.WriteFile(file, before.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) (status int, output string) {
		var out bytes.Buffer
		env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: paths.Root(dir)}
		if args[0] == "pcs" {
			return Main(context.Background(), env, append([]string{"-f", file}, args[1:]...)), out.String()
		}
		status, _ = RunTool(context.Background(), env, args[0], args[1:])
		return status, out.String()
	}
	commands := [][]string{
		{"pcs", "property", "set", "--force", "x=VALUE"},
		{"pcs", "node", "attribute", "node1", "x=VALUE"},
		{"pcs", "resource", "defaults", "update", "x=VALUE"},
		{"pcs", "alert", "create", "path=/bin/true", "id=a", "description=VALUE"},
		{"crm_attribute", "--type", "crm_config", "--name", "x", "--update", "VALUE"},
		{"cibadmin", "--modify", "--xml-text",
			`<crm_config><cluster_property_set id="s"><nvpair id="p" name="x" value="VALUE"/></cluster_property_set></crm_config>`},
	}
	for value, want := range map[string]string{"gr\xfcn": "UTF-8", "a\x01b": "control character", "a\x1b[A": "control character",
		strings.Repeat("x", cib.MaxString): "131072"} {
		for _, argv := range commands {
			if len(value) > 100 && strings.HasPrefix(argv[len(argv)-1], "description") {
				continue // a description is never passed to an agent
			}
			var args []string
			for _, w := range argv {
				args = append(args, strings.ReplaceAll(w, "VALUE", value))
			}
			if status, output := run(args...); status == 0 || argv[0] != "cibadmin" && !strings.Contains(output, want) {
				t.Errorf("%s with %.20q: status %d, output %.300s; want an error that mentions %q", argv, value, status, output, want)
			}
			if after, err := os.ReadFile(file); err != nil || !bytes.Equal(after, before.Bytes()) {
				t.Fatalf("%s with %.20q changed the CIB: %v", argv, value, err)
			}
		}
	}
	if status, output := run("pcs", "property", "set", "--force", "x=grün"); status != 0 {
		t.Errorf("a valid UTF-8 value was rejected: %s", output)
	}
}
