// Package timerslack reduces the wake-ups of the Go runtime's monitor thread, without affecting child processes.
package timerslack

import (
	"context"
	"os"
	"runtime"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/base/priority"
	"gpcs/internal/base/smallfile"
)

const (
	// monitorSlack is the timer slack of the runtime's monitor thread. The thread otherwise wakes every 20 µs while the
	// process has work. On a busy machine, these wake-ups cost more CPU time than the work itself.
	monitorSlack = 4 * time.Millisecond
	// spareThreads is the number of idle threads that SlowMonitor creates.
	spareThreads = 12
	// mainSlackFile holds the timer slack of the main thread.
	mainSlackFile = "/proc/self/timerslack_ns"
)

// SlowMonitor makes the monitor thread of the Go runtime poll less often until ctx ends. The runtime then notices a
// blocked thread up to monitorSlack later, so GOMAXPROCS should exceed the number of processors. It requires
// CAP_SYS_NICE.
//
// A thread inherits the timer slack from its creator, which can be the monitor. SlowMonitor therefore creates spare
// threads first, and resets the slack of any later ones. Package launch resets it for child processes.
func SlowMonitor(ctx context.Context) error {
	createThreads(spareThreads)
	text, err := os.ReadFile(mainSlackFile)
	if err != nil {
		return err
	}
	normal := string(text)
	monitor, err := priority.MonitorThread()
	if err != nil {
		return err
	}
	if err := setSlack(monitor, strconv.FormatInt(monitorSlack.Nanoseconds(), 10)); err != nil {
		return err
	}
	defer func() { _ = setSlack(monitor, normal) }()
	known := map[int]bool{monitor: true}
	return priority.OnNewThreads(ctx, func() error {
		threads, err := priority.Threads()
		for _, id := range threads {
			if !known[id] {
				_ = setSlack(id, normal) // fails if the thread has exited
				known[id] = true
			}
		}
		return err
	})
}

func setSlack(thread int, nanoseconds string) error {
	return smallfile.Write("/proc/"+strconv.Itoa(thread)+"/timerslack_ns", []byte(nanoseconds), 0)
}

// createThreads makes the runtime create n threads, which it keeps for later use.
func createThreads(n int) {
	var locked, done sync.WaitGroup
	locked.Add(n)
	for range n {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
}
