package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/files/runner"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

const (
	siteDir   = "/srv/site"
	syncFiles = "pcs resource files sync app"
	editFile  = "echo edit >>" + siteDir + "/1/aa && "
	// rsyncFiles copies to an rsync daemon, which saves rsync the encryption that gpcs has.
	rsyncFiles  = "rsync -a --fsync --checksum " + siteDir + "/ rsync://node2/copy"
	startRsyncd = `printf '[copy]\npath = /srv/copy\nread only = no\nuid = 0\ngid = 0\n' >/etc/rsyncd.conf && rsync --daemon </dev/null`
)

// withFiles runs a benchmark on two nodes with a stopped resource, to which siteDir belongs.
func withFiles(run func(*failover.Cluster) error) func() error {
	return func() error {
		return onNodes(2, func(c *failover.Cluster) error {
			if err := c.Form(failover.Layout{}); err != nil {
				return err
			} else if _, err := c.Sh("node1", "pcs resource create app ocf:heartbeat:Dummy --disabled"); err != nil {
				return err
			}
			return run(c)
		})
	}
}

// runLong runs a shell command on node1, without the timeout of Cluster.Sh.
func runLong(c *failover.Cluster, line string) error {
	var output bytes.Buffer
	cmd := c.Command("node1", "sh", "-c", line)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := c.Run("node1", cmd); err != nil {
		return fmt.Errorf("%s: %w: %s", line, err, &output)
	}
	return nil
}

// createSite replaces the site on node1 by random files of 4 KiB, with 100 in each directory.
func createSite(c *failover.Cluster, count int) error {
	_, err := c.Sh("node1", fmt.Sprintf(`set -e; rm -rf %[1]s; for d in $(seq %[2]d); do mkdir -p %[1]s/$d
head -c 409600 /dev/urandom | split -b 4096 - %[1]s/$d/; done; sync -f /srv; pcs resource files add app %[1]s`, siteDir, count/100))
	return err
}

// copyFiles times a first copy and the copy of one changed file, in turn with rsync. The sizes also alternate, so that other load affects both.
func copyFiles(c *failover.Cluster) error {
	if _, err := exec.LookPath("rsync"); err != nil {
		return fmt.Errorf("%w; 'scripts/setup rsync' installs it", err)
	} else if _, err := c.Sh("node2", startRsyncd); err != nil {
		return err
	}
	var rows []string
	seconds := map[string][]float64{}
	for round := range countFromEnv("ROUNDS", 3) {
		for _, count := range []int{2000, 20000} {
			err := createSite(c, count)
			if _, clearErr := c.Sh("node2", "rm -rf /srv/copy "+siteDir+" && mkdir /srv/copy && sync -f /srv"); errors.Join(err, clearErr) != nil {
				return errors.Join(err, clearErr)
			}
			for _, run := range [][2]string{{"gpcs, first copy", syncFiles}, {"rsync, first copy", rsyncFiles},
				{"gpcs, one changed file", editFile + syncFiles}, {"rsync, one changed file", rsyncFiles}} {
				row, began := fmt.Sprintf("%d files, %s", count, run[0]), time.Now()
				if err := runLong(c, run[1]); err != nil {
					return err
				}
				if seconds[row] = append(seconds[row], time.Since(began).Seconds()); round == 0 {
					rows = append(rows, row)
				}
			}
			if _, err := c.Sh("node2", fmt.Sprintf("diff -r %[1]s /srv/copy && test $(find %[1]s -type f | wc -l) = %[2]d", siteDir, count)); err != nil {
				return err
			}
		}
	}
	for _, row := range rows {
		printSpread(row, "%.2f s", seconds[row])
	}
	return nil
}

// copyLargeFile prints the peak memory of the processes that replace one file.
func copyLargeFile(c *failover.Cluster) error {
	for _, mebibytes := range []int{64, 1024} {
		create := fmt.Sprintf("mkdir -p %[1]s && head -c %[2]dM /dev/urandom >%[1]s/large && sync -f /srv", siteDir, mebibytes)
		_, oldErr := c.Sh("node2", create)
		_, err := c.Sh("node1", create+" && pcs resource files add app "+siteDir)
		if err = errors.Join(oldErr, err); err != nil {
			return err
		}
		done, peaks, began := make(chan error), map[string]int{}, time.Now()
		go func() { done <- runLong(c, syncFiles) }()
		for isDone := false; !isDone; samplePeaks(peaks) {
			select {
			case err = <-done:
				isDone = true
			case <-time.After(20 * time.Millisecond):
			}
		}
		if err != nil {
			return err
		}
		fmt.Printf("  = one file of %d MiB: %.1f s; peak RSS of the command %d MiB, of gpcsd %d MiB, of a worker %d MiB\n",
			mebibytes, time.Since(began).Seconds(), peaks["command"]>>10, peaks["gpcsd"]>>10, peaks["worker"]>>10)
	}
	return nil
}

// samplePeaks raises the peak RSS, in KiB, of each kind of process that runs a program from bin/.
func samplePeaks(peaks map[string]int) {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for program, kind := range map[string]string{"bin/gpcs": "command", "bin/gpcsd": "gpcsd"} {
		want, _ := os.Stat(program) // the nodes run it
		for _, dir := range dirs {
			if info, err := os.Stat(dir + "/exe"); err != nil || !os.SameFile(info, want) {
				continue
			}
			line, _ := os.ReadFile(dir + "/cmdline") // both are empty if the process has exited
			status, _ := os.ReadFile(dir + "/status")
			_, rest, _ := strings.Cut(string(status), "VmHWM:")
			size, key := 0, kind
			if _, _ = fmt.Sscan(rest, &size); bytes.Contains(line, []byte(runner.WorkerFlag)) {
				key = "worker"
			}
			peaks[key] = max(peaks[key], size)
		}
	}
}

// watchFiles compares the CPU time of an idle node without files and with 20,000 unchanged ones.
func watchFiles(c *failover.Cluster) error {
	const settling = 100 * time.Second // the scans that follow the copy still read the files
	window := time.Duration(countFromEnv("WINDOW", 3)) * time.Minute
	without, err := idleShare(c, window)
	if err = errors.Join(err, createSite(c, 20000)); err != nil {
		return err
	} else if err := runLong(c, syncFiles); err != nil {
		return err
	}
	time.Sleep(settling)
	with, err := idleShare(c, window)
	if err != nil {
		return err
	}
	// A watcher that has stopped would cost nothing.
	if _, err := c.Sh("node1", "echo edit >"+siteDir+"/1/aa"); err != nil {
		return err
	}
	editedAt := time.Now()
	if !wait.Holds(2*time.Minute, time.Second, func() bool {
		state, err := c.State("node2")
		return err == nil && len(state.FileDifferences) == 1 && state.FileDifferences[0].Count == 1
	}) {
		return errors.New("an edit was not noticed")
	}
	fmt.Printf("  = all gpcs processes of a node use %.2f%% of a processor without files, and %.2f%% with 20,000: %.2f%% more\n", without, with, with-without)
	fmt.Printf("  = an edit was noticed after %.0f s\n", time.Since(editedAt).Seconds())
	return nil
}

// idleShare returns the mean CPU use of a node's gpcs processes and their children, in percent of one processor.
func idleShare(c *failover.Cluster, window time.Duration) (float64, error) {
	var ticks [2]int
	for i := range ticks {
		time.Sleep(time.Duration(i) * window)
		for _, node := range c.Nodes() {
			text, err := c.Sh(node, `for p in /proc/[0-9]*; do case $(readlink $p/exe) in /usr/lib/gpcs/*) cat $p/stat;; esac; done`)
			if err != nil || text == "" {
				return 0, errors.Join(fmt.Errorf("read the CPU time on %s", node), err)
			}
			for line := range strings.Lines(text) {
				for _, field := range strings.Fields(line[strings.LastIndex(line, ")")+1:])[11:15] { // utime, stime, cutime and cstime
					n, _ := strconv.Atoi(field)
					ticks[i] += n
				}
			}
		}
	}
	return float64(ticks[1]-ticks[0]) / window.Seconds() / float64(len(c.Nodes())), nil // USER_HZ is 100
}
