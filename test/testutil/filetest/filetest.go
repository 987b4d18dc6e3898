// Package filetest provides test helpers that write input files and compare results with those of earlier releases.
package filetest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// Write writes a file and creates its parent directories. It calls t.Fatal on error.
func Write(t testing.TB, name, text string, mode os.FileMode) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
}

// EditorVariants returns text as various editors might save it, keyed by a description. The variants differ in
// encoding, line endings and white space around lines. A tolerant parser must treat them all alike.
func EditorVariants(text string) map[string]string {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	each := func(change func(line string) string) string {
		changed := make([]string, len(lines))
		for i, line := range lines {
			changed[i] = change(line)
		}
		return strings.Join(changed, "\n") + "\n"
	}
	wide := func(mark string, first, second int) string {
		out := []byte(mark)
		for _, unit := range utf16.Encode([]rune(text)) {
			out = append(out, byte(unit>>first), byte(unit>>second))
		}
		return string(out)
	}
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	return map[string]string{
		"as it is":                   text,
		"with a byte-order mark":     "\xef\xbb\xbf" + text,
		"with CRLF line endings":     windows,
		"by Notepad":                 "\xef\xbb\xbf" + windows,
		"with CR line endings":       strings.ReplaceAll(text, "\n", "\r"),
		"in UTF-16":                  wide("\xff\xfe", 0, 8),
		"in big-endian UTF-16":       wide("\xfe\xff", 8, 0),
		"with trailing white space":  each(func(line string) string { return line + " \t " }),
		"with tabs before the lines": each(func(line string) string { return "\t" + strings.TrimLeft(line, " ") }),
		"with empty lines":           "\n" + each(func(line string) string { return line + "\n" }) + "\n\n",
		"without a final newline":    strings.TrimSuffix(text, "\n"),
	}
}

// recordReleased is the environment variable that makes Released and ReleasedText update their files instead of
// checking them. Set it once per release; see CONTRIBUTING.md.
const recordReleased = "GPCS_RECORD_RELEASED"

// Released checks backward compatibility. file lists the names that earlier releases provided, one per line. It is an
// error if one of them is missing from have. Additional entries in have are allowed.
func Released(t testing.TB, file string, have []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	released := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	if os.Getenv(recordReleased) != "" {
		released = append(released, have...)
		slices.Sort(released)
		Write(t, file, strings.Join(slices.Compact(released), "\n")+"\n", 0o644)
		return
	}
	if len(released) == 0 {
		t.Fatalf("%s is empty or missing", file)
	}
	for _, line := range released {
		if !slices.Contains(have, line) {
			t.Errorf("%q is missing, but it was released and programs may depend on it", line)
		}
	}
}

// ReleasedText compares the text in have with the released text in file, section by section. Each
// section starts with a line that begins with mark. have may contain additional sections at the end.
func ReleasedText(t testing.TB, file, mark, have string) {
	t.Helper()
	if os.Getenv(recordReleased) != "" {
		Write(t, file, have, 0o644)
		return
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split("\n"+have, "\n"+mark)
	for i, released := range strings.Split("\n"+string(text), "\n"+mark) {
		if i >= len(parts) || parts[i] != released {
			t.Errorf("released output:\n%s%s", mark, released)
			if i < len(parts) {
				t.Errorf("current output:\n%s%s", mark, parts[i])
			}
		}
	}
}
