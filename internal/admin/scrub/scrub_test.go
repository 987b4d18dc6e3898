package scrub

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/store"
	"gpcs/internal/history"
	historystore "gpcs/internal/history/store"
	"gpcs/test/testutil/filetest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func cibWith(t *testing.T, epoch, value string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="` + epoch + `" num_updates="0" admin_epoch="0"><configuration>` +
		`<resources><primitive id="db" class="ocf" provider="a" type="b"><instance_attributes id="i">` +
		`<nvpair id="i-pin" name="pin" value="` + value + `"/></instance_attributes></primitive></resources></configuration></cib>`))
	check(t, err)
	return doc
}

func TestPass_LeavesUsableFilesWithoutTheValues(t *testing.T) {
	root, now := paths.Root(t.TempDir()), time.Now()
	docs := []*cib.Document{cibWith(t, "1", "Lily"), cibWith(t, "2", "Tulip-4711"), cibWith(t, "3", redact.StashedValue)}
	disk, err := store.Open(root.CIBDir(), store.KeepOwner)
	check(t, err)
	limit, err := history.ParseLimit("", "")
	check(t, err)
	archive := historystore.Open(root, limit)
	for _, doc := range docs {
		check(t, disk.Save(doc, nil))
		check(t, disk.Checkpoint())
		archive.SaveCIB(doc, now.UnixMilli())
	}
	archive.Add(history.Record{ID: "c1.1", At: now.UnixMilli(), Kind: history.Change, Edit: &history.Edit{Command: "pin=Lily"}},
		history.Record{ID: "c2.1", At: now.UnixMilli(), Kind: history.Change, Edit: &history.Edit{Command: "pin=Tulip-4711"}})
	stopped, stop := context.WithCancel(t.Context())
	stop()
	archive.Run(stopped)
	checkpoint := filepath.Join(root.CIBDir(), "cib-2.raw")
	before, err := os.Stat(checkpoint)
	check(t, err)

	s := New(root, slog.New(slog.DiscardHandler))
	s.Update(docs[2])
	check(t, s.pass(t.Context()))
	// Simulate a writer that still had an old CIB queued.
	check(t, os.MkdirAll(root.SchedulerInputs(), 0o750))
	check(t, os.WriteFile(filepath.Join(root.SchedulerInputs(), "pe-input-0.xml"), docs[1].Bytes(), 0o600))
	check(t, s.pass(t.Context()))

	check(t, filepath.Walk(string(root), func(name string, _ os.FileInfo, err error) error {
		if data, _ := os.ReadFile(name); bytes.Contains(data, []byte("Tulip")) || bytes.Contains(data, []byte("Lily")) {
			t.Errorf("%s still has a value: %q", name, data)
		}
		return err
	}))
	moments, err := archive.Snapshots()
	if err != nil || len(moments) != len(docs) {
		t.Fatalf("Moments() = %v, %v, want %d", moments, err, len(docs))
	}
	for i, m := range moments {
		doc, err := archive.Document(m)
		if err != nil || len(redact.StashedIn(doc)) != 1 || m.Digest != docs[i].Base().Digest {
			t.Errorf("Document(%v) = %v, want the stashed parameter under the original digest", m, err)
		}
	}
	h, err := archive.History(now.Add(-time.Hour), now.Add(time.Hour))
	if err != nil || len(h.Records) != 2 || h.Records[0].Edit.Command != "pin=****" || h.Records[1].Edit.Command != "pin="+redact.Mark {
		t.Errorf("History() = %+v, %v, want two masked commands", h, err)
	}
	if after, err := os.Stat(checkpoint); err != nil || !after.ModTime().Equal(before.ModTime()) || after.Mode() != before.Mode() {
		t.Errorf("the checkpoint is %+v, %v, want the time and mode of %+v", after, err, before)
	}
	// The store falls back to a checkpoint only if its digest is right.
	check(t, os.WriteFile(root.CIB(), []byte("damaged"), 0o600))
	if loaded, err := disk.Load(); err != nil || !strings.Contains(loaded.Warning, "from cib-2.raw") {
		t.Errorf("Load() = %q, %v, want the CIB from cib-2.raw", loaded.Warning, err)
	}
}

// The test interrupts a pass while it rewrites the CIBs. The next pass runs in a new daemon, which does not know any
// secret values yet.
func TestPass_InterruptionLeavesNoValueInCompressedRecords(t *testing.T) {
	root := paths.Root(t.TempDir())
	stashed := cibWith(t, "3", redact.StashedValue)
	checkpoint := filepath.Join(root.CIBDir(), "cib-1.raw")
	filetest.Write(t, checkpoint, string(cibWith(t, "1", "Tulip-1").Bytes()), 0o600)
	filetest.Write(t, filepath.Join(root.SchedulerInputs(), "pe-input-0.xml"), string(stashed.Bytes()), 0o600)
	record := history.Record{ID: "c1.1", At: time.Now().UnixMilli(), Kind: history.Change, Edit: &history.Edit{Command: "pin=Tulip-1"}}
	var compressed bytes.Buffer
	z := gzip.NewWriter(&compressed)
	_, err := z.Write(record.Line())
	check(t, errors.Join(err, z.Close()))
	day := time.UnixMilli(record.At).UTC().Format(historystore.DayFormat)
	filetest.Write(t, filepath.Join(historystore.Dir(root), day+"-0.jsonl.gz"), compressed.String(), 0o600)

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var secrets redact.Secrets
	first := pass{ctx: ctx, root: root, secrets: &secrets, stash: func(text []byte) []byte {
		if data, _ := os.ReadFile(checkpoint); !bytes.Contains(data, []byte("Tulip")) {
			interrupt()
		}
		return secrets.Stash(text, redact.StashedIn(stashed))
	}}
	first.scrubAll()
	if ctx.Err() == nil {
		t.Fatal("the first pass was not interrupted")
	}
	s := New(root, slog.New(slog.DiscardHandler))
	s.Update(stashed)
	check(t, s.pass(t.Context()))
	h, err := historystore.OpenArchive(root).History(time.UnixMilli(record.At), time.UnixMilli(record.At))
	if err != nil || len(h.Records) != 1 || h.Records[0].Edit.Command != "pin="+redact.Mark {
		t.Errorf("History() = %+v, %v, want one masked command", h, err)
	}
}
