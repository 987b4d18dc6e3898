package router

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/wire"
	"gpcs/test/testutil/wait"
)

// TestServe is a helper process that simulates many remote nodes for TestRouter_IdleConnectionsAreCheap.
func TestServe(t *testing.T) {
	if os.Getenv(inside) != t.Name() {
		t.SkipNow() // runs only as the helper process
	}
	port := 0 // all listeners share the first one's port
	for i := range many {
		l, err := net.Listen("tcp", net.JoinHostPort(address(i), strconv.Itoa(port)))
		if err != nil {
			t.Fatal(err)
		}
		port = l.Addr().(*net.TCPAddr).Port
		go func() {
			for {
				plain, err := l.Accept()
				if err != nil {
					return
				}
				go reply(plain)
			}
		}()
	}
	fmt.Println(port)
	select {}
}

// many is the number of remote nodes. Each needs its own address, because the core rejects duplicates.
const many = 500

func address(i int) string { return fmt.Sprintf("127.0.%d.%d", 1+i/200, 1+i%200) }

// reply simulates a remote node that acknowledges every request.
func reply(plain net.Conn) {
	c, err := psktls.Server(plain, []byte("key"))
	for n := uint64(1); err == nil; n++ {
		m, unread := wire.Read(c)
		if err = unread; err == nil {
			err = wire.Write(c, n, wire.Reply(m, 0))
		}
	}
}

// An idle connection costs one blocked goroutine and its TLS keys, but no timer.
func TestRouter_IdleConnectionsAreCheap(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^TestServe$")
	cmd.Env = append(os.Environ(), inside+"=TestServe")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	port, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	b := newFixture(t, "key")
	if b.port, err = strconv.Atoi(port[:len(port)-1]); err != nil {
		t.Fatal(err)
	}
	before, goroutines := used(), runtime.NumGoroutine()
	var starting sync.WaitGroup
	for i := range many {
		starting.Go(func() {
			if got := b.act(fmt.Sprint("r", i), address(i), ophistory.Start); got != "0 complete 1" {
				t.Errorf("start of r%d = %s, want success", i, got)
			}
		})
	}
	starting.Wait()
	// Wait for the write goroutines of the initial requests to exit.
	wait.Holds(limit, 10*time.Millisecond, func() bool { return runtime.NumGoroutine() <= goroutines+many })
	if n := runtime.NumGoroutine() - goroutines; n > many {
		t.Errorf("%d goroutines for %d connections, want at most one each", n, many)
	}
	each := (used() - before) / many
	t.Logf("%d bytes for each of %d idle connections", each, many)
	if each > 24<<10 {
		t.Errorf("an idle connection uses %d bytes, want at most 24 KiB", each)
	}
}

// used returns the memory in use by the heap and stacks.
func used() uint64 {
	runtime.GC()
	runtime.GC() // the first collection only shrinks the stacks
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}
