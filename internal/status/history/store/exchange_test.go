package store

import (
	"bytes"
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/status/history"
)

func TestImportCIBs_KeepsDigestOfRewrittenCIB(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	doc, err := cib.Parse([]byte(`<cib epoch="1" num_updates="0" admin_epoch="0"><configuration><tags id="Tulip"/></configuration></cib>`))
	must(err)
	at := time.Now().UnixMilli()
	sender, receiver := Open(paths.Root(t.TempDir()), history.DefaultLimit), Open(paths.Root(t.TempDir()), history.DefaultLimit)
	sender.SaveCIB(doc, at)
	sender.Run(stopped)
	file := sender.DocumentFiles()[0]
	data, err := sender.RewriteDocuments(file, func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("Tulip"), []byte("x")) })
	must(err)
	must(os.WriteFile(file, data, 0o600))

	sender.EachMissingCIB(dayOf(at), nil, 1<<20, func(c CIBCopy) bool {
		_, err := receiver.ImportCIBs([]CIBCopy{c})
		must(err)
		return true
	})
	receiver.Run(stopped)
	want, err := sender.CIBKeys(dayOf(at))
	must(err)
	if got, err := receiver.CIBKeys(dayOf(at)); err != nil || len(want) != 1 || !slices.Equal(got, want) {
		t.Errorf("the receiver holds %q, %v, want %q", got, err, want)
	}
}

func TestSnapshot_Repeats(t *testing.T) {
	noon := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	stored := Snapshot{At: noon, Version: "0.5.7", Digest: "a"}
	for _, tc := range []struct {
		name string
		m    Snapshot
		want bool
	}{
		{"same CIB", Snapshot{At: noon.Add(time.Hour), Version: "0.5.7", Digest: "a"}, true},
		{"same CIB on another day", Snapshot{At: noon.AddDate(0, 0, 1), Version: "0.5.7", Digest: "a"}, false},
		{"status update of the same time", Snapshot{At: noon, Version: "0.5.9", Digest: "a"}, true},
		{"later status update", Snapshot{At: noon.Add(time.Millisecond), Version: "0.5.9", Digest: "a"}, false},
		{"result of a change", Snapshot{At: noon, Version: "0.5.0", Digest: "a"}, false},
		{"another epoch", Snapshot{At: noon, Version: "0.6.9", Digest: "a"}, false},
		{"another configuration", Snapshot{At: noon, Version: "0.5.9", Digest: "b"}, false},
	} {
		if got := tc.m.repeats(stored); got != tc.want {
			t.Errorf("%s: repeats() = %t, want %t", tc.name, got, tc.want)
		}
	}
}

// The size at which a file is full grows with the free disk space.
func TestRecordFile_NeverReturnsToAnEarlierFile(t *testing.T) {
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	first := b.recordFile("2026-01-02")
	second := strings.TrimSuffix(first, "0"+recordSuffix) + "1" + recordSuffix
	for _, name := range []string{first, second} {
		if err := b.appendToFile(name, []byte("{}\n")); err != nil {
			t.Fatal(err)
		}
	}
	if got := b.recordFile("2026-01-02"); got != second {
		t.Errorf("recordFile() = %s, want %s", got, second)
	}
}
