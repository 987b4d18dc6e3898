package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestReadSettings_AcceptsEditorEncodings(t *testing.T) {
	for how, text := range filetest.EditorVariants("PCSD_DEBUG=TRUE\n# Prometheus\nGPCS_METRICS_LISTEN=\":9664\"\nPCSD_SESSION_LIFETIME=60\nLANG=xx\n") {
		for _, name := range []string{"PCSD_DEBUG", "GPCS_METRICS_LISTEN", "LANG"} {
			t.Setenv(name, "") // makes the test restore the variable on cleanup
			os.Unsetenv(name)
		}
		t.Setenv("PCSD_SESSION_LIFETIME", "7") // a variable that systemd has set takes precedence
		root := t.TempDir()
		filetest.Write(t, filepath.Join(root, "etc/default/pcsd"), "GPCS_METRICS_LISTEN=:1\n", 0o644)
		filetest.Write(t, filepath.Join(root, "etc/default/gpcsd"), text, 0o644)
		readSettings(paths.Root(root))
		if !envIsTrue("PCSD_DEBUG") || os.Getenv("GPCS_METRICS_LISTEN") != ":9664" || os.Getenv("PCSD_SESSION_LIFETIME") != "7" || os.Getenv("LANG") != "" {
			t.Errorf("%s: environment = %q, want the PCSD_ and GPCS_ variables of the last file, and no others changed", how, os.Environ())
		}
	}
}

func TestSettingsFiles_MatchSystemdUnit(t *testing.T) {
	unit, err := os.ReadFile("../../packaging/systemd/gpcsd.service")
	if err != nil {
		t.Fatal(err)
	}
	want := ""
	for _, name := range settingsFiles {
		want += "EnvironmentFile=-" + name + "\n"
	}
	got := ""
	for line := range strings.Lines(string(unit)) {
		if strings.HasPrefix(line, "EnvironmentFile=") {
			got += line
		}
	}
	if got != want {
		t.Errorf("gpcsd.service has\n%sbut the daemon reads\n%s", got, want)
	}
}

func TestWatchSettings_ReportsChangedVariablesOnly(t *testing.T) {
	root := t.TempDir()
	file := filepath.Join(root, "etc/default/pcsd")
	filetest.Write(t, file, "PCSD_DEBUG=false\n", 0o644)
	changed := watchSettings(paths.Root(root))
	for text, want := range map[string]bool{"# a comment\nPCSD_DEBUG=false\n": false, "PCSD_DEBUG=true\n": true, "": true} {
		filetest.Write(t, file, text, 0o644)
		if got := changed(); got != want {
			t.Errorf("after writing %q: changed() = %v, want %v", text, got, want)
		}
	}
}

func TestWatchFile_ReportsReplacement(t *testing.T) {
	path := filepath.Join(t.TempDir(), "gpcsd")
	filetest.Write(t, path, "old", 0o755)
	filetest.Write(t, path+".new", "new", 0o755)
	replaced := watchFile(path)
	if replaced() {
		t.Error("replaced() = true for an untouched file, want false")
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
	if !replaced() {
		t.Error("replaced() = false after an upgrade, want true")
	}
}
