// Command nemesis injects faults into real nodes in a sandbox and then checks the recorded history.
//
// Each cluster runs a virtual IP and a promotable resource that appends to a file shared by all nodes, while
// clients change the CIB. The package oracle judges what the agents, the devices and the clients have seen.
// README.md describes the set-ups and the checks.
//
// Nemesis needs root, bash, nft, tc, mkfs.ext4, FUSE and loop devices.
// "nemesis -check FILE" checks a recorded history again.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/test/safety/nemesis/history"
)

// options are the command-line settings that all set-ups of one invocation share.
type options struct {
	duration time.Duration
	pace     time.Duration // mean time between two operations of one client
	seed     uint64
	only     string // comma-separated fault names; empty selects all
	binDir   string
	outDir   string
	keep     bool
	// script, if not nil, replaces the random rounds.
	script func(*run) error
}

func main() {
	run := start
	if len(os.Args) == 3 && os.Args[1] == serveDiskArg {
		run = func() error { return serveDisk(os.Args[2]) }
	}
	if err := run(); err != nil {
		fmt.Fprintf(os.Stderr, "nemesis: %v\n", err)
		os.Exit(1)
	}
}

func start() error {
	var o options
	names := flag.String("setup", "unfenced", "comma-separated set-ups to run in parallel, or all: "+setupNames())
	minutes := flag.Float64("minutes", 1, "how long to inject faults")
	nodes := flag.Int("nodes", 3, "number of nodes for the 'unfenced' and 'watchdog' set-ups; must be odd and at least 3")
	check := flag.String("check", "", "check this recorded history instead of running a cluster")
	flag.DurationVar(&o.pace, "pace", 500*time.Millisecond, "mean time between two operations of one client")
	flag.Uint64Var(&o.seed, "seed", uint64(time.Now().UnixNano())%1e6, "seed for the choice of faults")
	flag.StringVar(&o.only, "only", "", "comma-separated faults to inject (default all)")
	flag.StringVar(&o.binDir, "bin", "bin", "directory that contains gpcs and gpcsd")
	flag.StringVar(&o.outDir, "dir", os.TempDir(), "directory for histories and logs")
	flag.BoolVar(&o.keep, "keep", false, "keep the history and logs of a run that passes")
	flag.Parse()
	if *check != "" {
		return checkFile(*check)
	}
	o.duration = time.Duration(*minutes * float64(time.Minute))
	selected, err := selectSetups(*names, *nodes)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), unix.SIGINT, unix.SIGTERM)
	defer stop()
	errs := make([]error, len(selected))
	var wg sync.WaitGroup
	for i, s := range selected {
		wg.Go(func() {
			if err := runSetup(ctx, s, o); err != nil {
				errs[i] = fmt.Errorf("%s: %w", s.name, err)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func checkFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	events, err := history.Load(file)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	verdict := history.Check(events)
	fmt.Print(verdict.Summary)
	for _, v := range verdict.Violations {
		fmt.Println("VIOLATION:", v)
	}
	if len(verdict.Violations) > 0 {
		return fmt.Errorf("%d violations", len(verdict.Violations))
	}
	fmt.Println("verdict: no violation")
	return nil
}
