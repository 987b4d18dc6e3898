package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/paths"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(strings.ReplaceAll(text, "ROOT", dir)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// The programs are empty files, so PostgreSQL cannot be asked. TestLocator_AsksPostgreSQL covers that.
func TestLocator_Find(t *testing.T) {
	const debian = "etc/postgresql/17/main/postgresql.conf"
	for _, tt := range []struct {
		name     string
		files    map[string]string
		programs []string
		want     string // the data directory and the programs, or part of the error
	}{
		{"Debian, after a package has added a database", map[string]string{debian: "", "etc/postgresql/18/main/postgresql.conf": ""},
			[]string{"usr/lib/postgresql/15/bin", "usr/lib/postgresql/17/bin"}, "/srv/db /usr/lib/postgresql/17/bin"},
		{"RHEL", map[string]string{"var/lib/pgsql/data/postgresql.conf": "", "var/lib/pgsql/data/PG_VERSION": "16\n",
			"var/lib/pgsql/data.replaced-1/postgresql.conf": ""}, []string{"usr/bin"}, "/var/lib/pgsql/data /usr/bin"},
		{"an empty RHEL node", map[string]string{"var/lib/pgsql/data/.keep": ""}, []string{"usr/bin"}, "/var/lib/pgsql/data /usr/bin"},
		{"the project's packages", map[string]string{"var/lib/pgsql/18/data/.keep": ""}, []string{"usr/pgsql-17/bin", "usr/pgsql-18/bin"},
			"/var/lib/pgsql/18/data /usr/pgsql-18/bin"},
		{"two databases", map[string]string{"etc/postgresql/17/one/postgresql.conf": "", "etc/postgresql/17/other/postgresql.conf": ""}, nil, "Set pgdata"},
		{"too old", map[string]string{"var/lib/pgsql/data/PG_VERSION": "9.6\n"}, []string{"usr/bin"}, "needs 15 or later"},
		{"no programs", map[string]string{debian: ""}, nil, "postgres is missing"},
		{"nothing", nil, nil, "no PostgreSQL was found"},
	} {
		root := t.TempDir()
		writeFiles(t, root, tt.files)
		for _, dir := range tt.programs {
			for _, program := range programs {
				writeFiles(t, root, map[string]string{dir + "/" + program: ""})
			}
		}
		last := Layout{ConfigDir: root + "/etc/postgresql/17/main", DataDir: root + "/srv/db"}
		layout, err := Locator{Root: paths.Root(root), Last: last}.Find(t.Context())
		got := strings.ReplaceAll(layout.DataDir+" "+layout.BinDir, root, "")
		if err != nil && !strings.Contains(err.Error(), tt.want) || err == nil && got != tt.want {
			t.Errorf("%s: %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
}

func fileServer(t *testing.T, files map[string]string) (*Server, string) {
	root := t.TempDir()
	writeFiles(t, root, files)
	s := New(Options{Layout: Layout{ConfigDir: root + "/data", DataDir: root + "/data"}, Owner: Owner{Home: root}, Resource: "db"})
	s.manualDir = root + "/run"
	return s, root
}

func TestWaitFor_OverridesOtherFiles(t *testing.T) {
	s, root := fileServer(t, map[string]string{
		"data/postgresql.conf":      "port = 1\ninclude_if_exists = '/another/node'" + marker + "synchronous_standby_names = ''",
		"data/postgresql.auto.conf": "work_mem = '1MB'\nSynchronous_Standby_Names = ''\n",
	})
	for range 2 {
		if err := s.Settings.WaitFor([]string{"a", "b"}); err != nil || !s.Settings.WaitsFor([]string{"a", "b"}) {
			t.Fatalf("error %v, settings %v", err, s.Settings.read())
		}
	}
	for name, want := range map[string]string{
		"postgresql.conf":      "port = 1\nsynchronous_standby_names = ''\ninclude_if_exists = '" + root + "/gpcs/db/postgresql.conf'" + marker,
		"postgresql.auto.conf": "work_mem = '1MB'\n# disabled by ocf:gpcs:postgresql: Synchronous_Standby_Names = ''\n",
	} {
		if got, _ := os.ReadFile(s.inData(name)); string(got) != want {
			t.Errorf("%s is\n%s\nwant\n%s", name, got, want)
		}
	}
}

func TestReassert_KeepsCommitsWaitingWithoutItsFile(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/postgresql.conf": "port = 1"})
	if err := s.Settings.Reassert(Live{}); err != nil {
		t.Fatal(err)
	}
	if text, _ := os.ReadFile(s.settingsFile()); !strings.Contains(string(text), settingStandbys+" = "+quote(placeholderStandby)) {
		t.Errorf("the agent's file is\n%s", text)
	}
}

func TestMoveAside_KeepsDataAndWAL(t *testing.T) {
	s, root := fileServer(t, map[string]string{"data/global/pg_control": "", "wal/segment": "commits"})
	if err := os.Symlink(root+"/wal", s.inData("pg_wal")); err != nil {
		t.Fatal(err)
	}
	moved, err := s.Mover.MoveAside(s.Volumes.WALDir())
	if got, _ := os.ReadFile(moved + "/pg_wal/segment"); err != nil || string(got) != "commits" {
		t.Errorf("error %v, and the moved directory's WAL is %q", err, got)
	}
	for _, dir := range []string{s.DataDir, root + "/wal"} {
		if isEmpty, _ := isEmptyDir(dir); !isEmpty {
			t.Errorf("%s is not empty", dir)
		}
	}
}

// A copy that fails must not take along what an administrator has put into the data directory.
func TestCopy_DeletesOnlyItsOwnFiles(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/restored/base": "commits", "data/" + partialCopy + "/base": "part"})
	if completeCopy(s.DataDir) == nil {
		t.Error("the copy was completed in a directory with other files")
	}
	s.BinDir = "/nonexistent"
	if err := s.Copier.Copy(t.Context(), Peer{}, "a", "", func(int64) {}); err == nil || s.Copier.HasPartialCopy() || !exists(s.inData("restored", "base")) {
		t.Errorf("error %v, want a failure that removes only the partial copy", err)
	}
}

func TestWaitsOnlyFor(t *testing.T) {
	for names, want := range map[string]bool{
		StandbyNames([]string{"a", "b"}): true, StandbyNames([]string{"b"}): true, placeholderStandby: true,
		StandbyNames([]string{"a", "c"}): false, "": false, "*": false, "ANY 1 (*)": false,
	} {
		if (Live{StandbyNames: names}).WaitsOnlyFor([]string{"a", "b"}) != want {
			t.Errorf("%q: WaitsOnlyFor = %t", names, !want)
		}
	}
}

func TestExitCause_IgnoresUnrelatedMessages(t *testing.T) {
	const unrelated = "FATAL:  could not connect to the primary server: refused\nFATAL:  role \"x\" does not exist\n"
	for log, want := range map[string]string{
		"PANIC:  old\n" + startMark + unrelated:                     "the cause is unknown",
		startMark + "PANIC:  No space left on device\n" + unrelated: "No space left on device",
	} {
		if s, _ := fileServer(t, map[string]string{"gpcs/db/postgresql.log": log}); !strings.HasPrefix(s.Log.exitCause(), want) {
			t.Errorf("the cause is %q, want %q", s.Log.exitCause(), want)
		}
	}
}

func TestKeepUnarchived_DisablesLowerValue(t *testing.T) {
	for configured, want := range map[postgresql.Size]string{64: "", 9000: "wal_keep_size = 9000MB"} {
		s, _ := fileServer(t, map[string]string{"data/postgresql.auto.conf": "wal_keep_size = " + configured.String()})
		check(t, s.Archive.KeepUnarchived(postgresql.Params{}, configured))
		if got := activeLines(s.inData("postgresql.auto.conf")); got != want {
			t.Errorf("postgresql.auto.conf has %q, want %q", got, want)
		}
	}
}

// Release 0.4.0 stored the upstream in the file that postgresql.conf includes.
func TestDetach_RemovesUpstreamThatRelease040Stored(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/postgresql.conf": "port = 1",
		"gpcs/db/postgresql.conf": "primary_conninfo = 'host=a'\nprimary_slot_name = 'gpcs_b'\nwal_keep_size = '7MB'\n"})
	check(t, s.Upstream.Detach())
	if got := s.Settings.read(); got[settingUpstream] != "" || got[settingSlot] != "" || got[settingWALKeep] != "7MB" {
		t.Errorf("the settings are %v, want no upstream, no slot, and the stored wal_keep_size", got)
	}
	if text, _ := os.ReadFile(s.settingsFile()); strings.Contains(string(text), "host=a") {
		t.Errorf("the file that postgresql.conf includes still has the upstream:\n%s", text)
	}
}
