package device

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"gpcs/internal/fence"
)

// verify reads the machine's status until it is off. A device that cannot be
// asked is believed, and its word is all there is.
func (u *use) verify(ctx context.Context, o Order) fence.Reply {
	if !u.tells(ctx) {
		return fence.Reply{OK: true}
	}
	ctx, cancel := u.powerTimeout(ctx)
	defer cancel()
	reason := ""
	for pause := firstPause; ; pause = min(2*pause, statusPause) {
		res := u.call(ctx, u.d.Action(fence.Status), o.Target)
		switch {
		case res.code == exitOff:
			return fence.Reply{OK: true, Verified: true}
		case res.ok():
			reason = "the device says that the machine is still on"
		case reason == "" || ctx.Err() == nil: // else it is only that the time is over
			reason = "the machine's status cannot be read after it was switched off: " + res.reason
		}
		if !wait(ctx, max(pause, sleepOf(u.d))) {
			return fence.Reply{Reason: reason}
		}
	}
}

// checkPower asks whether the target is off. Only an agent that can reboot controls power:
// for other agents, "off" means that the target is cut off from its storage or network.
func (u *use) checkPower(ctx context.Context, o Order) fence.Reply {
	if reboots, err := u.r.reboots(ctx, u.d); err != nil || !reboots || !u.tells(ctx) {
		return fence.Reply{Reason: "the device does not report the power status"}
	}
	switch res := u.ask(ctx, fence.Status, o.Target); res.code {
	case exitOK:
		return fence.Reply{OK: true}
	case exitOff:
		u.r.log.Info("fence device reports that the node is already off", "device", u.d.ID, "target", o.Target)
		return fence.Reply{OK: true, PoweredOff: true}
	default:
		return fence.Reply{Reason: res.reason}
	}
}

func (u *use) tells(ctx context.Context) bool { return u.r.supports(ctx, u.d, fence.Status) }

// powerTimeout bounds the wait for the power by the device's own parameter,
// where disable_timeout is said to be false: it is true for who runs agents in a cluster.
func (u *use) powerTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if off := u.d.Params["disable_timeout"]; u.session != nil && off != "" && !truth(off) {
		return context.WithTimeout(ctx, seconds(u.d, "power_timeout", 20*time.Second))
	}
	return context.WithCancel(ctx)
}

// wakePatience is how long a machine may take to be on before "on" is said again.
const wakePatience = 5 * time.Second

// wake awaits that a machine that was told to be on is on, and tells it again
// where it is not. One whose status cannot be read is left alone.
func (u *use) wake(ctx context.Context, o Order) fence.Reply {
	if !u.tells(ctx) {
		return fence.Reply{OK: true}
	}
	again, err := strconv.Atoi(u.d.Params["retry_on"])
	limited := err == nil
	said := time.Now()
	for pause := firstPause; ; pause = min(2*pause, statusPause) {
		if res := u.call(ctx, u.d.Action(fence.Status), o.Target); res.code != exitOff {
			return fence.Reply{OK: true, Verified: res.ok()}
		}
		if time.Since(said) >= wakePatience {
			if again--; limited && again < 0 {
				break
			}
			u.call(ctx, u.d.Action(fence.On), o.Target)
			said = time.Now()
		}
		if !wait(ctx, max(pause, sleepOf(u.d))) {
			break
		}
	}
	return fence.Reply{Reason: "the machine stays off although it was told to be on"}
}

// fits asks whether the device fences the target. Where that cannot be found out
// here another member may know: only who has an answer rules the device out.
func (u *use) fits(ctx context.Context, o Order) (bool, fence.Reply) {
	asked := ctx
	if o.AskMS > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(o.AskMS)*time.Millisecond)
		defer cancel()
		asked = limited
	}
	switch knows, err := u.fences(asked, o.Target); {
	case err != nil:
		return false, fence.Reply{Slow: asked.Err() != nil && ctx.Err() == nil,
			Reason: fmt.Sprintf("the device does not say here whom it fences: %v", err)}
	case !knows:
		return false, fence.Reply{Unfit: true, Reason: "the device does not say that it fences the node"}
	}
	return true, fence.Reply{}
}

func (u *use) fences(ctx context.Context, target string) (bool, error) {
	r, d := u.r, u.d
	check := d.HostCheck()
	if check == "" {
		switch {
		case r.knows(ctx, d, "list"):
			check = fence.CheckDynamic
		case r.knows(ctx, d, fence.Status):
			check = fence.CheckStatus
		default:
			return true, nil
		}
	}
	if check == fence.CheckStatus {
		if res := u.ask(ctx, fence.Status, target); res.code != exitOK && res.code != exitOff {
			return false, errors.New(res.reason)
		}
		return true, nil
	}
	res := u.ask(ctx, "list", "")
	if !res.ok() {
		return false, errors.New(res.reason)
	}
	return fence.Listed(res.out, d.Plug(target)), nil // a line for each machine, name and further columns
}

// ask runs an action that changes nothing, within the device's time for it and
// as often as the device allows where it fails.
func (u *use) ask(ctx context.Context, action, target string) (res result) {
	if ms := u.d.TimeoutMS(0, action); ms > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(ms)*time.Millisecond)
		defer cancel()
		ctx = limited
	}
	for range u.d.Retries(action) {
		res = u.call(ctx, u.d.Action(action), target)
		if res.ok() || action == fence.Status && res.code == exitOff || !wait(ctx, statusPause) {
			break
		}
	}
	return res
}
