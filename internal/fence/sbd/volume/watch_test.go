package volume

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"gpcs/internal/fence/sbd"
)

// recorder is an Observer that keeps the last message.
type recorder struct{ mail sbd.Mail }

func (*recorder) Accept(sbd.Header) error            { return nil }
func (*recorder) Started()                           {}
func (*recorder) Status(error)                       {}
func (r *recorder) Read(_ time.Duration, m sbd.Mail) { r.mail = m }

func TestWatcher_HandlesMessages(t *testing.T) {
	for _, test := range []struct {
		name         string
		first, clean bool
		posted       sbd.Message
		seen, left   sbd.Message
		refused      bool
	}{
		{name: "old reset is removed", first: true, posted: sbd.Reset},
		{name: "old reset blocks a clean start", first: true, clean: true, posted: sbd.Reset, refused: true},
		{name: "old exit does not block a clean start", first: true, clean: true, posted: sbd.Exit},
		{name: "new off stays", posted: sbd.Off, seen: sbd.Off, left: sbd.Off},
		{name: "test is removed", posted: sbd.Test, seen: sbd.Test},
	} {
		t.Run(test.name, func(t *testing.T) {
			path, v := newTestDisk(t)
			observer := &recorder{}
			w := &Watcher{Path: path, Node: "node1", Clean: test.clean, Now: func() time.Duration { return 1 }, Observer: observer}
			if err := v.Write(sbd.SlotSector(0), sbd.SlotOf("node1", v.SectorSize)); err != nil {
				t.Fatal(err)
			}
			s, err := w.findSlot(t.Context(), v)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := v.Post("node1", sbd.Mail{Message: test.posted, From: "node2"}); err != nil {
				t.Fatal(err)
			}
			if test.first {
				var fenced *FencedError
				if err := w.removeOldMessage(s); errors.As(err, &fenced) != test.refused {
					t.Fatalf("removeOldMessage() = %v, want refusal %t", err, test.refused)
				}
			}
			if test.refused {
				return
			}
			if err := w.readMailbox(s); err != nil || observer.mail.Message != test.seen {
				t.Errorf("readMailbox() = %v with message %v, want %v", err, observer.mail.Message, test.seen)
			}
			if slots, err := v.Slots(); err != nil || slots[0].Message != test.left {
				t.Errorf("Slots() = %v, %v, want message %v", slots, err, test.left)
			}
		})
	}
}

func TestWatcher_FailedReadSelectsNoSlot(t *testing.T) {
	_, v := newTestDisk(t)
	h, err := v.Header()
	if err != nil {
		t.Fatal(err)
	}
	if err := v.file.Truncate(int64(v.SectorSize)); err != nil {
		t.Fatal(err)
	}
	if name, err := (&Watcher{Node: "node1", AltNode: "host1"}).slotName(v, h); err == nil {
		t.Errorf("slotName() = %q on an unreadable disk, want an error", name)
	}
}

func TestOpen_HungDiskLeavesNoGoroutines(t *testing.T) {
	path, _ := newTestDisk(t)
	hanging.Lock()
	hanging.requests[path]++
	hanging.Unlock()
	const attempts = 1000
	before := runtime.NumGoroutine()
	for range attempts {
		if _, err := Open(path); !errors.Is(err, ErrStuck) {
			t.Fatalf("Open() = %v, want %v", err, ErrStuck)
		}
	}
	if added := runtime.NumGoroutine() - before; added > attempts/2 {
		t.Errorf("%d attempts left %d goroutines", attempts, added)
	}
}

// script is an Observer that logs its calls. It calls afterRead after each read.
type script struct {
	calls     []string
	afterRead func()
}

func (s *script) Accept(sbd.Header) error { s.calls = append(s.calls, "accept"); return nil }
func (s *script) Started()                { s.calls = append(s.calls, "started") }
func (s *script) Status(err error)        { s.calls = append(s.calls, fmt.Sprint(err)) }

func (s *script) Read(_ time.Duration, m sbd.Mail) {
	s.calls = append(s.calls, m.Message.String())
	s.afterRead()
}

// A Watcher that opens its disk again must not take a new fence message for one from before the start.
func TestWatcher_ClearsOldMessageOnceAndNoticesNewHeader(t *testing.T) {
	path, v := newTestDisk(t)
	post := func(m sbd.Message) {
		if _, err := v.Post("host1", sbd.Mail{Message: m}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := v.Allocate(t.Context(), "host1", func(int) {}); err != nil {
		t.Fatal(err)
	}
	post(sbd.Reset)
	observer := &script{afterRead: func() {
		post(sbd.Off)
		if err := v.Write(0, sbd.NewHeader(v.SectorSize, quick, NewUUID()).Sector()); err != nil {
			t.Fatal(err)
		}
	}}
	w := &Watcher{Path: path, Node: "node1", AltNode: "host1", IsStarting: true, Now: func() time.Duration { return 1 }, Observer: observer}
	for range 2 {
		if err := w.poll(t.Context()); !strings.Contains(fmt.Sprint(err), "reinitialized") {
			t.Errorf("poll() = %v, want an error about the new header", err)
		}
	}
	if got, want := strings.Join(observer.calls, " "), "accept started clear <nil> accept off <nil>"; got != want {
		t.Errorf("calls = %q, want %q", got, want)
	}
}

func TestWatcher_RejectsUnsafeHeader(t *testing.T) {
	path, v := newTestDisk(t)
	for _, header := range [][]byte{make([]byte, v.SectorSize), sbd.NewHeader(v.SectorSize, sbd.Timeouts{}, NewUUID()).Sector()} {
		if err := v.Write(0, header); err != nil {
			t.Fatal(err)
		}
		observer := &script{}
		err := (&Watcher{Path: path, Node: "node1", Observer: observer}).poll(t.Context())
		if _, ok := errors.AsType[*HeaderError](err); !ok || observer.calls != nil {
			t.Errorf("poll() with the header %x = %v after the calls %q, want a HeaderError", header[:33], err, observer.calls)
		}
	}
}
