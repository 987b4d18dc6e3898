// Command compare measures gpcs, Corosync with Pacemaker, keepalived and Patroni on the same sandbox nodes, and prints
// the Markdown tables that docs/reference/performance.md quotes. Progress goes to standard error. `make bench-compare` runs it.
//
// Usage:
//
//	GPCS_STACK_ROOT=DIRECTORY compare [OPTION...] [PATTERN...]
//
// All nodes run the Debian root directory that scripts/stack-root creates. Each PATTERN is a regular expression that
// selects cells by name; without one, all cells are measured. The names are:
//
//	failover/STACK/TOKEN/FENCING/FAULT
//	postgresql/STACK/FENCING/FAULT
//	pgbench/STACK
//	pair/MODE/EVENT
//	check/STACK/INTERVAL
//	crash/STACK/KIND
//	idle/STACK/FENCING
//	commands/STACK
//	starts/STACK
//
// STACK is gpcs, pacemaker, keepalived, patroni, patroni-shortest or release. TOKEN is default or long. FENCING is
// unfenced, agent or builtin. FAULT is power, partition or move, and for PostgreSQL also replica or archive.
// INTERVAL is 1s or 200ms. KIND is ocf or unit. A unit
// needs systemd, so those cells run in the containers of test/lab, with the package in dist/.
//
// patroni-shortest is Patroni with the shortest timeouts that it permits. The pattern postgresql/patroni selects it too,
// and postgresql/patroni/ does not.
//
// The pgbench cells measure a power loss of the primary while pgbench writes to a database of 2 GB. Their STACK is gpcs,
// patroni or patroni-shortest. They need 16 GiB of free space in /run/gpcs-sandbox. The options -scale and -rate change
// the size and the load.
//
// The pair cells are two nodes and a witness. MODE is protect or fast for gpcs after "pcs cluster protect", or patroni,
// patroni-shortest or keepalived. EVENT is site, primary or standby for the power loss of that node, move for a planned
// move of the web site, or switchover. The options -resume and -limit divide the pair cells into several runs.
//
// A cell that fails is marked in the table, and the other cells are still measured. The exit status is then 1.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/releases"
)

// stackEnv is the environment variable that names the root directory of the nodes.
const stackEnv = "GPCS_STACK_ROOT"

// benchmark holds the settings and the results of one run.
type benchmark struct {
	rounds, nodes int
	scale, rate   int // pgbench's scale factor, and its transactions per second
	serial        bool
	senderTimeout time.Duration  // wal_sender_timeout of Patroni's servers, or 0
	deadline      time.Time      // after which no round of a pair begins, or zero
	release       string         // commit of the earlier release that is the baseline for the idle cost
	selection     *regexp.Regexp // matches the names of the cells to measure
	root, bin     string         // absolute paths of the nodes' root directory and of this tree's programs

	results   results
	sandboxes failover.Sandboxes
}

func main() {
	log.SetFlags(log.Ltime)
	b, err := parseArguments()
	if err == nil {
		err = b.run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "compare:", err)
		os.Exit(1)
	}
}

func parseArguments() (*benchmark, error) {
	b := &benchmark{}
	flag.IntVar(&b.rounds, "rounds", 5, "number of measurements for each cell")
	flag.IntVar(&b.nodes, "nodes", 3, "number of nodes in each cluster")
	flag.IntVar(&b.scale, "scale", fullScale, "pgbench's scale factor; the default gives a database of 2 GB")
	flag.IntVar(&b.rate, "rate", 200, "pgbench's transactions per second")
	flag.BoolVar(&b.serial, "serial", true, "measure the failovers of one cluster at a time; false is quicker, but lengthens them")
	flag.StringVar(&b.release, "release", releases.Last().Commit, "commit of the gpcs release to use as the baseline for idle CPU and memory use")
	flag.DurationVar(&b.senderTimeout, "wal-sender-timeout", 0, "wal_sender_timeout of Patroni's servers (default: PostgreSQL's)")
	file := flag.String("resume", "", "file that keeps the results of the pair cells; only the missing rounds are measured")
	limit := flag.Duration("limit", 0, "with -resume, begin no round after this time (default no limit)")
	flag.Parse()
	if b.rounds < 1 || b.scale < 1 || b.rate < 1 || b.nodes < 2 {
		return nil, errors.New("-rounds, -scale and -rate must be at least 1, and -nodes at least 2")
	}
	var err error
	if b.selection, err = regexp.Compile(strings.Join(flag.Args(), "|")); err != nil {
		return nil, fmt.Errorf("invalid pattern: %w", err)
	}
	switch {
	case *file == "" && *limit > 0:
		return nil, errors.New("-limit needs -resume")
	case *file != "" && !selectsOnly("pair"):
		return nil, errors.New("-resume needs patterns that begin with \"pair\"")
	case *file != "":
		if err := b.results.resume(*file); err != nil {
			return nil, err
		}
	}
	if *limit > 0 {
		b.deadline = time.Now().Add(*limit)
	}
	root := os.Getenv(stackEnv)
	if root == "" {
		return nil, fmt.Errorf("%s is not set. Set it to a directory that scripts/stack-root has created", stackEnv)
	}
	if b.root, err = filepath.Abs(root); err != nil {
		return nil, err
	}
	if b.bin, err = filepath.Abs("bin"); err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(b.bin, "gpcsd")); err != nil {
		return nil, fmt.Errorf("%w; run 'make build'", err)
	}
	return b, nil
}

// selectsOnly reports whether there are patterns, and each begins with the prefix.
func selectsOnly(prefix string) bool {
	return flag.NArg() > 0 && !slices.ContainsFunc(flag.Args(), func(pattern string) bool { return !strings.HasPrefix(pattern, prefix) })
}

func (b *benchmark) run() error {
	b.sandboxes.RemoveOnSignal()
	machine := watchMachine()
	for _, fencing := range idleFencings {
		b.measureIdle(fencing)
	}
	b.measureFailovers()
	b.measureDatabases()
	b.measureLoadedDatabases()
	b.measurePairs()
	b.measureChecks()
	b.measureCrashes()
	b.measureWorkloads()
	if b.results.empty() {
		return errors.New("no cell matches the patterns; 'go doc ./test/bench/compare' lists the names")
	}
	fmt.Println(b.describeRun(machine.stop()))
	b.printTables(os.Stdout)
	return errors.Join(b.results.err(), b.checkPairsComplete())
}

// selected reports whether the named cell is to be measured.
func (b *benchmark) selected(cell string) bool { return b.selection.MatchString(cell) }

// runJobs runs the jobs in order if serial is true, and concurrently otherwise. It waits for them.
func runJobs(jobs []func(), serial bool) {
	var wg sync.WaitGroup
	for _, job := range jobs {
		wg.Go(job)
		if serial {
			wg.Wait()
		}
	}
	wg.Wait()
}
