// Command postgresql injects faults into a sandbox cluster that runs ocf:gpcs:postgresql, while clients write to every node.
//
// The judge is the clients' log. A run fails if an acknowledged commit is missing, if two servers acknowledge commits at
// the same time, or if the cluster does not return to full redundancy by itself. README.md lists the faults and the
// other checks.
package main

import (
	"cmp"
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

	"gpcs/internal/agent/postgresql"
	"gpcs/test/internal/failover"
)

type options struct {
	hasWitness   bool
	isProtected  bool
	hasAdmin     bool
	dropsWrites  bool // a power loss drops unflushed writes
	layoutName   string
	mode         postgresql.Mode
	steps        int
	timeLimit    time.Duration
	pace         time.Duration
	onlyFailures string
	seed         uint64
	only         string
	binDir       string
	postgres     string
	keep         bool
	each         int // the minimum number of rounds of each scenario

	// These apply only if isProtected is true.
	protectArgs       string
	takeover          string
	startDelay        string
	soakTime          time.Duration
	beginsWithRelease bool // the hosts have the last release at first
}

// isTuned reports whether the database has a distribution's layout, tuned settings, an archive and a virtual IP.
func (o options) isTuned() bool { return o.layoutName != "" && o.layoutName != plainLayout }

// These paces keep the clients cheap enough for several runs at a time.
const (
	adminPace = 200 * time.Millisecond
	pairPace  = 100 * time.Millisecond
)

func main() {
	o := options{dropsWrites: true}
	flag.BoolVar(&o.hasWitness, "witness", false, "use two nodes and a quorum device instead of three nodes")
	flag.BoolVar(&o.isProtected, "pair", false, "use the pair of the guide, with a witness and watchdogs, and play its scenarios")
	flag.StringVar(&o.protectArgs, "protect", "", "with -pair, more options for 'pcs cluster protect', such as --fast")
	flag.StringVar(&o.takeover, "takeover", "", "with -pair, the property takeover (default: what 'pcs cluster protect' sets)")
	flag.StringVar(&o.startDelay, "start-delay", "", "with -pair, SBD_DELAY_START (default: what 'pcs cluster protect' sets)")
	flag.DurationVar(&o.soakTime, "soak", 0, "with -pair, inject no fault, but load the nodes for this time")
	flag.BoolVar(&o.hasAdmin, "admin", false, "play the administrator's scenarios")
	flag.StringVar(&o.layoutName, "layout", "", "plain, debian or rhel (default plain, or debian with -admin or -pair)")
	flag.StringVar((*string)(&o.mode), "synchronous", "", "always or if-possible (default always, or if-possible on two nodes)")
	flag.IntVar(&o.steps, "faults", 30, "minimum number of faults, or of steps with -admin")
	flag.IntVar(&o.each, "each", 1, "minimum number of rounds of each scenario")
	flag.DurationVar(&o.timeLimit, "limit", 0, "begin no round after this time (default no limit)")
	flag.DurationVar(&o.pace, "pace", 0, "pause between two commits (default 30ms, 100ms with -pair, or 200ms with -admin)")
	flag.StringVar(&o.onlyFailures, "failures", "", "comma-separated failures that follow the administrator (default all)")
	flag.Uint64Var(&o.seed, "seed", uint64(time.Now().UnixNano())%1e6, "seed for the choice of faults")
	flag.StringVar(&o.only, "only", "", "comma-separated scenarios to run (default all)")
	flag.StringVar(&o.binDir, "bin", "bin", "directory that contains gpcs and gpcsd")
	flag.StringVar(&o.postgres, "postgres", "", "directory of PostgreSQL's programs (default: the last in GPCS_POSTGRES_BINS or /usr/lib/postgresql)")
	flag.BoolVar(&o.keep, "keep", false, "leave the sandbox running after a violation")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), unix.SIGINT, unix.SIGTERM)
	list := scenarios
	switch {
	case o.hasAdmin:
		list = adminScenarios(o.only == "")
		o.layoutName, o.pace = cmp.Or(o.layoutName, debianLayout), cmp.Or(o.pace, adminPace)
	case o.isProtected:
		list = pairScenarios
		if o.only != "" {
			list = slices.Concat(pairScenarios, scenarios)
		}
		if o.soakTime > 0 {
			list, o.steps = []scenario{soak}, 0
		}
		o.layoutName, o.pace = cmp.Or(o.layoutName, debianLayout), cmp.Or(o.pace, pairPace)
	}
	err := start(ctx, o, list)
	if stop(); err != nil {
		fmt.Fprintf(os.Stderr, "nemesis: seed %d: %v\n", o.seed, err)
		os.Exit(1)
	}
}

// selectScenarios returns the scenarios in a comma-separated list, or all if the list is empty.
func selectScenarios(all []scenario, list string) ([]scenario, error) {
	names := strings.Split(list, ",")
	selected := slices.DeleteFunc(slices.Clone(all), func(s scenario) bool {
		return list != "" && !slices.Contains(names, s.name)
	})
	if len(selected) < len(names) {
		return nil, fmt.Errorf("%q contains an unknown name", list)
	}
	return selected, nil
}

func start(ctx context.Context, o options, scenarios []scenario) error {
	selected, err := selectScenarios(scenarios, o.only)
	failures, failuresErr := selectScenarios(singleFailures, o.onlyFailures)
	switch {
	case err != nil || failuresErr != nil:
		return errors.Join(err, failuresErr)
	case o.hasWitness && o.isProtected:
		return errors.New("-witness and -pair cannot be combined")
	case (o.hasAdmin || o.isProtected) && !o.isTuned():
		return errors.New("-admin and -pair need the layout debian or rhel")
	case !o.isProtected && (o.protectArgs+o.takeover+o.startDelay != "" || o.soakTime > 0):
		return errors.New("-protect, -takeover, -start-delay and -soak need -pair")
	case o.hasAdmin && o.soakTime > 0:
		return errors.New("-admin and -soak cannot be combined")
	case !o.hasAdmin && o.onlyFailures != "":
		return errors.New("-failures needs -admin")
	}
	if selected[0].name == mixedVersions.name {
		o.beginsWithRelease, selected = true, selected[1:]
	}
	return withRun(ctx, o, func(r *run) error {
		r.failures = failures
		return r.inject(selected)
	})
}

// withRun calls f with a redundant cluster to which clients write, and then removes the cluster.
func withRun(ctx context.Context, o options, f func(*run) error) (err error) {
	c, err := newCluster(o)
	if c == nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.saveLogs())
		}
		if err == nil || !o.keep {
			err = errors.Join(err, c.remove())
		}
	}()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	r := &run{
		cluster: c, ctx: ctx, random: rand.New(rand.NewPCG(o.seed, 0)), clients: startClients(ctx, c),
		counts: map[string]int{}, plays: map[string]int{}, snapshots: map[string]time.Time{},
	}
	if o.isProtected {
		r.addresses.start(ctx, c, failover.VIP, pairDatabaseIP)
	}
	defer r.addresses.running.Wait()
	defer r.clients.running.Wait()
	defer cancel()
	if err = r.recover(); err == nil {
		err = f(r)
	}
	return errors.Join(append(r.violations, err)...)
}
