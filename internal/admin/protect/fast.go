package protect

import (
	"errors"
	"time"

	"gpcs/internal/conf"
)

// Speed selects the tolerance.
type Speed int

// The values of Speed.
const (
	Unchanged Speed = iota // keep the settings that the cluster has
	Fast
	NotFast
)

// fastToken is totem.token in milliseconds. It gives a pair a tolerance of 3 s.
const fastToken = "1360"

// SetToken changes the token in c as s requires, and reports whether that was necessary. Fast keeps a token that the
// administrator has set, and NotFast removes only the one that Fast has set.
func (s Speed) SetToken(c *conf.Corosync) bool {
	switch token, isSet := c.Option("totem", "token"); {
	case s == Fast && !isSet:
		c.SetTotemOptions(map[string]string{"token": fastToken})
	case s == NotFast && token == fastToken:
		c.SetTotemOptions(map[string]string{"token": ""})
	default:
		return false
	}
	return true
}

// toleranceAt returns the tolerance that the cluster has with fencing, after a plan with the given speed.
func (p *planner) toleranceAt(speed Speed) time.Duration {
	c := p.corosync.Copy()
	speed.SetToken(c)
	return c.Timing(true).Tolerance()
}

// checkFast fails if Fast would make a fence device act after a short stall.
func (p *planner) checkFast() error {
	if p.Speed == Fast && p.Method != ByWatchdog {
		return errors.New("--fast is for watchdog fencing, but this cluster uses its fence devices. Omit --fast")
	}
	return nil
}

// planToken adds a step unless all nodes have both stored and loaded the token of the wanted speed.
func (p *planner) planToken() error {
	if p.Speed == Unchanged {
		return nil
	}
	for _, n := range p.Nodes {
		c, err := conf.ParseCorosync(n.Corosync)
		if err != nil {
			return err
		}
		isStored := !p.Speed.SetToken(c)
		isLoaded := n.State.Timing.TokenSet == c.HasToken()
		if !isStored || !isLoaded {
			p.add(SetToken, p.names, "set the tolerance for a silent node to %v", rounded(p.toleranceAt(p.Speed)))
			break
		}
	}
	return nil
}

// noteFast says what Fast changes, and states its price.
func (p *planner) noteFast() {
	fast, slow := p.toleranceAt(Fast), p.toleranceAt(NotFast)
	switch {
	case fast == slow && p.Speed != Unchanged:
		token, _ := p.corosync.Option("totem", "token")
		p.note("The token of %s ms in corosync.conf stays. To change it, run 'pcs cluster config update totem token=MS'.", token)
	case fast == slow:
	case p.toleranceAt(p.Speed) == fast:
		p.note("With --fast, a stall or a network outage of %v causes a takeover. A snapshot or a live migration of a virtual "+
			"machine can take that long. To tolerate %v again, run 'pcs cluster protect --no-fast'.", rounded(fast), rounded(slow))
	default:
		p.note("With --fast, a takeover begins %v sooner, but a stall or a network outage of %v then causes one.",
			rounded(slow-fast), rounded(fast))
	}
}

func rounded(d time.Duration) time.Duration { return d.Round(100 * time.Millisecond) }

// normalizeTiming applies the changes of p.Speed to c, because an interrupted run may have stored them on only some nodes.
func (p *planner) normalizeTiming(c *conf.Corosync) {
	p.Speed.SetToken(c)
	if p.Speed == NotFast {
		RestoreDeviceTimeout(c)
	}
}
