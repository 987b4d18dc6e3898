package lab

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/ctxtime"
)

// This file runs pgbench on the witness, and evaluates its logs.

const (
	pooledURL    = "postgresql://shop:shop@" + witnessIP + ":6432/shop"
	pgbenchScale = 10 // with fewer branches than clients, the clients would wait for each other's locks
	pgbenchLogs  = "/run/pgbench"
	// pgbenchCommand has --no-vacuum, because each start would otherwise empty pgbench_history.
	pgbenchCommand = "pgbench --no-vacuum --client=8 --rate=200 --time=86400 --log --log-prefix=" + pgbenchLogs + "/log " +
		pooledURL
)

// figures describes what pgbench has experienced in one round.
type figures struct {
	acknowledged int // transactions that pgbench has logged as completed
	stored       int // transactions that the database has gained
	failed       int
	// pause is the longest time between two completed transactions, and pauseEnd is the later of them.
	pause    time.Duration
	pauseEnd time.Time
	// latency is the longest time from the start of a transaction to its end.
	latency time.Duration
	// delay counts from the scheduled start instead. It grows for as long as the machine cannot keep up with the rate.
	delay  time.Duration
	errors string // pgbench's error messages
}

func (f figures) String() string {
	return fmt.Sprintf("%d failed, longest pause %.2f s (until %s), longest latency %.2f s (%.2f s with schedule lag), "+
		"%d acknowledged, %d stored", f.failed, f.pause.Seconds(), f.pauseEnd.UTC().Format(time.TimeOnly+".000"),
		f.latency.Seconds(), f.delay.Seconds(), f.acknowledged, f.stored)
}

// summarize returns the totals of the rounds, with the median and the maximum of their delays.
func summarize(rounds []figures) string {
	if len(rounds) == 0 {
		return "no rounds"
	}
	var failed, acknowledged, stored int
	var pauses, latencies, delays []time.Duration
	for _, r := range rounds {
		failed, acknowledged, stored = failed+r.failed, acknowledged+r.acknowledged, stored+r.stored
		pauses, latencies, delays = append(pauses, r.pause), append(latencies, r.latency), append(delays, r.delay)
	}
	spread := func(values []time.Duration) string {
		slices.Sort(values)
		median := (values[(len(values)-1)/2] + values[len(values)/2]) / 2
		return fmt.Sprintf("median %.2f s, maximum %.2f s", median.Seconds(), slices.Max(values).Seconds())
	}
	return fmt.Sprintf("%d rounds: %d failed, %d acknowledged, %d stored; longest pause: %s; longest latency: %s; "+
		"with schedule lag: %s", len(rounds), failed, acknowledged, stored, spread(pauses), spread(latencies), spread(delays))
}

// underLoad runs work while pgbench runs. pgbench commits before work begins and after it has ended, so the logs show
// both ends of each pause.
func (p *pair) underLoad(work func()) figures {
	p.on(witness, "rm -rf "+pgbenchLogs+" && mkdir "+pgbenchLogs)
	before := p.countTransactions()
	ctx, stop := context.WithCancel(p.t.Context())
	defer stop()
	result := make(chan string, 1)
	go func() {
		var messages strings.Builder
		for isDue := true; isDue; isDue = ctxtime.Sleep(ctx, 100*time.Millisecond) {
			messages.WriteString(p.runPgbench(ctx))
		}
		result <- messages.String()
	}()
	p.awaitTransactions()
	work()
	p.awaitTransactions()
	stop()
	messages := <-result

	f, err := evaluate(p.on(witness, "cat "+pgbenchLogs+"/*"), messages)
	if err != nil {
		p.t.Fatal(err)
	}
	f.stored = p.countTransactions() - before
	return f
}

// countTransactions returns the number of pgbench's transactions in the database. Each inserts one row.
func (p *pair) countTransactions() (count int) {
	p.await("the number of transactions", func() bool {
		out, _ := p.try(witness, "psql -XAtc 'SELECT count(*) FROM pgbench_history' "+pooledURL)
		var err error
		count, err = strconv.Atoi(out)
		return err == nil
	})
	return count
}

// awaitTransactions waits until pgbench has done the work of another second.
func (p *pair) awaitTransactions() {
	want := p.countTransactions() + 200
	p.await("transactions of pgbench", func() bool { return p.countTransactions() >= want })
}

// clientAborted matches the message with which pgbench gives up a client after an error in its transaction.
var clientAborted = regexp.MustCompile(`client \d+ (script \d+ )?aborted`)

// runPgbench runs pgbench until ctx ends or a client aborts, and returns its error messages. pgbench does not replace an
// aborted client. The other clients finish their transactions in either case.
func (p *pair) runPgbench(ctx context.Context) string {
	cmd := exec.Command(p.path, "exec", witness, "sh", "-c", "echo $$; exec "+pgbenchCommand+" 2>&1 >/dev/null")
	output, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return fmt.Sprintln("start pgbench:", err)
	}
	lines := bufio.NewScanner(output)
	lines.Scan()
	pid := lines.Text()

	// SIGALRM is how pgbench learns that its time is up. The signal fails if pgbench has exited already.
	ctx, finish := context.WithCancel(ctx)
	defer finish()
	defer context.AfterFunc(ctx, func() { _, _ = p.try(witness, "kill -ALRM "+pid) })()

	var messages strings.Builder
	for lines.Scan() {
		messages.WriteString(timestamp() + lines.Text() + "\n")
		if clientAborted.MatchString(lines.Text()) {
			finish()
		}
	}
	if err := cmd.Wait(); err != nil {
		fmt.Fprintln(&messages, "pgbench:", err)
	}
	return messages.String()
}

// evaluate returns the figures for pgbench's per-transaction logs and its error messages.
func evaluate(log, messages string) (figures, error) {
	f := figures{errors: messages, failed: len(clientAborted.FindAllString(messages, -1))}
	var ends []time.Time
	for line := range strings.Lines(log) {
		var client, number, script int
		var result string
		var seconds, microseconds, lagUS int64
		_, err := fmt.Sscan(line, &client, &number, &result, &script, &seconds, &microseconds, &lagUS)
		if err != nil {
			return f, fmt.Errorf("parse %q in pgbench's log: %w", line, err)
		}
		delay, err := time.ParseDuration(result + "us")
		if err != nil { // a word such as "failed"
			f.failed++
			continue
		}
		f.latency, f.delay = max(f.latency, delay-time.Duration(lagUS)*time.Microsecond), max(f.delay, delay)
		ends = append(ends, time.Unix(seconds, microseconds*1000))
	}
	f.acknowledged = len(ends)
	slices.SortFunc(ends, time.Time.Compare)
	for i := 1; i < len(ends); i++ {
		if gap := ends[i].Sub(ends[i-1]); gap > f.pause {
			f.pause, f.pauseEnd = gap, ends[i]
		}
	}
	return f, nil
}

func TestEvaluate_FindsPauseAcrossRestart(t *testing.T) {
	const log = "0 1 2000 0 103 500000 10\n" + // the log of the second pgbench comes first
		"0 1 1500000 0 100 0 500000\n1 1 failed 0 102 0 10\n1 2 3000 0 100 250000 10\n"
	const messages = "pgbench: error: client 1 script 0 aborted in command 4 query 0: FATAL:  server conn crashed?\n" +
		"pgbench: error: client 0 aborted in command 4 (SQL) of script 0; perhaps the backend died while processing\n" +
		"pgbench: error: Run was aborted; the above results are incomplete.\n"
	want := figures{acknowledged: 3, failed: 3, pause: 3250 * time.Millisecond, pauseEnd: time.Unix(103, 5e8),
		latency: time.Second, delay: 1500 * time.Millisecond, errors: messages}
	if got, err := evaluate(log, messages); got != want || err != nil {
		t.Errorf("evaluate(%q) = %v, %v, want %v", log, got, err, want)
	}
}
