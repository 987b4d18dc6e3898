package lab

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

var timerPeriodS = flag.Int64("timer-period", 60, "seconds between the runs of TestTimer's job; a divisor of 60")

// installTimer writes a job that logs its beginning and its end, and then exits with the status in a file. A file also has its duration.
const installTimer = `echo 2 >/root/duration; echo 0 >/root/status; : >/root/runs
cat >/root/job <<'END'
echo $(date +%%s%%3N) begin >>/root/runs
[ ! -e /root/stubborn ] || trap '' TERM
sleep $(cat /root/duration)
echo $(date +%%s%%3N) end >>/root/runs
exit $(cat /root/status)
END
printf '[Service]\nType=oneshot\nTimeoutStopSec=infinity\nExecStart=/bin/sh /root/job\n' >/etc/systemd/system/tick.service
printf '[Timer]\nOnCalendar=*:*:0/%d\n' | sed 's,0/60,0,' >/etc/systemd/system/tick.timer`

// The job of a timer runs once in each period, whenever the timer moves. A run that a stop or a power loss interrupts is reported, and is
// not repeated.
func TestTimer(t *testing.T) {
	p := bootPair(t, 3, keepDatabaseStopped)
	p.install()
	p.on("node1", "systemctl enable --now pcsd")
	p.runTutorialLines("pcs ")
	p.run("node1", "pcs cluster enable --all && pcs cluster protect --witness "+witness+" -u hacluster -p hacluster --yes")
	for _, node := range pairNodes {
		p.on(node, fmt.Sprintf(installTimer, *timerPeriodS))
	}
	p.run("node1", "pcs resource create tick systemd:tick.timer op stop timeout=12s meta resource-stickiness=100 && pcs status wait 60")
	checkpoints := p.on("node1", "sleep 5; pcs config checkpoint | wc -l")
	p.awaitNextRun()
	p.awaitNextRun()
	p.wantOutput("node1", "pcs config checkpoint | wc -l", checkpoints)

	period := time.Duration(*timerPeriodS) * time.Second
	for i := range 20 { // from just before a run until just after its end
		offset := time.Duration(i-6) * 150 * time.Millisecond
		time.Sleep(time.Until(time.Now().Add(time.Second).Truncate(period).Add(period + offset)))
		from := p.timerNode()
		p.on(from, "pcs resource move tick")
		if p.timerNode() == from {
			t.Fatalf("move %d has left the timer on %s", i, from)
		}
	}
	p.awaitNextRun()
	p.wantRuns(true)
	p.awaitOutput("node1", "pcs why", "tick is up")

	p.on(p.timerNode(), "echo 3 >/root/status")
	p.awaitOutput("node1", "pcs why", "tick is at risk", "has failed with exit status 3")
	p.on(p.timerNode(), "echo 0 >/root/status; echo 1000 >/root/duration; touch /root/stubborn")
	p.awaitNextRun()
	stopped := p.timerNode()
	p.run(stopped, "pcs resource move tick; echo 2 >/root/duration; rm /root/stubborn")
	p.wantOutput(stopped, "pgrep --count --full 'sleep 100[0]'; pcs status | grep -c 'Failed Resource'", "0\n0")
	p.awaitOutput("node1", "pcs why", "was interrupted, because the timer had to stop")

	lost := p.timerNode()
	p.on(lost, "echo 1000 >/root/duration")
	p.awaitNextRun()
	p.powerOff(lost)
	p.awaitOutput(p.other(lost), "pcs why", "has not reported its end")
	p.powerOn(lost)
	p.awaitNextRun()
	p.wantRuns(false)
	p.wantOutput(p.other(lost), "pcs history | grep -c 'configuration was changed with gpcsd'", "0")
	p.wantSafe()
}

func (p *pair) timerNode() string {
	at := slices.IndexFunc(pairNodes, func(node string) bool {
		_, err := p.try(node, "systemctl is-active tick.timer")
		return err == nil
	})
	if at < 0 {
		p.t.Fatal("the timer is active on no node")
	}
	return pairNodes[at]
}

func (p *pair) awaitNextRun() {
	node := p.timerNode()
	const count = "grep -c begin /root/runs || true"
	before := p.on(node, count)
	p.await("the next run on "+node, func() bool { return p.on(node, count) != before })
}

// wantRuns checks that no period has two runs. If isComplete is true, each period must have one, and no two may overlap.
func (p *pair) wantRuns(isComplete bool) {
	events := slices.Sorted(strings.SplitSeq(p.on("node1", "cat /root/runs")+"\n"+p.on("node2", "cat /root/runs"), "\n"))
	var periods []int64
	for i, event := range slices.DeleteFunc(events, func(line string) bool { return line == "" }) {
		text, kind, _ := strings.Cut(event, " ")
		if isComplete && (kind == "begin") != (i%2 == 0) {
			p.t.Errorf("runs overlap at %s", text)
		}
		if ms, _ := strconv.ParseInt(text, 10, 64); kind == "begin" {
			periods = append(periods, ms/1000 / *timerPeriodS)
		}
	}
	p.logf("%d runs in %d periods", len(periods), periods[len(periods)-1]-periods[0]+1)
	for i, period := range periods[1:] {
		if step := period - periods[i]; step == 0 || isComplete && step != 1 {
			p.t.Errorf("run %d follows the previous one after %d periods, want 1. Runs: %q", i+1, step, events)
		}
	}
}
