package store

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/history"
)

func TestWriter_SyncsUserChangeAtOnceAndOthersLater(t *testing.T) {
	for command, delay := range map[string]time.Duration{"pcs resource create": 2 * batchDelay, "": 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
			disk := make(chan struct{})
			names := queue.New[string]()
			b.fsync = func(string) {}
			go b.Run(t.Context())
			synctest.Wait() // for the flush of the marker
			b.fsync = func(name string) { <-disk; names.Put(name) }
			r := record(1, time.Now())
			if command != "" {
				r.Kind, r.Edit = history.Change, &history.Edit{User: "amy", Command: command, More: 1}
			}
			b.Add(r)
			synctest.Wait()
			b.SaveCIB(document(t, 1), r.At)
			if err := b.Flush(t.Context()); err != nil { // it must not wait for the fsync
				t.Fatal(err)
			}
			close(disk)
			synctest.Wait()
			synced := names.Take()
			if command == "" && len(synced) > 0 {
				t.Errorf("an event of the cluster has synced %q at once", synced)
			}
			time.Sleep(delay)
			synctest.Wait()
			synced = append(synced, names.Take()...)
			records, _ := b.RecordFiles()
			for _, want := range []string{records[0], b.DocumentFiles()[0], b.dir, filepath.Join(b.dir, cibDir)} {
				if !slices.Contains(synced, want) {
					t.Errorf("command %q: synced %q after %v, want also %s", command, synced, delay, want)
				}
			}
		})
	}
}

func TestArchive_DamagedCIBIsSkippedAndFetchedAgain(t *testing.T) {
	stopped, stop := context.WithCancel(t.Context())
	stop()
	at := time.Now().UTC().Truncate(24 * time.Hour).UnixMilli()
	old, next := document(t, 1), document(t, 2)
	change := &history.Record{At: at + 1, Version: next.Version().String(),
		Edit: &history.Edit{Before: old.Base().Digest, After: next.Base().Digest}}
	for name, damage := range map[string]func([]byte) []byte{
		"empty":     func([]byte) []byte { return nil },
		"truncated": func(data []byte) []byte { return data[:len(data)/2] },
		"zeros":     func(data []byte) []byte { clear(data); return data },
		"torn":      func(data []byte) []byte { clear(data[len(data)/2:]); return data },
	} {
		b, peer := Open(paths.Root(t.TempDir()), history.DefaultLimit), Open(paths.Root(t.TempDir()), history.DefaultLimit)
		for _, w := range []*Writer{b, peer} {
			w.writeCIBs(entry{doc: old, at: at})
			w.writeCIBs(entry{doc: next, at: at + 1})
		}
		file := b.DocumentFiles()[1]
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		data = damage(data)
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if before, after, err := b.CIBsAround(change); before == nil || after != nil || err != nil {
			t.Errorf("%s: CIBsAround() = %v, %v, %v, want only the first CIB", name, before, after, err)
		}
		if m, err := b.At(time.UnixMilli(at + 1)); m.Version != old.Version().String() {
			t.Errorf("%s: At() = %v, %v, want the intact CIB", name, m, err)
		}

		b.removeDamagedCIBs()
		held, _ := b.HeldCIBs(dayOf(at))
		copies := []CIBCopy{{At: at, Text: data}} // a peer can send a damaged file too
		peer.EachMissingCIB(dayOf(at), held, 1<<20, func(c CIBCopy) bool { copies = append(copies, c); return true })
		if added, err := b.ImportCIBs(copies); len(added) != 1 {
			t.Errorf("%s: ImportCIBs() = %v, %v, want one CIB", name, added, err)
		}
		b.Run(stopped)
		if before, after, err := b.CIBsAround(change); before == nil || after == nil {
			t.Errorf("%s: after the exchange, CIBsAround() = %v, %v, %v, want both CIBs", name, before, after, err)
		}
	}
}

func TestWriter_InterruptEndsLastFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency = time.Second
		b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
		b.fsync = func(string) { time.Sleep(latency) }
		b.Add(record(1, time.Now()))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		time.AfterFunc(latency/2, b.Interrupt)
		began := time.Now()
		b.Run(ctx)
		if took := time.Since(began); took != latency {
			t.Errorf("Run() took %v, want one fsync of %v", took, latency)
		}
		if _, err := os.Stat(filepath.Join(b.dir, openMarker)); err != nil {
			t.Errorf("marker after an incomplete flush: %v, want it to exist", err)
		}
	})
}
