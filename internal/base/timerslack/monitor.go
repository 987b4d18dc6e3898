// Package timerslack reduces the wake-ups of the Go runtime's monitor thread, without affecting child processes.
package timerslack

import (
	"context"
	"errors"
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
	threads, err := threadsByAge()
	if err != nil {
		return err
	}
	monitor := threads[1] // the runtime starts it before any other thread
	if err := setSlack(monitor, strconv.FormatInt(monitorSlack.Nanoseconds(), 10)); err != nil {
		return err
	}
	defer func() { _ = setSlack(monitor, normal) }()
	known := map[string]bool{monitor: true}
	return priority.OnNewThreads(ctx, func() error {
		threads, err := threadsByAge()
		for _, id := range threads {
			if !known[id] {
				_ = setSlack(id, normal) // fails if the thread has exited
				known[id] = true
			}
		}
		return err
	})
}

// threadsByAge returns the ids of this process's threads in the order of their creation.
func threadsByAge() ([]string, error) {
	dir, err := os.Open("/proc/self/task")
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	ids, err := dir.Readdirnames(0)
	if err == nil && len(ids) < 2 {
		err = errors.New("cannot find the Go runtime's monitor thread")
	}
	return ids, err
}

func setSlack(thread, nanoseconds string) error {
	return smallfile.Write("/proc/"+thread+"/timerslack_ns", []byte(nanoseconds), 0)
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
