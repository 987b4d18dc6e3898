package protect

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cluster/lease"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
)

// This file plans the settings of --fast and --no-fast. Three times must stay in this order after every step: the delay of
// the quorum device's vote, the watchdog timeout, and the cluster's wait. They therefore shrink from the first to the last,
// and grow from the last to the first.

// Speed selects a set of settings.
type Speed int

// The values of Speed.
const (
	Unchanged Speed = iota // keep the settings that the cluster has
	Fast
	NotFast
)

const (
	// FastWatchdogTimeout outlasts a stall of one default tolerance, and the vote's delay with fastDeviceTimeout.
	FastWatchdogTimeout = 8 * time.Second
	// fastDeviceTimeout is the quorum device's timeout. A vote can be late by 1.2 times that.
	fastDeviceTimeout = 4 * time.Second
)

// SetDeviceTimeout changes the timeout of the quorum device in c as s requires, and reports whether that was necessary.
// Fast keeps a shorter timeout, and NotFast removes only the one that Fast has set.
func (s Speed) SetDeviceTimeout(c *conf.Corosync) bool {
	var text string
	switch timeout := deviceTimeout(c); {
	case s == Fast && timeout > fastDeviceTimeout:
		text = strconv.FormatInt(fastDeviceTimeout.Milliseconds(), 10)
	case s != NotFast || timeout != fastDeviceTimeout:
		return false
	}
	c.UpdateDevice(conf.DeviceChange{Options: map[string]string{"timeout": text}})
	return true
}

// deviceTimeout returns the timeout of the quorum device, or 0 if there is no device.
func deviceTimeout(c *conf.Corosync) time.Duration {
	if c.Device() == nil {
		return 0
	}
	ms, _ := strconv.ParseUint(c.Device().Options["timeout"], 10, 31) // an invalid value selects the default
	return cmp.Or(time.Duration(ms)*time.Millisecond, conf.DefaultDeviceTimeout)
}

// checkFast fails if the cluster cannot have the settings of Fast.
func (p *planner) checkFast() error {
	hasDevice := p.corosync.Device() != nil || p.Witness.Name != ""
	switch token := p.corosync.Timing(true).Token; {
	case p.Speed != Fast:
	case p.Method != ByWatchdog:
		return errors.New("--fast shortens the wait for a watchdog, but this cluster uses its fence devices. Omit --fast")
	case hasDevice && p.corosync.HasToken() && token > 2*fastDeviceTimeout: // a node gives up the vote token/4 early
		return fmt.Errorf("with a token timeout of %v, a node could not keep the vote of the quorum device under --fast. "+
			"Omit --fast, or lower the token to a maximum of %v", token, 2*fastDeviceTimeout)
	}
	return nil
}

// planDeviceTimeout returns a part of the plan that acts only if the given speed is wanted. It adds a step unless all nodes
// have both stored and loaded the timeout.
func (p *planner) planDeviceTimeout(speed Speed) func() error {
	return func() error {
		if p.Speed != speed || p.corosync.Device() == nil && p.Witness.Name == "" {
			return nil
		}
		for _, n := range p.Nodes {
			c, err := WithWitness(n.Corosync, p.Witness.Address)
			if err != nil {
				return err
			}
			if speed.SetDeviceTimeout(c) || n.State.Device != nil && n.State.Device.Config.Timeout != deviceTimeout(c) {
				p.add(SetDeviceTimeout, p.names, "set the timeout of the quorum device to %v, and wait for its vote", deviceTimeout(c))
				break
			}
		}
		return nil
	}
}

// timeoutFor returns the watchdog timeout that a node should have at a speed. current is 0 if the node has none yet.
func (p *planner) timeoutFor(speed Speed, current time.Duration) time.Duration {
	switch speed {
	case Fast:
		return cmp.Or(p.WatchdogTimeout, min(current, FastWatchdogTimeout), FastWatchdogTimeout)
	case NotFast:
		return cmp.Or(p.WatchdogTimeout, max(current, DefaultWatchdogTimeout))
	}
	return cmp.Or(current, p.WatchdogTimeout, DefaultWatchdogTimeout)
}

// planTimeout adds a step if the watchdog of n has to change. It returns the timeout that the node has afterwards, which
// may be longer than the requested one if the device has rounded it.
func (p *planner) planTimeout(n Node, current time.Duration) (time.Duration, error) {
	s, wanted := n.Watchdog, p.timeoutFor(p.Speed, current)
	switch {
	case p.Speed == Unchanged:
		return current, nil
	case !s.CanSetTimeout:
		return 0, fmt.Errorf("gpcsd or the watchdog process of %s is from an older release. Upgrade gpcs there if necessary, and then run "+
			"'pcs cluster stop %[1]s' and 'pcs cluster start %[1]s', which moves its resources", n.Name)
	case s.Armed == "" && wanted == current, time.Duration(s.RequestedTimeoutS)*time.Second == wanted:
		return current, nil
	}
	p.add(SetWatchdogTimeout, []string{n.Name}, "set the watchdog timeout to %v, now and at each start", wanted)
	p.Steps[len(p.Steps)-1].Arm = api.ArmRequest{TimeoutS: int(wanted / time.Second), SetTimeout: true}
	return wanted, nil
}

// planLongerWait inserts a step before the first change of a watchdog, if the cluster's wait would be too short afterwards.
func (p *planner) planLongerWait() {
	at := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Kind == SetWatchdogTimeout })
	if at < 0 || fence.WaitCovers(p.CIB, p.Now.Unix(), p.longestTimeout) {
		return
	}
	pair := p.waitProperty()
	p.Steps = slices.Insert(p.Steps, at, Step{Kind: ExtendWait, Hosts: p.names, Description: "set " + pair.Name + "=" + pair.Value})
}

func (p *planner) hasStep(kind Kind) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Kind == kind })
}

// Extend is the step ExtendWait, and changes f.CIB.
func Extend(f Facts) error {
	p, err := decide(f)
	if err != nil || !p.hasStep(ExtendWait) {
		return err
	}
	return p.set(f.CIB, edit.Pairs{p.waitProperty()})
}

func skipsFencing(doc *cib.Document) bool {
	return option.Read(doc, 0).Choice(option.StatelessRequires) == "quorum"
}

// noteTimes compares the takeover times with and without Fast, and states the price. after is the CIB at the end of the plan.
func (p *planner) noteTimes(after *cib.Document) {
	tolerance := p.corosync.Timing(true).Tolerance()
	withoutData := (2*tolerance + lease.Guard(tolerance)).Round(time.Second)
	fast, slow := p.timeoutFor(Fast, p.longestTimeout), p.longestTimeout
	fastTakeover, slowTakeover := p.takeoverAfter(fence.MinWatchdogWait(fast)), p.takeoverTime()
	if skipsFencing(after) {
		fast, slow = p.longestTimeout, p.timeoutFor(NotFast, p.longestTimeout)
		fastTakeover, slowTakeover = p.takeoverTime(), p.takeoverAfter(fence.MinWatchdogWait(slow))
	}
	p.note("With --fast, a takeover begins after up to %v for services without data, and %v for all others. Without --fast, both need %v.",
		min(withoutData, fastTakeover), fastTakeover, slowTakeover)
	price := "a node whose gpcsd hangs keeps its virtual IPs until its reset, even if another node has added them"
	if fast < slow {
		price = fmt.Sprintf("%v without quorum reset a node, instead of %v, and %s", fast, slow, price)
	}
	if p.corosync.Device() != nil || p.Witness.Name != "" {
		price += fmt.Sprintf(". While quorum depends on the witness, a stall or its outage of %v restarts the resources", fastDeviceTimeout)
	}
	p.note("The price of --fast: %s.", price)
	if !skipsFencing(after) {
		return
	}
	var ids []string
	for _, name := range p.names {
		ids = append(ids, stateless.Releasable(after, name)...)
	}
	slices.Sort(ids)
	p.note("Resources that currently need not wait for a fencing: %s. A resource waits as soon as a group or a constraint ties it to data. "+
		"To return to the defaults, run 'pcs cluster protect --no-fast'.", cmp.Or(strings.Join(slices.Compact(ids), ", "), "none"))
}
