// Command verdict injects faults and mistakes into a sandbox cluster with a web site and a database. Real clients are the judge
// of the cluster's verdicts, messages and incidents. README.md lists the checks.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

type options struct {
	isPair    bool
	faults    int
	timeLimit time.Duration
	idleTime  time.Duration
	hasLoad   bool
	seed      uint64
	only      string
	binDir    string
	isVerbose bool
}

func main() {
	var o options
	flag.BoolVar(&o.isPair, "pair", false, "use two nodes and a witness with 'pcs cluster protect --fast', instead of three nodes with BMCs")
	flag.IntVar(&o.faults, "faults", 30, "number of faults")
	flag.DurationVar(&o.timeLimit, "limit", 0, "begin no round after this time (default no limit)")
	flag.DurationVar(&o.idleTime, "idle", 0, "inject no faults, but stay idle for this time, and then do a rolling reboot")
	flag.BoolVar(&o.hasLoad, "pgbench", false, "with -idle, run pgbench at 200 transactions per second in that time")
	flag.Uint64Var(&o.seed, "seed", uint64(time.Now().UnixNano())%1e6, "seed for the order of the faults")
	flag.StringVar(&o.only, "only", "", "comma-separated faults to inject, in this order (default all, in random order)")
	flag.StringVar(&o.binDir, "bin", "bin", "directory that contains gpcs and gpcsd; the run uses a copy")
	flag.BoolVar(&o.isVerbose, "v", false, "print the whole text of each message")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), unix.SIGINT, unix.SIGTERM)
	err := start(ctx, o)
	if stop(); err != nil {
		fmt.Fprintf(os.Stderr, "nemesis: seed %d: %v\n", o.seed, err)
		os.Exit(1)
	}
}

// selectFaults returns the faults to inject, in their order.
func selectFaults(o options) (selected []fault, err error) {
	possible := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.needsWitness && !o.isPair || f.needsBMC && o.isPair })
	if o.only == "" {
		rand.New(rand.NewPCG(o.seed, 0)).Shuffle(len(possible), func(i, j int) { possible[i], possible[j] = possible[j], possible[i] })
		return possible, nil
	}
	for name := range strings.SplitSeq(o.only, ",") {
		at := slices.IndexFunc(possible, func(f fault) bool { return f.name == name })
		if at < 0 {
			return nil, fmt.Errorf("this layout has no fault %q", name)
		}
		selected = append(selected, possible[at])
	}
	return selected, nil
}

func start(ctx context.Context, o options) (err error) {
	selected, err := selectFaults(o)
	if err != nil {
		return err
	}
	c, err := newCluster(o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.remove()) }()
	if err := c.configure(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, err := newRun(ctx, c)
	switch {
	case err != nil:
		return err
	case o.idleTime > 0:
		return r.stayIdle()
	}
	return r.inject(selected)
}

func logf(format string, args ...any) {
	fmt.Println(time.Now().Format("15:04:05.0"), fmt.Sprintf(format, args...))
}
