// Package priority keeps a daemon responsive under load, by locking its memory and raising its CPU priority.
package priority

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// The daemon's threads have a higher priority than agents and services. A node that is late in agreeing on a view or in
// storing a change delays the whole cluster. Heartbeats run on a real-time thread; see package cluster/link.
const priority = -10 // nice value

const (
	threadCheckInterval = 2 * time.Second
	// forcedAdjustEvery is the number of checks after which the threads are adjusted although their number is unchanged.
	// A new thread may have replaced one that has exited.
	forcedAdjustEvery = 15
)

// lockMemory locks the daemon's pages, including its code, as they are touched. Heartbeats must not wait for the disk
// under memory pressure. It requires CAP_IPC_LOCK, because allocations beyond RLIMIT_MEMLOCK would otherwise fail.
func lockMemory() error {
	caps := [2]unix.CapUserData{}
	if err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &caps[0]); err != nil {
		return err
	}
	if caps[0].Effective&(1<<unix.CAP_IPC_LOCK) == 0 {
		return unix.EPERM
	}
	return unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT)
}

// Maintain locks the daemon's memory and raises the priority of its threads. Neither child processes nor new
// threads inherit the nice value. Agents therefore run at normal priority, and new threads are adjusted shortly after
// their start.
func Maintain(ctx context.Context, log *slog.Logger) error {
	if err := lockMemory(); err != nil {
		log.Debug("failed to lock memory", "err", err)
	}
	if err := OnNewThreads(ctx, raisePriority); err != nil {
		log.Debug("failed to raise process priority", "err", err)
	}
	return nil
}

// OnNewThreads calls adjust at once, and again within threadCheckInterval after the number of the process's threads has
// changed. It returns when ctx ends or adjust fails.
func OnNewThreads(ctx context.Context, adjust func() error) error {
	tick := time.NewTicker(threadCheckInterval)
	defer tick.Stop()
	for known, checks := 0, 0; ; checks++ {
		if count, _ := runtime.ThreadCreateProfile(nil); count != known || checks%forcedAdjustEvery == 0 {
			known = count
			if err := adjust(); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// Threads returns the IDs of this process's threads in the order of their creation.
func Threads() ([]int, error) {
	dir, err := os.Open("/proc/self/task")
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(0)
	var ids []int
	for _, name := range names {
		if id, err := strconv.Atoi(name); err == nil {
			ids = append(ids, id)
		}
	}
	return ids, err
}

// MonitorThread returns the ID of the Go runtime's monitor thread, which the runtime starts before any other.
func MonitorThread() (int, error) {
	ids, err := Threads()
	if len(ids) < 2 {
		return 0, cmp.Or(err, errors.New("cannot find the Go runtime's monitor thread"))
	}
	return ids[1], nil
}

func raisePriority() error {
	threads, err := Threads()
	if err != nil {
		return err
	}
	for _, id := range threads {
		attr, err := unix.SchedGetAttr(id, 0)
		if err != nil || attr.Policy != unix.SCHED_NORMAL || attr.Nice <= priority {
			continue // the thread has exited, or its priority is already high enough
		}
		err = unix.SchedSetAttr(id, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL,
			Flags: unix.SCHED_FLAG_RESET_ON_FORK, Nice: priority}, 0)
		if err != nil && err != unix.ESRCH {
			return err
		}
	}
	return nil
}
