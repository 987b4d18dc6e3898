package store

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/history"
)

var day = time.Date(2026, 11, 23, 8, 0, 0, 0, time.UTC)

func record(n int, at time.Time) history.Record {
	return history.Record{ID: fmt.Sprintf("v%d.1", n), At: at.UnixMilli(), Kind: history.View, Text: "a view", Members: &history.Members{}}
}

// flush writes all queued entries, as Run does.
func flush(b *Writer) { b.writeBatch(b.queue.Take()) }

func ids(t *testing.T, s interface {
	History(from, to time.Time, kinds ...history.Kind) (history.History, error)
}, from, to time.Time,
) string {
	t.Helper()
	h, err := s.History(from, to)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, r := range h.Records {
		list = append(list, strings.TrimSuffix(r.ID, ".1"))
	}
	for _, g := range h.Gaps {
		list = append(list, fmt.Sprintf("%d lost (%s)", g.Lost, g.Why))
	}
	return strings.Join(list, " ")
}

func TestWriter_RoundTrip(t *testing.T) {
	root := paths.Root(t.TempDir())
	b := Open(root, history.DefaultLimit)
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { b.Run(ctx); close(done) }()
	b.Add(record(1, day), record(3, day.Add(time.Hour)), record(4, day.AddDate(0, 0, 1)))
	b.Add(record(2, day.Add(time.Minute))) // arrives out of order
	stop()
	<-done
	for _, c := range []struct {
		from, to time.Time
		want     string
	}{{day, day.AddDate(0, 0, 2), "v1 v2 v3 v4"}, {day.Add(time.Second), day.Add(2 * time.Hour), "v2 v3"}, {day.AddDate(0, 0, 2), day.AddDate(0, 0, 3), ""}} {
		if got := ids(t, OpenArchive(root), c.from, c.to); got != c.want {
			t.Errorf("from %s to %s: %s, want %s", c.from, c.to, got, c.want)
		}
	}
	if info, err := os.Stat(Dir(root)); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("directory mode = %v, want 0700", info.Mode())
	}
	if got := ids(t, OpenArchive(paths.Root(t.TempDir())), day, day); got != "" {
		t.Errorf("records of a node without history = %s, want none", got)
	}
}

// A crash can leave an incomplete line. The next record must start on a new line.
func TestWriter_RecoversFromTornLine(t *testing.T) {
	root := paths.Root(t.TempDir())
	b := Open(root, history.DefaultLimit)
	b.Add(record(1, day), record(2, day.Add(1)))
	flush(b)
	name := filepath.Join(Dir(root), "20261123-0.jsonl")
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, data[:len(data)-20], 0o600); err != nil {
		t.Fatal(err)
	}
	b = Open(root, history.DefaultLimit)
	b.Add(record(3, day.Add(time.Second)))
	flush(b)
	if got := ids(t, b, day, day.AddDate(0, 0, 1)); got != "v1 v3" {
		t.Errorf("records = %s, want v1 v3", got)
	}
}

func TestWriter_FullDiskLeavesGap(t *testing.T) {
	root := paths.Root(t.TempDir())
	b := Open(root, history.DefaultLimit)
	if err := os.MkdirAll(Dir(root), 0o700); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(Dir(root), "20261123-0.jsonl")
	if err := os.Symlink("/dev/full", name); err != nil {
		t.Skip("NOT RUN: no /dev/full:", err)
	}
	b.Add(record(1, day), record(2, day.Add(time.Minute)))
	flush(b)
	if got := b.PendingGap(); got.Lost != 2 || got.To-got.From != 60_000 {
		t.Errorf("pending gap = %+v, want 2 records over one minute", got)
	}
	if err := os.Remove(name); err != nil {
		t.Fatal(err)
	}
	if got := ids(t, b, day, day.AddDate(0, 0, 1)); got != "2 lost (disk full)" {
		t.Errorf("history while the disk is full = %s, want only a gap", got)
	}
	b.Add(record(3, day.Add(time.Hour)))
	flush(b)
	if got := ids(t, OpenArchive(root), day, day.AddDate(0, 0, 1)); got != "v3 2 lost (disk full)" || b.PendingGap().Lost != 0 {
		t.Errorf("history after space was freed = %s, want v3 and a stored gap", got)
	}
}

// A failed write must not leave a partial line that corrupts the next write.
func TestWriter_TruncatesFailedWrite(t *testing.T) {
	var old syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &old); err != nil {
		t.Skip("NOT RUN: cannot get the file size limit:", err)
	}
	root := paths.Root(t.TempDir())
	b := Open(root, history.DefaultLimit)
	b.Add(record(1, day))
	flush(b)
	name := filepath.Join(Dir(root), "20261123-0.jsonl")
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: uint64(info.Size()) + 10, Max: old.Max}); err != nil {
		t.Skip("NOT RUN: cannot set the file size limit:", err)
	}
	b.Add(record(2, day.Add(time.Second)))
	flush(b)
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &old); err != nil {
		t.Fatal(err)
	}
	if after, err := os.Stat(name); err != nil || after.Size() != info.Size() {
		t.Errorf("the failed write left partial data: %v, %v", after, err)
	}
	b.Add(record(3, day.Add(time.Minute)))
	flush(b)
	if got := ids(t, OpenArchive(root), day, day.AddDate(0, 0, 1)); got != "v1 v3 1 lost (file too large)" {
		t.Errorf("history = %s, want v1, v3 and a gap of one record", got)
	}
}

// Callers are not blocked by a disk that does not respond.
func TestWriter_HungDiskDoesNotBlock(t *testing.T) {
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	begun, end := make(chan struct{}), make(chan struct{})
	write := b.write
	b.write = func(name string, data []byte) error {
		if begun != nil {
			close(begun)
			begun = nil
			<-end
		}
		return write(name, data)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { b.Run(ctx); close(done) }()
	hangs := begun
	b.Add(record(0, day))
	<-hangs
	for i := range maxQueuedRecords + 10 {
		b.Add(record(i+1, day.Add(time.Duration(i)*time.Millisecond)))
	}
	for range maxQueuedCIBs + 10 {
		b.SaveCIB(document(t, 1), day.UnixMilli())
	}
	if got := b.PendingGap(); got.Lost != 11 || got.Why != "the disk is too slow" {
		t.Errorf("pending gap = %+v, want 11 records dropped because the disk is too slow", got)
	}
	close(end)
	stop()
	<-done
	h, err := b.History(day, day.AddDate(0, 0, 1))
	if err != nil || len(h.Records) != maxQueuedRecords || len(h.Gaps) != 1 || h.Gaps[0].Lost != 11 {
		t.Errorf("got %d records, gaps %+v and error %v, want a full queue of records and one gap of 11", len(h.Records), h.Gaps, err)
	}
}

// A read from a hung disk fails with a clear error instead of blocking.
func TestArchive_HungDiskTimesOut(t *testing.T) {
	defer func(usual time.Duration) { readTimeout = usual }(readTimeout)
	readTimeout = 10 * time.Millisecond
	s := OpenArchive(paths.Root(t.TempDir()))
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(s.dir, "20261123-0.jsonl")
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Skip("NOT RUN: cannot create a FIFO:", err)
	}
	if _, err := s.History(day, day); err == nil || !strings.Contains(err.Error(), "the disk is not responding") {
		t.Errorf("History = %v, want ErrDiskTimeout", err)
	}
	release, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_ = release.Close() // unblocks the goroutine that is still reading
}

func document(t *testing.T, epoch int64) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(fmt.Sprintf(`<cib validate-with="pacemaker-3.9" epoch="%d" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/>
<resources><primitive id="r%d" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration><status/></cib>`, epoch, epoch)))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestWriter_SavesCIBs(t *testing.T) {
	root := paths.Root(t.TempDir())
	b := Open(root, history.DefaultLimit)
	if _, err := b.At(day); err == nil || !strings.Contains(err.Error(), "no earlier configuration") {
		t.Errorf("At without snapshots = %v, want an error that says so", err)
	}
	for i := range int64(3) {
		b.SaveCIB(document(t, 41+i), day.Add(time.Duration(i)*time.Minute).UnixMilli())
		// Saving the same CIB again must not create another snapshot.
		b.SaveCIB(document(t, 41+i), day.Add(time.Duration(i)*time.Minute+time.Second).UnixMilli())
	}
	flush(b)
	if list, err := b.Snapshots(); err != nil || len(list) != 3 {
		t.Errorf("Snapshots() = %v, %v, want 3 snapshots", list, err)
	}
	m, err := OpenArchive(root).At(day.Add(90 * time.Second))
	if err != nil || m.Version != "0.42.0" {
		t.Fatalf("At = %+v, %v, want version 0.42.0", m, err)
	}
	if doc, err := b.Document(m); err != nil || cib.FindResource(doc, "r42") == nil {
		t.Errorf("Document = %v, %v, want a CIB with the resource r42", doc, err)
	}
	if _, err := b.At(day.Add(-time.Second)); err == nil || !strings.Contains(err.Error(), "2026-11-23 08:00:00") {
		t.Errorf("At before the first snapshot = %v, want an error with the time of that snapshot", err)
	}
	var r history.Recorder
	changes := r.Document(document(t, 41), document(t, 42), history.Attribution{At: day.Add(time.Minute).UnixMilli()})
	before, after, err := b.CIBsAround(&changes[0])
	if err != nil || before == nil || after == nil || before.Version().Epoch != 41 || after.Version().Epoch != 42 {
		t.Errorf("CIBsAround = %v, %v, %v, want epochs 41 and 42", before, after, err)
	}
}

// The CIBs of one batch are stored in one file and can be read individually. A bundle that was truncated by a crash
// does not affect other files.
func TestWriter_BundlesCIBs(t *testing.T) {
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	b.SaveCIB(document(t, 40), day.UnixMilli())
	flush(b)
	for i := range int64(9) {
		b.SaveCIB(document(t, 41+i), day.Add(time.Duration(i+1)*time.Millisecond).UnixMilli())
	}
	flush(b)
	files, err := os.ReadDir(filepath.Join(b.dir, cibDir))
	if err != nil || len(files) != 2 {
		t.Fatalf("files = %v, %v, want one CIB file and one bundle", files, err)
	}
	list, err := b.Snapshots()
	if err != nil || len(list) != 10 {
		t.Fatalf("Snapshots() = %v, %v, want 10 snapshots", list, err)
	}
	for i, m := range list {
		doc, err := b.Document(m)
		if err != nil || doc.Version().String() != m.Version || cib.FindResource(doc, fmt.Sprintf("r%d", 40+i)) == nil {
			t.Errorf("Document(%+v) did not return the matching CIB: %v", m, err)
		}
	}
	name := filepath.Join(b.dir, cibDir, files[1].Name())
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for _, left := range []int{0, 10, len(data) - 10} {
		if err := os.WriteFile(name, data[:left], 0o600); err != nil {
			t.Fatal(err)
		}
		list, err := b.Snapshots()
		if err != nil || len(list) == 0 || list[0].Version != "0.40.0" {
			t.Errorf("bundle truncated to %d bytes: Snapshots() = %v, %v, want 0.40.0 first", left, list, err)
		}
		if m := list[len(list)-1]; len(list) > 1 {
			if _, err := b.Document(m); err == nil || !strings.Contains(err.Error(), "cannot be read") {
				t.Errorf("bundle truncated to %d bytes: Document returned %v, want a read error", left, err)
			}
		}
	}
}

// If the CIB changes many times within a second, only its last version is stored.
func TestSaveLatestCIB_KeepsOnlyLast(t *testing.T) {
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	for i := range int64(9) {
		b.SaveLatestCIB(document(t, 41+i), day.Add(time.Duration(i)*time.Millisecond).UnixMilli())
	}
	b.flushLatestCIB()
	b.flushLatestCIB()
	if list, err := b.Snapshots(); err != nil || len(list) != 1 || list[0].Version != "0.49.0" {
		t.Errorf("Snapshots() = %v, %v, want only version 0.49.0", list, err)
	}
}

// At the size limit, the oldest day is removed first. The files of past days are compressed.
func TestCleanUp_CompressesAndDropsOldestDays(t *testing.T) {
	root := paths.Root(t.TempDir())
	b := Open(root, history.Limit{Bytes: 3000, Days: 400})
	for d := range 6 {
		for i := range 100 {
			b.Add(record(100*d+i, day.AddDate(0, 0, d).Add(time.Duration(i)*time.Second)))
		}
		flush(b)
	}
	b.cleanUp(day.AddDate(0, 0, 6))
	total := int64(0)
	for _, k := range b.storedFiles() {
		total += k.Bytes
		if !strings.HasSuffix(k.Name, gzipSuffix) {
			t.Errorf("%s is not compressed", k.Name)
		}
	}
	days, err := b.Days()
	if err != nil || total > 3000 || len(days) == 0 || len(days) == 6 || days[len(days)-1] != "20261128" {
		t.Errorf("kept %d bytes for the days %v (error %v), want at most 3000 bytes of the newest days", total, days, err)
	}
	if got := ids(t, b, day.AddDate(0, 0, 5), day.AddDate(0, 0, 5).Add(time.Second)); got != "v500 v501" {
		t.Errorf("records from a compressed file = %s, want v500 v501", got)
	}
	b.Add(record(1000, day.AddDate(0, 0, 5).Add(time.Second)))
	flush(b)
	if got := ids(t, b, day.AddDate(0, 0, 5), day.AddDate(0, 0, 5).Add(time.Second)); got != "v500 v1000 v501" {
		t.Errorf("records after adding to a compressed day = %s, want v500 v1000 v501", got)
	}
}

func TestCleanUp_SmallLimitKeepsNewestRecords(t *testing.T) {
	const batch = 200
	b := Open(paths.Root(t.TempDir()), history.Limit{Bytes: 256 << 10, Days: 400})
	for first := 0; first < 30*batch; first += batch {
		at := day.Add(time.Duration(first) * time.Second)
		for i := range batch {
			b.Add(record(first+i, at))
		}
		flush(b)
		b.cleanUp(day)
		if got := len(strings.Fields(ids(t, b, at, at.Add(time.Second)))); got != batch {
			t.Fatalf("after %d records, %d of the newest %d are left", first+batch, got, batch)
		}
	}
}

func TestCleanUp_BatchAboveLimitKeepsNewestRecords(t *testing.T) {
	for _, limit := range []int64{32 << 10, 1 << 20} {
		const count = 15_000
		b := Open(paths.Root(t.TempDir()), history.Limit{Bytes: limit, Days: 400})
		for i := range count {
			b.Add(record(i, day.Add(time.Duration(i)*time.Second)))
		}
		flush(b)
		b.cleanUp(day)
		if got := ids(t, b, day.Add((count-1)*time.Second), day.AddDate(0, 0, 1)); got != "v14999" {
			t.Errorf("limit %d: newest record = %q, want v14999", limit, got)
		}
	}
}

// If the list of files is unavailable, a write to the day's first file would hide its compressed version.
func TestWriter_SlowDirectoryKeepsCompressedRecords(t *testing.T) {
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	b.Add(record(1, day))
	flush(b)
	b.cleanUp(day.AddDate(0, 0, 1))
	timeout := readTimeout
	readTimeout = 0
	for i := range 20 { // a read can finish before its timer fires
		b.Add(record(2+i, day.Add(time.Minute)))
		flush(b)
	}
	readTimeout = timeout
	b.cleanUp(day.AddDate(0, 0, 1))
	if got := ids(t, b.Archive, day, day.Add(time.Second)); got != "v1" {
		t.Errorf("records of the first file = %q, want v1", got)
	}
}

// Two members have the same records after each has sent the records that the other lacks.
func TestChecksums_ExchangeConverges(t *testing.T) {
	a, b := Open(paths.Root(t.TempDir()), history.DefaultLimit), Open(paths.Root(t.TempDir()), history.DefaultLimit)
	for i := range 20 {
		r := record(i, day.Add(time.Duration(i)*time.Second))
		if i%3 != 0 {
			a.Add(r)
		}
		if i%5 == 0 {
			r.Members = &history.Members{Gone: []string{"node1"}} // b has a more complete record
		}
		if i%2 != 0 || i%5 == 0 {
			b.Add(r)
		}
	}
	flush(a)
	flush(b)
	for range 2 {
		for _, pair := range [][2]*Writer{{a, b}, {b, a}} {
			here, err := pair[0].Checksums("20261123")
			if err != nil {
				t.Fatal(err)
			}
			there, err := pair[1].Checksums("20261123")
			if err != nil {
				t.Fatal(err)
			}
			got, err := pair[1].RecordsByID("20261123", MissingIDs(here, there))
			if err != nil {
				t.Fatal(err)
			}
			pair[0].Add(got...)
			flush(pair[0])
		}
	}
	x, _ := a.Checksums("20261123")
	y, _ := b.Checksums("20261123")
	if len(x) == 0 || len(MissingIDs(x, y))+len(MissingIDs(y, x)) != 0 {
		t.Errorf("checksums are empty or differ after the exchange:\n%v\n%v", x, y)
	}
}

// A member sends the CIBs that another member lacks, newest first, and no more than fit in the receiver's free space.
func TestEachMissingCIB_NewestFirstWithinFreeSpace(t *testing.T) {
	a, b := Open(paths.Root(t.TempDir()), history.DefaultLimit), Open(paths.Root(t.TempDir()), history.DefaultLimit)
	for i := range int64(9) {
		a.SaveCIB(document(t, 41+i), day.Add(time.Duration(i)*time.Minute).UnixMilli())
	}
	b.SaveCIB(document(t, 44), day.Add(3*time.Minute+time.Second).UnixMilli())
	flush(a)
	flush(b)
	give := func(freeBytes int64) (got []string) {
		held, err := b.CIBKeys("20261123")
		if err != nil {
			t.Fatal(err)
		}
		a.EachMissingCIB("20261123", held, freeBytes, func(c CIBCopy) bool {
			for range 2 { // the second import must be a no-op
				taken, err := b.ImportCIBs([]CIBCopy{c})
				if err != nil {
					t.Fatal(err)
				}
				flush(b)
				for range taken {
					m, _ := b.At(time.UnixMilli(c.At))
					got = append(got, m.Version)
				}
			}
			return true
		})
		return got
	}
	if got := fmt.Sprint(give(3 * diskBlock)); got != "[0.49.0 0.48.0 0.47.0]" {
		t.Errorf("with space for three CIBs: imported %s, want the three newest", got)
	}
	if got := fmt.Sprint(give(b.FreeBytes("20261123"))); got != "[0.46.0 0.45.0 0.43.0 0.42.0 0.41.0]" {
		t.Errorf("with enough space: imported %s, want all remaining CIBs", got)
	}
	if _, err := b.ImportCIBs([]CIBCopy{{At: day.UnixMilli(), Text: []byte("no document")}}); err == nil {
		t.Error("ImportCIBs accepted invalid data")
	}
}

// Older CIBs are removed to free space for newer ones, but never the reverse.
func TestFreeBytes_CountsOlderDaysAsFree(t *testing.T) {
	b := Open(paths.Root(t.TempDir()), history.Limit{Bytes: 10 * diskBlock, Days: 400})
	for i := range int64(8) {
		b.SaveCIB(document(t, i+1), day.AddDate(0, 0, int(i)/4).UnixMilli())
		flush(b) // one file for each CIB
	}
	for day, want := range map[string]int64{"20261122": 2, "20261123": 2, "20261124": 6, "20261125": 10} {
		if got := b.FreeBytes(day); got != want*diskBlock {
			t.Errorf("FreeBytes(%s) = %d, want %d", day, got, want*diskBlock)
		}
	}
}

// The CIB is stored on the same disk. The history therefore uses at most a tenth of the disk, shrinks when free space
// is low, and stops writing when the disk is nearly full.
func TestWriter_LeavesDiskSpaceFree(t *testing.T) {
	const size = 1 << 20
	b := Open(paths.Root(t.TempDir()), history.DefaultLimit)
	free := int64(size / 2)
	b.space = func(string) (int64, int64) { return size, free }
	used := func() (total int64) {
		b.cleanUp(day)
		for _, k := range b.storedFiles() {
			total += k.Bytes
		}
		return total
	}
	for i := range 60 {
		b.SaveCIB(document(t, int64(i+1)), day.Add(time.Duration(i)*time.Second).UnixMilli())
	}
	flush(b)
	if got := used(); got == 0 || got > size/10 {
		t.Errorf("the history uses %d of %d bytes, want at most a tenth", got, size)
	}
	free = size/10 - 40_000
	if got := used(); got > size/10-40_000 {
		t.Errorf("the history uses %d bytes, want it to shrink when free space is low", got)
	}
	free = size / 30
	b.Add(record(1, day))
	flush(b)
	if gap := b.PendingGap(); gap.Lost != 1 || gap.Why != "the disk is nearly full" {
		t.Errorf("pending gap on a nearly full disk = %+v, want one dropped record", gap)
	}
}

// The writer has no timer while it is idle, so SaveLatestCIB must start one.
func TestSaveLatestCIB_WakesIdleWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := runWriter(t, func() error { return nil })
		for want := 1; want <= 2; want++ {
			time.Sleep(time.Minute)
			b.SaveLatestCIB(document(t, int64(want)), time.Now().UnixMilli())
			time.Sleep(time.Second)
			synctest.Wait()
			if list, err := b.Snapshots(); err != nil || len(list) != want {
				t.Errorf("Snapshots() = %v, %v, want %d of them", list, err, want)
			}
		}
	})
}
