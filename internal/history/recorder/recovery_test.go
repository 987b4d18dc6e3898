package recorder

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/replica"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// configuration returns the CIB of an epoch. Each epoch adds one resource.
func configuration(t *testing.T, epoch int) *cib.Document {
	t.Helper()
	var resources strings.Builder
	for i := range epoch {
		fmt.Fprintf(&resources, `<primitive id="r%d" class="ocf" provider="heartbeat" type="Dummy">`+
			`<instance_attributes id="i%[1]d"><nvpair id="p%[1]d" name="password" value="hunter%[1]d"/></instance_attributes></primitive>`, i+1)
	}
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib admin_epoch="0" epoch="%d" num_updates="0" update-user="amy"><configuration>`+
		`<crm_config/><nodes/><resources>%s</resources><constraints/></configuration><status/></cib>`, epoch, &resources))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// runServices starts a recorder with the CIB of one epoch, makes the changes up to another epoch, and stops cleanly. It returns
// a copy of the disk as a power loss would have left it just before the stop. It must be called in a synctest bubble.
func runServices(t *testing.T, root paths.Root, loaded, last int) (afterPowerLoss paths.Root) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	var group errgroup.Group
	doc, inbox := configuration(t, loaded), queue.New[any]()
	r := New(ctx, Options{Root: root, Log: slog.New(slog.DiscardHandler), Limit: history.DefaultLimit, Loaded: doc, Inbox: inbox,
		Group: &group, Recorded: func(*cib.Document, bool) {}})
	group.Go(func() error { return r.Run(ctx) })
	for epoch := loaded + 1; epoch <= last; epoch++ {
		time.Sleep(time.Second)
		next := configuration(t, epoch)
		inbox.Put(replica.Changed{Doc: next, Diff: cib.Diff(doc, next),
			By: replica.By{At: time.Now().UnixMilli(), User: "amy", Command: fmt.Sprint("pcs resource create r", epoch)}})
		doc = next
	}
	time.Sleep(2 * time.Second)
	synctest.Wait()
	afterPowerLoss = paths.Root(t.TempDir())
	if err := os.CopyFS(store.Dir(afterPowerLoss), os.DirFS(store.Dir(root))); err != nil {
		t.Fatal(err)
	}
	stop()
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	return afterPowerLoss
}

func storedChanges(t *testing.T, root paths.Root) *history.History {
	t.Helper()
	h, err := store.OpenArchive(root).History(time.UnixMilli(0), time.Now(), history.Change)
	if err != nil {
		t.Fatal(err)
	}
	return &h
}

// checkUndo checks that reverting a change in the CIB of epoch current leaves the given resources.
func checkUndo(t *testing.T, root paths.Root, id string, current int, want string) {
	t.Helper()
	h, doc := storedChanges(t, root), configuration(t, current)
	change, err := h.Find(id)
	if err != nil {
		t.Fatal(err)
	}
	before, after, err := store.OpenArchive(root).CIBsAround(change)
	if err == nil {
		err = h.Reverse(doc, before, after, change)
	}
	var left []string
	for i := range current {
		if id := fmt.Sprint("r", i+1); cib.ByID(doc, id) != nil {
			left = append(left, id)
		}
	}
	if got := strings.Join(left, " "); got != want || err != nil {
		t.Errorf("undo of %s leaves %q, %v, want %q", id, got, err, want)
	}
}

func TestRecorder_RecoversChangesLostInPowerLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := runServices(t, paths.Root(t.TempDir()), 1, 3)
		runServices(t, root, 5, 6) // the CIB has kept changes 4 and 5
		h := storedChanges(t, root)
		if problems := h.ChainErrors(); len(problems) > 0 {
			t.Fatalf("ChainErrors() = %q, want none", problems)
		}
		r, err := h.Find("c5")
		if err != nil {
			t.Fatal(err)
		}
		if line := string(r.Line()); !r.IsRecovered() || r.User != "" || len(r.Parts) != 2 || strings.Contains(line, "hunter") {
			t.Errorf("c5 = %s, want a recovered change with two differences, no author and no secret", line)
		}
		checkUndo(t, root, "c3", 6, "r1 r2 r4 r5 r6")
		checkUndo(t, root, "c5", 6, "r1 r2 r3 r6")
		checkUndo(t, root, "c6", 6, "r1 r2 r3 r4 r5")
	})
}

func TestRecorder_RecoversLostCopyOfCIB(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := runServices(t, paths.Root(t.TempDir()), 1, 3)
		files := store.OpenArchive(root).DocumentFiles()
		if err := os.Truncate(files[len(files)-1], 0); err != nil {
			t.Fatal(err)
		}
		runServices(t, root, 3, 3)
		if h := storedChanges(t, root); len(h.Records) != 2 || h.Records[1].IsRecovered() {
			t.Errorf("the history has %v, want the two original changes", h.Records)
		}
		checkUndo(t, root, "c3", 3, "r1 r2")
	})
}

func TestRecorder_KeepsGapAfterCleanStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := paths.Root(t.TempDir())
		runServices(t, root, 1, 3)
		runServices(t, root, 5, 6) // cib.xml was edited, or records were deleted
		if problems := storedChanges(t, root).ChainErrors(); len(problems) != 1 {
			t.Errorf("ChainErrors() = %q, want the gap before change 6", problems)
		}
	})
}

func TestRecorder_KeepsEarlierGapAfterPowerLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := paths.Root(t.TempDir())
		runServices(t, root, 1, 2)
		root = runServices(t, root, 3, 4)
		runServices(t, root, 5, 6)
		if problems := storedChanges(t, root).ChainErrors(); len(problems) != 1 || !strings.HasPrefix(problems[0], "change 4 ") {
			t.Errorf("ChainErrors() = %q, want only the gap before change 4", problems)
		}
	})
}

func TestRecovered_BetterCopyFromPeerWins(t *testing.T) {
	var builder history.Recorder
	original := func(epoch int) history.Record { // by the cluster, so that it has as few details as possible
		by := history.Attribution{At: int64(epoch), View: "v1.1", Order: int64(epoch)}
		return builder.Change(configuration(t, epoch-1), configuration(t, epoch), by)[0]
	}
	recovered := func(after int) history.Record {
		return builder.Recovered(new(original(after)), configuration(t, after), configuration(t, 11), time.Now())
	}
	stripped := recovered(10) // as an older release stores it
	stripped.RecoveredAfter = ""
	for name, pair := range map[string][2]history.Record{
		"the original":  {original(11), recovered(10)},
		"fewer changes": {recovered(10), recovered(9)},
		"the marked":    {recovered(10), stripped},
	} {
		if got := history.Merge(pair[:]); len(got) != 1 || got[0].Edit != pair[0].Edit {
			t.Errorf("%s: Merge() = %v, want %s", name, got, pair[0].Line())
		}
	}
}
