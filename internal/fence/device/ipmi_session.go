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
	"gpcs/internal/base/launch"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
)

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
		return result{code: exitFailed, reason: fmt.Sprintf("the built-in IPMI agent does not support the action %q", action)}
	}
	if s.bmc.host == "" {
		return result{} // with port_as_ip, each target has its own BMC, so there is none to monitor
	}
	err := s.connect(ctx)
	switch {
	case err != nil:
	case action == fence.Off:
		err = s.switchPower(ctx, ipmi.PowerDown)
	case action == fence.On:
		err = s.switchPower(ctx, ipmi.PowerUp)
	case action == fence.Reboot, action == "cycle":
		err = s.cyclePower(ctx)
	default:
		var on bool
		if on, err = s.client.IsOn(ctx); err == nil && !on && action == fence.Status {
			return result{code: exitOff, reason: "the machine is off"}
		}
	}
	if err == nil {
		return result{}
	}
	if !isRejection(err) {
		s.close()
	}
	return result{code: exitFailed, reason: fmt.Sprintf("BMC %s: %v", s.bmc.host, err), loginRefused: errors.Is(err, ipmi.ErrLoginRefused)}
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
	for deadline := time.Now().Add(s.bmc.powerWait); ; {
		on, statusErr := s.client.IsOn(ctx)
		if statusErr == nil && on == (control == ipmi.PowerUp) {
			return nil
		}
		if !time.Now().Before(deadline) || !sleep(ctx, statusPause) {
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
	switch err = s.client.SetPower(ctx, ipmi.PowerCycle); {
	case !wasOn && (err == nil || isRejection(err)):
		return s.switchPower(ctx, ipmi.PowerUp)
	case err == nil && !sleep(ctx, s.bmc.powerWait):
		return errors.New("timed out during power_wait")
	}
	return err
}

// runPasswordScript runs a shell command that prints a password, as fence agents do. The command may be "cat FILE", so
// the output is normalized for the encodings and line endings that editors produce. The exit status matters only if the
// command prints nothing.
func runPasswordScript(ctx context.Context, line string) (string, error) {
	out, err := launch.Command("/bin/sh", "-c", line).Output(ctx)
	if err != nil && (len(out) == 0 || ctx.Err() != nil) {
		return "", fmt.Errorf("run password script: %w", err)
	}
	return strings.TrimLeft(strings.TrimRight(string(charset.Text(out)), " \t\n"), "\n"), nil
}

// connect logs in, unless a session is open. It starts with the cipher suite that last worked.
func (s *session) connect(ctx context.Context) (err error) {
	if s.client != nil {
		return nil
	}
	cfg := s.bmc.Config
	if s.bmc.script != "" {
		if cfg.Password, err = runPasswordScript(ctx, s.bmc.script); err != nil {
			return err
		}
	}
	if last, ok := s.suites.Load(cfg.Address); ok {
		at := max(0, slices.Index(cfg.Suites, last.(types.CipherSuiteID)))
		cfg.Suites = slices.Concat(cfg.Suites[at:], cfg.Suites[:at])
	}
	if s.client, err = ipmi.Dial(ctx, cfg); err != nil {
		return err
	}
	if suite, ok := s.client.Suite(); ok {
		s.suites.Store(cfg.Address, suite)
	}
	if s.check != nil {
		return s.check(ctx, s.client)
	}
	return nil
}
