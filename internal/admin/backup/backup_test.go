package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/test/testutil/filetest"
)

func write(t *testing.T, name, text string) {
	t.Helper()
	filetest.Write(t, name, text, 0o600)
}

func TestRestore_RoundTrip(t *testing.T) {
	from, to := paths.Root(t.TempDir()), paths.Root(t.TempDir())
	write(t, from.CIB(), "<cib/>")
	write(t, from.CorosyncConf(), "totem {\n}\n")
	write(t, filepath.Join(from.UIDGIDDir(), "one"), "uidgid {\n}\n")
	write(t, filepath.Join(to.CIBDir(), "cib.xml.sig"), "digest of another CIB")
	data, err := Pack(from, time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	a, err := Open(data)
	if err != nil {
		t.Fatal(err)
	}
	if warning, err := a.Check(); warning != "" || err != nil {
		t.Fatalf("Check() = %q, %v, want no warning and no error", warning, err)
	}
	if err := a.Restore(to); err != nil {
		t.Fatal(err)
	}
	for _, name := range []func(paths.Root) string{paths.Root.CIB, paths.Root.CorosyncConf,
		func(r paths.Root) string { return filepath.Join(r.UIDGIDDir(), "one") }} {
		want, _ := os.ReadFile(name(from))
		got, err := os.ReadFile(name(to))
		if err != nil || string(got) != string(want) {
			t.Errorf("%s: got %q, %v, want %q", name(to), got, err, want)
		}
	}
	if _, err := os.Stat(filepath.Join(to.CIBDir(), "cib.xml.sig")); err == nil {
		t.Error("Restore() did not remove the digest of the old CIB")
	}
}

// An archive must end with two zero blocks. Otherwise tar considers it truncated.
func TestPack_WritesEndOfArchiveMarker(t *testing.T) {
	root := paths.Root(t.TempDir())
	write(t, root.CIB(), "<cib/>")
	write(t, root.CorosyncConf(), "totem {\n}\n")
	data, err := Pack(root, time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	if len(data) < 1024 || !bytes.Equal(data[len(data)-1024:], make([]byte, 1024)) {
		t.Errorf("the archive (%d bytes) does not end with two zero blocks", len(data))
	}
}

// An acknowledged change may exist only in the journal. Pack must include it, and the journal must not override a
// restored CIB.
func TestPackAndRestore_HandleCIBJournal(t *testing.T) {
	root := paths.Root(t.TempDir())
	write(t, root.CorosyncConf(), "totem {\n}\n")
	save := func(epoch int64, settle bool) {
		t.Helper()
		disk, err := store.Open(root.CIBDir(), store.KeepOwner)
		if err != nil {
			t.Fatal(err)
		}
		doc := cib.New("pacemaker-3.0", "3.0.0")
		doc.SetVersion(cib.Version{Epoch: epoch})
		if err = disk.Save(doc, nil); err == nil && settle {
			err = disk.Checkpoint()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	packed := func() Archive {
		t.Helper()
		data, err := Pack(root, time.Unix(0, 0))
		if err != nil {
			t.Fatal(err)
		}
		a, err := Open(data)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	save(1, true)
	first := packed()
	save(2, false)
	if got := string(packed()["cib.xml"]); !strings.Contains(got, `epoch="2"`) {
		t.Errorf("archived CIB = %s, want epoch 2", got)
	}
	if err := first.Restore(root); err != nil {
		t.Fatal(err)
	}
	if data, err := store.Newest(root.CIBDir()); err != nil || !strings.Contains(string(data), `epoch="1"`) {
		t.Errorf("CIB after restoring the first archive = %s, %v, want epoch 1", data, err)
	}
}

func TestRestore_FailureKeepsPreviousCIB(t *testing.T) {
	root := paths.Root(t.TempDir())
	previous := map[string]string{"cib.xml": "<cib/>", "cib.xml.sig": "digest", "cib.lineage": "lineage"}
	for name, text := range previous {
		write(t, filepath.Join(root.CIBDir(), name), text)
	}
	write(t, filepath.Dir(root.CorosyncConf()), "a file in place of the directory")
	if err := (Archive{"cib.xml": []byte(`<cib epoch="1"/>`), "corosync.conf": []byte("totem {\n}\n")}).Restore(root); err == nil {
		t.Error("Restore() succeeded, want an error")
	}
	for name, want := range previous {
		if got, err := os.ReadFile(filepath.Join(root.CIBDir(), name)); string(got) != want {
			t.Errorf("%s after the failed restore = %q, %v; want %q", name, got, err, want)
		}
	}
}

func TestPack_FailsWithoutConfiguration(t *testing.T) {
	if _, err := Pack(paths.Root(t.TempDir()), time.Unix(0, 0)); err == nil {
		t.Error("Pack() succeeded without a configuration, want an error")
	}
}

func TestCheck(t *testing.T) {
	full := func(version string) Archive {
		return Archive{"cib.xml": []byte("<cib/>"), "corosync.conf": []byte("totem {\n}\n"), "version.txt": []byte(version)}
	}
	for version, want := range map[string]string{
		"1": "", "x": "Cannot determine version of the backup",
		"2": "Unsupported version of the backup, supported version is 1, backup version is 2"} {
		_, err := full(version).Check()
		if got := errText(err); got != want {
			t.Errorf("version %s: got %q, want %q", version, got, want)
		}
	}
	for _, damage := range [][2]string{{"cib.xml", "not XML"}, {"cib.xml", ""}, {"cib.xml", "<html/>"}, {"corosync.conf", "# nothing\n"}} {
		a := full("1")
		a[damage[0]] = []byte(damage[1])
		if _, err := a.Check(); !strings.Contains(errText(err), damage[0]) {
			t.Errorf("Check with %s = %q returned %v, want an error about that file", damage[0], damage[1], err)
		}
	}
	if _, err := (Archive{"cib.xml": nil}).Check(); err == nil {
		t.Error("Check() accepted an archive without corosync.conf")
	}
}

func errText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestOpenLimited_BoundsTheSumOfAllFiles(t *testing.T) {
	root := paths.Root(t.TempDir())
	write(t, root.CIB(), "<cib/>")
	write(t, root.CorosyncConf(), strings.Repeat("#", 30_000))
	write(t, root.PcsSettings(), strings.Repeat(" ", 30_000))
	data, err := Pack(root, time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	for limit, want := range map[int64]string{50_000: "the unpacked archive is larger than the limit of 50000 bytes", 70_000: ""} {
		if _, err := OpenLimited(data, limit); errText(err) != want {
			t.Errorf("OpenLimited(%d) = %v, want %q", limit, err, want)
		}
	}
}
