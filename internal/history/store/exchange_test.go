package store

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/history"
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

func TestEachMissingCIB_SkipsStatusUpdateOfTheSameMoment(t *testing.T) {
	stopped, stop := context.WithCancel(t.Context())
	stop()
	noon := time.Now().UTC().Truncate(24 * time.Hour).Add(12 * time.Hour).UnixMilli()
	storeWith := func(epoch, updates int, at int64) *Writer {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib epoch="%d" num_updates="%d" admin_epoch="0"><configuration/></cib>`, epoch, updates))
		if err != nil {
			t.Fatal(err)
		}
		w := Open(paths.Root(t.TempDir()), history.DefaultLimit)
		w.SaveCIB(doc, at)
		w.Run(stopped)
		return w
	}
	held, err := storeWith(5, 7, noon).HeldCIBs(dayOf(noon))
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		sender *Writer
		want   bool
	}{
		"same CIB":                       {storeWith(5, 7, noon+1), false},
		"status update of the same time": {storeWith(5, 9, noon), false},
		"later status update":            {storeWith(5, 9, noon+1), true},
		"result of a change":             {storeWith(5, 0, noon), true},
		"another epoch":                  {storeWith(6, 9, noon), true},
	} {
		sent := false
		tc.sender.EachMissingCIB(dayOf(noon), held, 1<<20, func(CIBCopy) bool { sent = true; return true })
		if sent != tc.want {
			t.Errorf("%s: sent = %t, want %t", name, sent, tc.want)
		}
	}
}

// The size at which a file is full grows with the free disk space.
func TestRecordFile_NeverReturnsToAnEarlierFile(t *testing.T) {
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	first, _, _ := b.recordFile("2026-01-02")
	second := strings.TrimSuffix(first, "0"+recordSuffix) + "1" + recordSuffix
	for _, name := range []string{first, second} {
		if err := b.appendToFile(name, []byte("{}\n")); err != nil {
			t.Fatal(err)
		}
	}
	if got, _, _ := b.recordFile("2026-01-02"); got != second {
		t.Errorf("recordFile() = %s, want %s", got, second)
	}
}
