package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/test/internal/failover"
)

const (
	idleFor  = 20 * time.Second
	spinners = 8
	pauses   = 100
	// pauseDuration is how long a node is paused. It is half of the default token timeout.
	pauseDuration = 500 * time.Millisecond
)

func idleCPU(c *failover.Cluster, what string) error {
	before, err := cpuTimes(c)
	if err != nil {
		return err
	}
	begin := time.Now()
	time.Sleep(idleFor)
	took := time.Since(begin)
	after, err := cpuTimes(c)
	if err != nil {
		return err
	}
	var parts []float64
	sum := 0.0
	for i := range after {
		part := 100 * (after[i] - before[i]).Seconds() / took.Seconds()
		parts, sum = append(parts, part), sum+part
	}
	fmt.Printf("  = idle %s: gpcsd uses %.2f %% of one CPU, mean of %d nodes; at most %.2f %%\n",
		what, sum/float64(len(parts)), len(parts), slices.Max(parts))
	return nil
}

// cpuTimes returns the CPU time that each node's daemon has used since it started; see proc(5).
func cpuTimes(c *failover.Cluster) ([]time.Duration, error) {
	var times []time.Duration
	for _, node := range c.Nodes() {
		text, err := c.Sh(node, "cat /proc/$(pgrep -xo gpcsd)/stat")
		if err != nil {
			return nil, err
		}
		fields := strings.Fields(text[strings.LastIndex(text, ")")+1:])
		user, _ := strconv.Atoi(fields[11])
		system, _ := strconv.Atoi(fields[12])
		times = append(times, time.Duration(user+system)*10*time.Millisecond) // USER_HZ is 100
	}
	return times, nil
}

// stability counts view changes while the CPUs are overloaded, and while nodes are paused for less than the token.
func stability(duration time.Duration) error {
	return onNodes(3, func(c *failover.Cluster) error {
		if err := c.Tutorial(); err != nil {
			return err
		}
		after, err := viewChangesUnderLoad(c, spinners, duration)
		if err != nil {
			return err
		}
		stops := 0
		for n := range pauses {
			if err := pauseOnce(c, c.Nodes()[n%len(c.Nodes())]); err != nil {
				return err
			}
			now, err := viewOf(c)
			if err != nil {
				return err
			}
			if now != after {
				stops++
			}
			after = now
		}
		fmt.Printf("  = %d pauses of %v each: a node was declared lost %d times\n", pauses, pauseDuration, stops)
		return nil
	})
}

// busy counts view changes with the shortest practical token and four spinning processes, which is two per CPU on the
// reference machine.
func busy(duration time.Duration) error {
	return onNodes(3, func(c *failover.Cluster) error {
		err := c.Tutorial()
		if err == nil {
			err = setToken(c, "250")
		}
		if err == nil {
			_, err = viewChangesUnderLoad(c, 4, duration)
		}
		return err
	})
}

// viewChangesUnderLoad prints the number of view changes while the given number of processes spin. It returns the
// number of the last view.
func viewChangesUnderLoad(c *failover.Cluster, processes int, duration time.Duration) (int, error) {
	before, err := viewOf(c)
	if err != nil {
		return 0, err
	}
	end, err := spin(processes)
	if err != nil {
		return 0, err
	}
	time.Sleep(duration)
	end()
	after, err := viewOf(c)
	if err == nil {
		fmt.Printf("  = %d spinning processes for %v: %d view changes\n", processes, duration, after-before)
	}
	return after, err
}

func pauseOnce(c *failover.Cluster, node string) error {
	if err := c.Pause(node); err != nil {
		return err
	}
	time.Sleep(pauseDuration)
	if err := c.Resume(node); err != nil {
		return err
	}
	time.Sleep(2 * pauseDuration) // long enough to detect a lost node
	return c.AwaitOnline(waitTimeout, c.Nodes()...)
}

func viewOf(c *failover.Cluster) (int, error) {
	s, err := c.State(c.Nodes()[0])
	return int(s.View.Counter), err
}

// spin starts processes that run a busy loop, and returns a function that kills them.
func spin(processes int) (end func(), err error) {
	var started []*exec.Cmd
	end = func() {
		for _, cmd := range started {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	}
	for range processes {
		cmd := exec.Command("sh", "-c", "while :; do :; done")
		if err := cmd.Start(); err != nil {
			end()
			return nil, err
		}
		started = append(started, cmd)
	}
	return end, nil
}
