package auth

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// Files must parse the same regardless of the editor that saved them. If a file is invalid, the error must name the
// file, the line and the cause.
func TestFiles_AcceptEditorVariants(t *testing.T) {
	const tokens = "[\n    {\n        \"creation_date\": \"2026-11-23 12:00:00 +0000\",\n        \"token\": \"abc\",\n        \"username\": \"amy\"\n    }\n]"
	const settings = "{\n  \"format_version\": 2,\n  \"permissions\": {\n    \"local_cluster\": [\n      {\"type\": " +
		"\"user\", \"name\": \"joe\", \"allow\": [\"full\"]}\n    ]\n  }\n}\n"
	for what, c := range map[string]struct {
		text, want string
		read       func(t *testing.T, text string) (string, error)
	}{
		"known-hosts": {pcsKnownHosts, pcsKnownHosts, func(_ *testing.T, text string) (string, error) {
			k, err := ParseKnownHosts([]byte(text))
			return string(k.Bytes()), err
		}},
		"known-hosts with a port in quotes": {strings.Replace(pcsKnownHosts, "2224", `"2224"`, 1), pcsKnownHosts, func(_ *testing.T, text string) (string, error) {
			k, err := ParseKnownHosts([]byte(text))
			return string(k.Bytes()), err
		}},
		"pcs_users.conf": {tokens, "amy", func(t *testing.T, text string) (string, error) {
			file := filepath.Join(t.TempDir(), "pcs_users.conf")
			filetest.Write(t, file, text, 0o600)
			record, err := NewTokens(file).find(digestOf("abc"))
			return record.User, err
		}},
		"pcs_settings.conf": {settings, "user joe full", func(_ *testing.T, text string) (string, error) {
			s, err := ParseSettings([]byte(text))
			if err != nil || len(s.Permissions.Local) != 1 {
				return "", err
			}
			p := s.Permissions.Local[0]
			return strings.Join(append([]string{p.Type, p.Name}, p.Allow...), " "), nil
		}},
	} {
		for how, text := range filetest.EditorVariants(c.text) {
			if got, err := c.read(t, text); err != nil || got != c.want {
				t.Errorf("%s %s: %v\n%s", what, how, err, cmp.Diff(c.want, got))
			}
		}
		file, _, _ := strings.Cut(what, " ")
		lines := strings.Split(strings.TrimSuffix(c.text, "\n"), "\n")
		lines[len(lines)-1] += "," // a stray trailing comma
		for defect, text := range map[string]string{
			"a comma":       strings.Join(lines, "\n"),
			"another quote": strings.Join(append(lines[:len(lines)-1:len(lines)-1], "'x'"), "\n"),
			"Latin-1":       strings.Join(append(lines[:len(lines)-1:len(lines)-1], "\"B\xfcro\""), "\n"),
		} {
			_, err := c.read(t, text)
			if err == nil || !strings.Contains(err.Error(), file) || !strings.Contains(err.Error(), fmt.Sprintf("line %d: ", len(lines))) {
				t.Errorf("%s with %s: error = %v, want the file name and line number", what, defect, err)
			}
		}
	}
}

func TestWriteFile_NeverWidensAccess(t *testing.T) {
	for _, tt := range []struct{ old, mode, want os.FileMode }{{0o640, 0o644, 0o640}, {0o644, 0o400, 0o400}} {
		root := paths.Root(t.TempDir())
		name := root.Join("/file")
		if err := errors.Join(os.WriteFile(name, nil, tt.old), WriteFile(root, name, []byte("new"), tt.mode, false)); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(name); err != nil || info.Mode() != tt.want {
			t.Errorf("WriteFile(%v) over a file with %v: Stat() = %v, %v, want %v", tt.mode, tt.old, info, err, tt.want)
		}
	}
}
