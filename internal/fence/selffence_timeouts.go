package fence

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
	"gpcs/internal/fence/sbd"
)

// MinWatchdogWait returns the minimum time that the cluster waits for a node whose watchdog has the given timeout. The
// margin covers a late watchdog, and the extra feed that Linux performs if the process that holds the device is killed.
func MinWatchdogWait(watchdog time.Duration) time.Duration { return 2 * watchdog }

// WaitCovers reports whether a running node may change its watchdog to the given timeout, because the cluster waits
// long enough or does not rely on watchdogs. An automatic wait does not count, since it would follow the change too
// late.
func WaitCovers(doc *cib.Document, now int64, watchdog time.Duration) bool {
	return !ByWatchdogs(doc, now) || Timeouts{}.WithCIB(doc, now).WatchdogWait >= MinWatchdogWait(watchdog)
}

// Timeouts are the settings on which self-fencing depends. A zero value is unknown, and is not checked.
type Timeouts struct {
	// Watchdog is the watchdog's timeout on a node without disks.
	Watchdog time.Duration
	// Disk holds the timeouts in the headers of the SBD disks.
	Disk sbd.Timeouts

	// Tolerance is totem.token plus totem.consensus.
	Tolerance time.Duration
	// DeviceSync is the quorum device's sync_timeout, if it is configured.
	// HeuristicsSync is the sync_timeout of its heuristics, if they are in use.
	DeviceSync, HeuristicsSync time.Duration

	// WatchdogWait is stonith-watchdog-timeout, if it is positive.
	WatchdogWait time.Duration
	// DiskDevices are the fence devices that use the disks.
	DiskDevices []DeviceTimeout
}

// DeviceTimeout is the timeout within which a fence device must fence a node.
type DeviceTimeout struct {
	ID      string
	Timeout time.Duration
}

// WithCorosync returns t with the timeouts from corosync.conf.
func (t Timeouts) WithCorosync(c *conf.Corosync) Timeouts {
	const corosyncDefaults = true // the shorter defaults apply only without fencing
	t.Tolerance = c.Timing(corosyncDefaults).Tolerance()
	d := c.Device()
	if d == nil {
		return t
	}
	t.DeviceSync = parseMilliseconds(d.Options["sync_timeout"], 0)
	if runsHeuristics(d.Heuristic) {
		byDefault := parseMilliseconds(d.Options["sync_timeout"], conf.DefaultDeviceSync) / 2
		t.HeuristicsSync = parseMilliseconds(d.Heuristic["sync_timeout"], byDefault)
	}
	return t
}

// runsHeuristics reports whether the heuristics options of a quorum device enable at least one command.
func runsHeuristics(options map[string]string) bool {
	if mode := options["mode"]; mode != "on" && mode != "sync" {
		return false
	}
	for name := range options {
		if strings.HasPrefix(name, "exec_") {
			return true
		}
	}
	return false
}

// parseMilliseconds parses a timeout of corosync.conf. It returns fallback if the text is empty or invalid.
func parseMilliseconds(text string, fallback time.Duration) time.Duration {
	if ms, err := strconv.ParseUint(text, 10, 31); err == nil {
		return milliseconds(int64(ms))
	}
	return fallback
}

// WithCIB returns t with the timeouts from the CIB. now is in seconds since 1970.
func (t Timeouts) WithCIB(doc *cib.Document, now int64) Timeouts {
	options := option.Read(doc, now)
	if ms, ok := value.Milliseconds(options.Get("fencing-watchdog-timeout")); ok && ms > 0 {
		t.WatchdogWait = milliseconds(ms)
	}
	for _, d := range DevicesOf(doc, now).On(AnyNode) {
		if ByDisk(d.Agent) {
			ms := d.TimeoutMS(options.Milliseconds("fencing-timeout"), Reboot, Off)
			t.DiskDevices = append(t.DiskDevices, DeviceTimeout{d.ID, milliseconds(ms)})
		}
	}
	return t
}

// Check returns a warning for each combination of timeouts that is unsafe, or that resets healthy nodes.
func (t Timeouts) Check() report.List {
	var list report.List
	warn := func(format string, args ...any) {
		list = append(list, report.NewWarning("SBD_TIMEOUTS_UNSAFE", fmt.Sprintf(format, args...)))
	}
	watchdog := t.Watchdog
	if t.hasDisks() {
		effective, _ := t.Disk.Effective() // a disk without valid timeouts is not used
		watchdog = effective.Watchdog
		t.checkDisks(warn)
	}
	if watchdog == 0 {
		return list
	}
	if !t.hasDisks() {
		t.checkWatchdogWait(warn)
	}
	t.checkQuorumDevice(watchdog, warn)
	return list
}

func (t Timeouts) hasDisks() bool { return t.Disk.MsgWait > 0 }

// checkWatchdogWait warns if stonith-watchdog-timeout is too short for the watchdog of a node without disks.
func (t Timeouts) checkWatchdogWait(warn func(string, ...any)) {
	const fix = "Run 'pcs property set stonith-watchdog-timeout=%ds'"
	switch minWait := MinWatchdogWait(t.Watchdog); {
	case t.WatchdogWait == 0, t.WatchdogWait >= minWait:
	case t.WatchdogWait <= t.Watchdog:
		warn("stonith-watchdog-timeout (%v) is not longer than the watchdog timeout (%v), "+
			"so no node can be fenced by its watchdog. "+fix,
			t.WatchdogWait, t.Watchdog, seconds(minWait))
	default:
		warn("stonith-watchdog-timeout (%v) is less than twice the watchdog timeout (%v), "+
			"so the cluster waits %v instead. "+fix,
			t.WatchdogWait, t.Watchdog, minWait, seconds(minWait))
	}
}

// checkQuorumDevice warns if a watchdog with the given timeout can fire before the quorum device has voted.
func (t Timeouts) checkQuorumDevice(watchdog time.Duration, warn func(string, ...any)) {
	effect := "all nodes can be reset while they wait for the quorum device's vote"
	if t.hasDisks() {
		effect = "nodes that have lost their disks can be reset while they wait for the quorum device's vote"
	}
	if t.HeuristicsSync >= watchdog {
		warn("The sync_timeout of the quorum device's heuristics (%v) is not shorter than the watchdog timeout (%v): "+
			"%s. Raise the watchdog timeout, or run 'pcs quorum device update heuristics sync_timeout=%d'",
			t.HeuristicsSync, watchdog, effect, max(watchdog/2, time.Second).Milliseconds())
	}
	if t.DeviceSync >= watchdog {
		warn("The quorum device's sync_timeout (%v) is not shorter than the watchdog timeout (%v): "+
			"%s. Raise the watchdog timeout, or run 'pcs quorum device update sync_timeout=%d'",
			t.DeviceSync, watchdog, effect, (watchdog * 4 / 5).Milliseconds())
	}
}

// checkDisks warns about the timeouts that do not fit msgwait-timeout.
func (t Timeouts) checkDisks(warn func(string, ...any)) {
	effective, _ := t.Disk.Effective()
	if effective.Watchdog < t.Disk.Watchdog {
		warn("The msgwait-timeout of the SBD disks (%v) is too short for their watchdog-timeout, "+
			"so a node that loses both its disks and quorum resets itself %v sooner than configured. "+
			"Stop the cluster and set both with 'pcs stonith sbd device setup'",
			t.Disk.MsgWait, t.Disk.Watchdog-effective.Watchdog)
	}
	if survives := effective.FeedLimit() + effective.Watchdog; t.Tolerance > survives {
		needs := max(effective.MsgWaitFor(t.Tolerance), 2*t.Disk.Watchdog)
		warn("The tolerance (token + consensus, %v) is too long for the msgwait-timeout of the SBD disks (%v): "+
			"an outage of both the disks and the network resets a node after %v, "+
			"although its peers would have waited. "+
			"Stop the cluster and set msgwait-timeout to at least %ds with 'pcs stonith sbd device setup'",
			t.Tolerance, t.Disk.MsgWait, survives, seconds(needs))
	}
	for _, d := range t.DiskDevices {
		if needs := t.Disk.MsgWait * 6 / 5; d.Timeout < needs { // the agent waits for msgwait-timeout
			warn("Fence device '%s' cannot succeed: its timeout (%v) is too short for the msgwait-timeout "+
				"of the SBD disks (%v). Run 'pcs property set stonith-timeout=%ds'",
				d.ID, d.Timeout, t.Disk.MsgWait, seconds(needs))
		}
	}
}

// seconds rounds up to whole seconds.
func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }
