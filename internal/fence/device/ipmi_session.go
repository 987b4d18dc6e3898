package device

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"gpcs/internal/base/charset"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/invariant"
	"gpcs/internal/base/launch"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
)

// ipmiActions are the actions of the built-in IPMI agent.
var ipmiActions = []string{fence.Off, fence.On, fence.Reboot, "cycle", fence.Status, "monitor"}

// session is a session with a BMC. It is opened on first use and reused for later actions, because opening it takes
// longer than a command.
type session struct {
	bmc    bmcSettings
	client *ipmi.Client // nil while no session is open
	// suites maps the address of each BMC to the cipher suite that last worked with it.
	suites *sync.Map
	// check, if not nil, is called after each login. If it fails, the session is closed without a further command.
	check func(context.Context, *ipmi.Client) error
	// checked is the last client for which check has succeeded. connect sets it.
	checked *ipmi.Client
}

func (s *session) close() {
	if s.client != nil {
		s.client.Close()
		s.client = nil
	}
}

// call runs a fence action on the BMC, and returns the exit status that fence_ipmilan would return. The action reboot
// is a power cycle.
func (s *session) call(ctx context.Context, action string) result {
	if !slices.Contains(ipmiActions, action) {
		return failure(fmt.Sprintf("the built-in IPMI agent does not support the action %q", action))
	}
	if s.bmc.host == "" {
		if action == "monitor" || action == fence.Status {
			return result{} // with port_as_ip, each target has its own BMC, so there is none to monitor
		}
		return failure("port_as_ip is set, but the target's plug gives no address. Correct plug or pcmk_host_map")
	}
	if err := s.connect(ctx); err != nil {
		return s.fail(err)
	}
	isChecked := s.check == nil || s.checked == s.client
	if !invariant.Check(isChecked, "a BMC gets commands only after its identity was checked") {
		return s.fail(errors.New(invariant.LogMessage))
	}
	var err error
	switch action {
	case fence.Off:
		err = s.switchPower(ctx, ipmi.PowerDown)
	case fence.On:
		err = s.switchPower(ctx, ipmi.PowerUp)
	case fence.Reboot, "cycle":
		err = s.cyclePower(ctx)
	default:
		return s.readStatus(ctx, action)
	}
	if err != nil {
		return s.fail(err)
	}
	return result{}
}

// readStatus runs status or monitor. A monitor checks only the BMC, so it succeeds even if the machine is off.
func (s *session) readStatus(ctx context.Context, action string) result {
	isOn, err := s.client.IsOn(ctx)
	switch {
	case err != nil:
		return s.fail(err)
	case action == fence.Status && !isOn:
		return result{code: exitOff, reason: "the machine is off"}
	}
	return result{}
}

// fail returns the result for an error. It closes the session unless the BMC has only rejected a command. The next
// action then logs in again, and repeats the check of the BMC.
func (s *session) fail(err error) result {
	if !isRejection(err) {
		s.close()
	}
	res := failure(fmt.Sprintf("BMC %s: %v", s.bmc.host, err))
	res.loginRefused = errors.Is(err, ipmi.ErrLoginRefused)
	return res
}

// isRejection reports whether the BMC has responded to a command with an error.
func isRejection(err error) bool {
	_, ok := errors.AsType[*ipmi.CommandError](err)
	return ok
}

// switchPower sends PowerDown or PowerUp. A BMC may reject the command if the machine is in the requested state, or on
// its way there. As in fence_ipmilan, a rejection therefore counts only if the state is still wrong after power_wait.
func (s *session) switchPower(ctx context.Context, control ipmi.Control) error {
	err := s.client.SetPower(ctx, control)
	if !isRejection(err) {
		return err
	}
	wantOn := control == ipmi.PowerUp
	deadline := time.Now().Add(s.bmc.powerWait)
	for {
		isOn, statusErr := s.client.IsOn(ctx)
		if statusErr == nil && isOn == wantOn {
			return nil
		}
		if !time.Now().Before(deadline) || !ctxtime.Sleep(ctx, maxPollInterval) {
			return err
		}
	}
}

// cyclePower makes the BMC switch the machine off and on. The BMC responds before the power is off, so cyclePower then
// waits for power_wait, as fence_ipmilan does. A power cycle does not start a machine that is off; only such a machine
// is powered up.
func (s *session) cyclePower(ctx context.Context) error {
	wasOn, err := s.client.IsOn(ctx)
	if err != nil {
		return err
	}
	err = s.client.SetPower(ctx, ipmi.PowerCycle)
	hasResponded := err == nil || isRejection(err) // a BMC may reject the cycle of a machine that is off
	if !wasOn && hasResponded {
		return s.switchPower(ctx, ipmi.PowerUp)
	}
	if err != nil {
		return err
	}
	if !ctxtime.Sleep(ctx, s.bmc.powerWait) {
		return errors.New("timed out during power_wait")
	}
	return nil
}

// runPasswordScript runs a shell command that prints a password, as fence agents do. The command may be "cat FILE", so
// the output is normalized for the encodings and line endings that editors produce. The exit status matters only if the
// command prints nothing.
func runPasswordScript(ctx context.Context, line string) (string, error) {
	out, err := launch.Command("/bin/sh", "-c", line).Output(ctx)
	hasCompleteOutput := len(out) > 0 && ctx.Err() == nil
	if err != nil && !hasCompleteOutput {
		return "", fmt.Errorf("run password script: %w", err)
	}
	return strings.TrimLeft(strings.TrimRight(string(charset.Text(out)), " \t\n"), "\n"), nil
}

// connect logs in, unless a session is open. It starts with the cipher suite that last worked.
func (s *session) connect(ctx context.Context) error {
	if s.client != nil {
		return nil
	}
	cfg := s.bmc.Config
	if s.bmc.script != "" {
		password, err := runPasswordScript(ctx, s.bmc.script)
		if err != nil {
			return err
		}
		cfg.Password = password
	}
	if last, ok := s.suites.Load(cfg.Address); ok {
		at := max(0, slices.Index(cfg.Suites, last.(types.CipherSuiteID)))
		cfg.Suites = slices.Concat(cfg.Suites[at:], cfg.Suites[:at])
	}
	client, err := ipmi.Dial(ctx, cfg)
	if err != nil {
		return err
	}
	s.client = client
	if suite, ok := s.client.Suite(); ok {
		s.suites.Store(cfg.Address, suite)
	}
	if s.check == nil {
		return nil
	}
	if err := s.check(ctx, client); err != nil {
		return err
	}
	s.checked = client
	return nil
}
