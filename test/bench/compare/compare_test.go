package main

import (
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestSumUsage_AddsDaemonsAndIgnoresAgents(t *testing.T) {
	before := map[int]usage{1: {cpu: 10}, 2: {cpu: 20}, 3: {cpu: 30}, 4: {cpu: 40}}
	after := map[int]usage{1: {"a", 5, 3, 11}, 2: {"a", 6, 2, 22}, 3: {"b", 9, 7, 34}, 5: {"b", 100, 100, 100}}
	largest, cpu := sumUsage(before, after)
	if want := (usage{rssKiB: 11, pssKiB: 7}); largest != want || cpu != 7 {
		t.Errorf("sumUsage() = %+v, %d, want %+v, 7", largest, cpu, want)
	}
}

func TestPrintTables_MarksFailedAndMissingCells(t *testing.T) {
	var b benchmark
	for key, samples := range map[string][]float64{
		"failover/gpcs/long/agent/power":           {3, 1, 2},
		"failover/pacemaker/long/agent/power":      {4, 6},
		"failover/gpcs/default/unfenced/move":      {1},
		"failover/pacemaker/default/unfenced/move": {2},
	} {
		for _, sample := range samples {
			b.results.add(key, sample)
		}
	}
	b.results.fail("failover/pacemaker/default/unfenced/move", errors.New("timeout"))
	b.results.fail("starts/gpcs", errors.New("timeout"))
	const want = `
### Failover time

| Event | Fencing | Token | gpcs | Pacemaker | keepalived | Pacemaker / gpcs |
| --- | --- | --- | --- | --- | --- | --- |
| Power loss | fence_ipmilan | 30 s | 2.00 s (3.00) | 5.00 s (6.00) | n/a: no fencing | 2.50 |
| Planned move | none | default | 1.00 s (1.00) | **failed** | not run | n/a |

### Resource starts and commands

| Measurement | gpcs | Pacemaker and pcs | keepalived | Pacemaker / gpcs |
| --- | --- | --- | --- | --- |
| Start of 200 resources | **failed** | not run | n/a: no resource agents | n/a |
`
	var output strings.Builder
	b.printTables(&output)
	if got := strings.ReplaceAll(output.String(), "`", ""); got != want {
		t.Errorf("printTables() wrote:\n%s\nwant:\n%s", got, want)
	}
	if b.results.err() == nil {
		t.Error("results.err() = nil, want the errors of the failed cells")
	}
}

func TestPrintTables_ShowsPatroniConfigurationsSeparately(t *testing.T) {
	var b benchmark
	for key, sample := range map[string]float64{
		"postgresql/gpcs/builtin/power":              2,
		"postgresql/patroni/unfenced/power":          30,
		"postgresql/patroni-shortest/unfenced/power": 20,
		"pgbench/gpcs/outage":                        3,
		"pgbench/patroni/outage":                     31,
		"pgbench/patroni-shortest/outage":            21,
	} {
		b.results.add(key, sample)
	}
	b.results.addHang("postgresql/patroni/unfenced/power", outage{})
	b.results.fail("pgbench/patroni", errors.New("lost write"))
	var output strings.Builder
	b.printTables(&output)
	for _, want := range []string{
		"| Power loss | 2.00 s (2.00) | not run | not run | 30.00 s (30.00), **a client hung** in 1 of 1 rounds | 20.00 s (20.00) | n/a | 15.00 | 10.00 |\n",
		"| Time without writes | 3.00 s (3.00) | **failed** | 21.00 s (21.00) |\n",
	} {
		if !strings.Contains(output.String(), want) {
			t.Errorf("printTables() wrote:\n%s\nwant the row:\n%s", output.String(), want)
		}
	}
}

func TestPatroniConfiguration_SetsTimeoutsOnlyIfShortest(t *testing.T) {
	for p, want := range map[patroni]string{
		{}:               "  dcs:\n    synchronous_mode:",
		{shortest: true}: "  dcs:\n    ttl: 20\n    loop_wait: 1\n    retry_timeout: 3\n    synchronous_mode:",
	} {
		if got := p.configuration("node1", "192.168.1.10", []string{"192.168.1.10"}); !strings.Contains(got, want) {
			t.Errorf("%+v.configuration() = %q, want it to contain %q", p, got, want)
		}
	}
}

func TestCheckRate(t *testing.T) {
	for commits, wantOK := range map[int]bool{0: false, 799: false, 800: true, 1100: true} {
		if rate, err := checkRate(commits, 200); (err == nil) != wantOK || rate != float64(commits)/5 {
			t.Errorf("checkRate(%d, 200) = %v, %v, want %v and success: %t", commits, rate, err, float64(commits)/5, wantOK)
		}
	}
}

func TestPgbenchRun_Acknowledged(t *testing.T) {
	for output, want := range map[string]int{ // -1 for an error
		"duration: 86400 s\nnumber of transactions actually processed: 1234\nnumber of failed transactions: 0 (0.000%)\n": 1234,
		"pgbench: error: could not create connection for setup\n":                                                         -1,
	} {
		if got, err := (pgbenchRun{output: output}).acknowledged(); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("acknowledged() of %q = %d, %v, want %d", output, got, err, want)
		}
	}
}

func TestResume_KeepsSamplesAndFailures(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results")
	resume := func() *benchmark {
		b := &benchmark{rounds: 3, selection: regexp.MustCompile("pair/(protect|fast)/primary")}
		if err := b.results.resume(file); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { b.results.file.Close() })
		return b
	}
	first := resume()
	first.results.add("pair/protect/primary", 8)
	first.results.fail("pair/fast/primary", errors.New("lost write"))
	resume().results.add("pair/protect/primary", 9)

	b := resume()
	if got, want := b.results.summarize("pair/protect/primary"), (summary{median: 8.5, maximum: 9, count: 2}); got != want {
		t.Errorf("after two runs, summarize() = %+v, want %+v", got, want)
	}
	if err := b.results.err(); err == nil || !strings.Contains(err.Error(), "lost write") {
		t.Errorf("results.err() = %v, want the failure of the first run", err)
	}
	if err := b.checkPairsComplete(); err == nil || !strings.Contains(err.Error(), "lacks 1 rounds") {
		t.Errorf("checkPairsComplete() = %v, want one missing round", err)
	}
}
