package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"gpcs/internal/sandbox"
)

const (
	pgbenchClients = 4

	// restartInterval is the pause between two attempts to find a server for pgbench.
	restartInterval = 250 * time.Millisecond
)

// pgbench keeps the program pgbench running against the primary. The program cannot reconnect, so it is restarted
// whenever it exits. It runs on the client's network, and therefore survives the power loss of any node.
type pgbench struct {
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu   sync.Mutex
	runs []pgbenchRun
}

// pgbenchRun describes a pgbench process that has exited.
type pgbenchRun struct {
	start, end time.Time
	output     string
}

// startPgbench starts rate transactions per second with the pgbench in the directory root. They run until stop is called.
func startPgbench(d *database, root string, rate int) *pgbench {
	ctx, cancel := context.WithCancel(context.Background())
	p := &pgbench{cancel: cancel}
	p.running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(restartInterval) {
			// A login takes less CPU time from the takeover than a start of pgbench would.
			if conn, err := d.connect(ctx); err == nil && conn.Close(ctx) == nil {
				p.run(ctx, d.Sandbox, "chroot", root, postgresqlBin+"/pgbench", "--no-vacuum", fmt.Sprint("--client=", pgbenchClients),
					fmt.Sprint("--rate=", rate), "--time=86400", d.conninfo())
			}
		}
	})
	return p
}

// run runs a command on the client until it exits or ctx is canceled, and records the run.
func (p *pgbench) run(ctx context.Context, s *sandbox.Sandbox, argv ...string) {
	var output strings.Builder
	cmd := s.Command(sandbox.Client, argv...)
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"LC_ALL=C"}, &output, &output
	start := time.Now()
	err := s.Start(sandbox.Client, cmd)
	if err == nil {
		defer context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })() // Kill fails only if the process has exited
		err = cmd.Wait()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs = append(p.runs, pgbenchRun{start, time.Now(), fmt.Sprint(output.String(), err)})
}

// lastRun returns the process that exited last, or the zero value if none has exited.
func (p *pgbench) lastRun() pgbenchRun {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.runs) == 0 {
		return pgbenchRun{}
	}
	return p.runs[len(p.runs)-1]
}

// runAt returns the process that was running at the given time. ok is false unless there was one and it has exited.
func (p *pgbench) runAt(at time.Time) (run pgbenchRun, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, run := range p.runs {
		if run.start.Before(at) && run.end.After(at) {
			return run, true
		}
	}
	return pgbenchRun{}, false
}

func (p *pgbench) stop() {
	p.cancel()
	p.running.Wait()
}

var processedPattern = regexp.MustCompile(`(?m)^number of transactions actually processed: (\d+)`)

// acknowledged returns the number of commits that the server has acknowledged to the process.
func (r pgbenchRun) acknowledged() (int, error) {
	match := processedPattern.FindStringSubmatch(r.output)
	if match == nil {
		return 0, fmt.Errorf("pgbench did not report its transactions: %s", r.output)
	}
	return strconv.Atoi(match[1])
}
