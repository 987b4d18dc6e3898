package diagnostics

import (
	"bytes"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib/redact"
)

const logLine = "time=2026-03-04T10:20:30Z level=INFO msg=\"action ended\" resource=web node=n1 operation=monitor rc=0\n"

func TestNode_HoldsLargeLogOnce(t *testing.T) {
	const size = 16 << 20
	root := paths.Root(t.TempDir())
	if err := os.MkdirAll(root.Join("/var/log"), 0o700); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(root.Join("/var/log/gpcsd.log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	for block, written := strings.Repeat(logLine, 1000)+"password=Xk3vQ9zz1\n", 0; written < size; written += len(block) {
		if _, err := log.WriteString(block); err != nil {
			t.Fatal(err)
		}
	}
	defer debug.SetGCPercent(debug.SetGCPercent(10))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	files := Node(t.Context(), Options{Root: root, To: time.Now()})
	err = WriteArchive(io.Discard, "", files.Text, time.Now())
	runtime.ReadMemStats(&after)
	text, grown := files.Text["var/log/gpcsd.log"], int64(after.HeapSys)-int64(before.HeapSys)
	if err != nil || len(text) < size*9/10 || bytes.Contains(text, []byte("Xk3vQ9zz1")) || grown > 3*size {
		t.Errorf("a log of %d bytes gave %d bytes and %v, and the heap grew by %d; want all lines, masked, and no copies", size, len(text), err, grown)
	}
}

func TestHideInPlace_EqualsHide(t *testing.T) {
	var secrets redact.Secrets
	secrets.Add("first line\nsecond line")
	for _, secret := range []string{"password=x", "password=longer-than-its-mask", "first line\nsecond line"} {
		text := []byte(strings.Repeat("2026-03-04 10:20:30 "+secret+"\n", partSize/8))
		if want := secrets.Hide(text); !bytes.Equal(hideInPlace(&secrets, text), want) {
			t.Errorf("hideInPlace() differs from Hide() for lines with %q", secret)
		}
	}
}

func TestTailWriter_KeepsLastLines(t *testing.T) {
	w := &tailWriter{limit: 8}
	for _, block := range []string{"one\ntw", "o\nthree", "\n"} {
		_, _ = io.WriteString(w, block) // it cannot fail
	}
	if got := string(w.lines()); got != "three\n" {
		t.Errorf("lines() = %q, want the last whole line", got)
	}
}
