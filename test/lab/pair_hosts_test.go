package lab

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// linkWatchdog links /dev/watchdog to the host's simulated watchdog.
const linkWatchdog = `echo "L /dev/watchdog - - - - /mnt/watchdogs/$1" >/etc/tmpfiles.d/watchdog.conf`

// prepareDisk removes nginx and PostgreSQL. A cluster node gets the package files of the oldest and the newest version on
// the mirror instead. The node installs them after it has booted, so that the packages enable and start their units, and
// each node has a database of its own.
const prepareDisk = `services="nginx nginx-common postgresql-$(ls /usr/lib/postgresql)"
dpkg --purge nginx-light libnginx-mod-http-echo postgresql $services
if [ $1 != ` + witness + ` ]; then
	apt-get install -y kmod # the Filesystem agent checks for modprobe
	apt-cache madison $services | awk '{ last[$1] = $3 } END { for (p in last) print p "=" last[p] }' >/root/oldest
	apt-get install -y --download-only --no-install-recommends postgresql $services
	apt-get install -y --download-only --no-install-recommends $(cat /root/oldest)
fi`

// host is the power state and the watchdog of a machine.
type host struct {
	// proc is the /proc directory of the host's systemd. It is nil while the test expects the host to be off.
	proc     atomic.Pointer[string]
	watchdog *os.File
	// mayReset is true while the test has asked for a fencing of the host.
	mayReset atomic.Bool
}

// bootPair boots hosts with watchdogs, but without cluster software. The script prepare runs on each disk first.
func bootPair(t *testing.T, count int, prepare string) *pair {
	watchdogs := t.TempDir()
	t.Setenv("LAB_BIND", watchdogs+":/mnt/watchdogs")
	beforeBoot(t, linkWatchdog+"\n"+prepare)
	p := &pair{testLab: bootPairProfile(t, count), hosts: map[string]*host{}, clients: map[service]*client{}}
	for _, n := range p.names {
		p.hosts[n] = &host{}
		p.startWatchdog(n, filepath.Join(watchdogs, n))
		p.markOn(n)
	}
	t.Cleanup(p.saveLogs)
	return p
}

// bootPairProfile boots hosts that have the agents, PostgreSQL and ufw.
func bootPairProfile(t *testing.T, count int) *testLab {
	t.Setenv("LAB_PKGS", "resource-agents pacemaker-common bzip2 postgresql ufw")
	t.Setenv("LAB_APT_OPTS", "--no-install-recommends")
	return boot(t, count, "pair")
}

var watchdogTimeoutSetting = regexp.MustCompile(`timeout=(\d+)`)

// startWatchdog simulates a watchdog with a named pipe, as the sandbox does. It runs outside the container, so it also
// counts during a shutdown. An expiry powers the host off.
func (p *pair) startWatchdog(node, path string) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		p.t.Fatal("create the watchdog: ", err)
	}
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = pipe.Close() })
	h := p.hosts[node]
	h.watchdog = pipe
	go func() {
		limit, buffer := time.Minute, make([]byte, 512)
		for {
			n, err := pipe.Read(buffer)
			if os.IsTimeout(err) {
				if out, err := p.command("kill", node); err != nil || !h.mayReset.Load() {
					p.violations.add("the watchdog of %s has expired. %s", node, out)
				}
				_ = pipe.SetReadDeadline(time.Time{})
				continue
			}
			if err != nil {
				return
			}
			if match := watchdogTimeoutSetting.FindSubmatch(buffer[:n]); match != nil {
				limit, _ = time.ParseDuration(string(match[1]) + "s") // the pattern admits only digits
			}
			deadline := time.Now().Add(limit)
			if buffer[n-1] == 'V' {
				deadline = time.Time{}
			}
			_ = pipe.SetReadDeadline(deadline) // fails only if the pipe is closed
		}
	}()
}

func (p *pair) markOn(node string) {
	pid, err := p.command("leader", node)
	if err != nil {
		p.t.Fatalf("%s is off after its boot: %v", node, err)
	}
	p.hosts[node].proc.Store(new("/proc/" + strings.TrimSpace(pid)))
}

func (p *pair) markOff(node string) {
	p.hosts[node].proc.Store(nil)
	if _, err := p.hosts[node].watchdog.WriteString("V"); err != nil {
		p.t.Fatal("stop the watchdog: ", err)
	}
}

// isOn reports whether the test has left a host powered on.
func (p *pair) isOn(node string) bool { return p.hosts[node].proc.Load() != nil }

// hasGoneDown reports whether a host has shut down or reset itself.
func (p *pair) hasGoneDown(node string) bool {
	proc := p.hosts[node].proc.Load()
	if proc == nil {
		return false
	}
	_, err := os.Stat(*proc)
	return err != nil
}

// runningNode returns a cluster node that is powered on.
func (p *pair) runningNode() string { return pairNodes[slices.IndexFunc(pairNodes, p.isOn)] }

func (p *pair) powerOff(node string) {
	p.wantSafe()
	p.logf("%s loses power", node)
	p.lab("kill", node)
	p.markOff(node)
}

func (p *pair) powerOn(node string) {
	p.logf("%s boots", node)
	p.lab("boot", node)
	p.markOn(node)
}

// bootWhenDown waits until one of the hosts is down, boots it, and returns its name.
func (p *pair) bootWhenDown(candidates ...string) string {
	p.testLab.await("a shutdown", func() bool { return slices.ContainsFunc(candidates, p.hasGoneDown) })
	node := candidates[slices.IndexFunc(candidates, p.hasGoneDown)]
	p.markOff(node)
	p.lab("kill", node) // removes the network interface, which the kernel may not have done yet
	p.powerOn(node)
	return node
}

// completeReboot is like bootWhenDown, and checks that the host was shut down and not reset.
func (p *pair) completeReboot(candidates ...string) string {
	node := p.bootWhenDown(candidates...)
	p.wantShutdownOrder(node, "Stopped gpcsd.service", "Reached target shutdown.target")
	return node
}

func (p *pair) rebootHost(node string) {
	p.run(node, "systemctl reboot")
	p.completeReboot(node)
}
