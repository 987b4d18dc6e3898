package device

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
	"gpcs/test/testutil/wait"
)

const fastRetries = "ipmitool_timeout=300ms"

func (b *testBMC) wantOff(t *testing.T, reply fence.Reply) {
	t.Helper()
	if on, _ := b.machine.PowerState(t.Context()); !reply.OK || !reply.Verified || on {
		t.Errorf("Fence() = %+v with power on = %t, want a verified power-off", reply, on)
	}
	b.wantNoSession(t)
}

func (b *testBMC) wantNoSession(t *testing.T) {
	t.Helper()
	wait.Until(t, "the session slot to be released", func() bool { return b.Sessions.Count() == 0 })
}

func TestIPMI_PowersOff(t *testing.T) {
	for _, params := range []string{"", "lanplus=0", "lanplus=0 auth=MD5", "cipher=3", "cipher=17", "privlvl=OPERATOR", "method=OnOff",
		`password="secret"`, "port_as_ip=1 ip= plug=dynamic pcmk_host_map=n1:127.0.0.1"} {
		t.Run(params, func(t *testing.T) {
			b := startBMC(t)
			b.wantOff(t, newBareRunner(t).Fence(t.Context(), b.job(strings.Fields(params)...)))
			if got := b.logins(); got > 1 {
				t.Errorf("got %d logins, want one session for off and status", got)
			}
		})
	}
}

func TestIPMI_IPv6Address(t *testing.T) {
	for _, host := range []string{"::1", "[::1]"} {
		b := startBMCAt(t, "::1")
		b.wantOff(t, newBareRunner(t).Fence(t.Context(), b.job("ip="+host)))
	}
}

func TestIPMI_SurvivesLossOfAnyPacket(t *testing.T) {
	const exchanges = 7 // capabilities, three for the login, privilege level, power down, status
	for n := range 2 * exchanges {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			b, packets := startBMC(t), 0
			lost := func([]byte) bool { packets++; return packets == n+1 }
			b.disturb(lost, func(response []byte) [][]byte { return slices.DeleteFunc([][]byte{response}, lost) })
			b.wantOff(t, newBareRunner(t).Fence(t.Context(), b.job(fastRetries)))
		})
	}
}

// Each response in the session arrives only after the request has been repeated, and the repetitions get no response.
func TestIPMI_AcceptsLateResponses(t *testing.T) {
	b := startBMC(t)
	var late []byte
	b.disturb(nil, func(response []byte) (now [][]byte) {
		switch {
		case !hasPayload(response, types.PayloadTypeIPMI):
			return [][]byte{response}
		case late == nil:
			late = response
		default:
			now, late = [][]byte{late}, nil
		}
		return now
	})
	b.wantOff(t, newBareRunner(t).Fence(t.Context(), b.job(fastRetries)))
	b.mu.Lock()
	defer b.mu.Unlock()
	seen := map[string]bool{}
	for _, request := range b.requests {
		if number := string(request[6:14]); hasPayload(request, types.PayloadTypeIPMI) && seen[number] {
			t.Errorf("session ID and sequence number %x were sent twice; a BMC discards such a packet", number)
		} else {
			seen[number] = true
		}
	}
}

func TestIPMI_IgnoresDamagedResponses(t *testing.T) {
	for _, lanplus := range []string{"lanplus=1", "lanplus=0"} {
		b := startBMC(t)
		b.disturb(nil, func(response []byte) (packets [][]byte) {
			for n := range len(response) {
				packets = append(packets, response[:n])
			}
			if hasPayload(response, types.PayloadTypeIPMI) {
				forged := bytes.Clone(response)
				forged[16+6] ^= 0xc1 // changes the completion code through the initialization vector
				packets = append(packets, forged)
			}
			return append(packets, response)
		})
		b.wantOff(t, newBareRunner(t).Fence(t.Context(), b.job(lanplus)))
	}
}

// An older BMC rejects or ignores a request for cipher suite 17. The suite that worked is tried first the next time.
func TestIPMI_FallsBackToCipherSuite3(t *testing.T) {
	for _, ignores := range []bool{false, true} {
		b, r, requests := startBMC(t), newBareRunner(t), 0
		b.SetCipherSuites([]types.CipherSuiteID{types.CipherSuiteID3})
		b.disturb(func(request []byte) bool {
			is17 := hasPayload(request, types.PayloadTypeRmcpOpenSessionRequest) && request[28] == byte(types.AuthAlg_HMAC_SHA256)
			if is17 {
				requests++
			}
			return is17 && ignores
		}, nil)
		for range 2 {
			b.wantOff(t, r.Fence(t.Context(), b.job("ipmitool_timeout=1")))
		}
		if b.disturb(nil, nil); requests != 1 {
			t.Errorf("ignores=%t: suite 17 was requested %d times, want 1", ignores, requests)
		}
	}
}

func TestIPMI_ReportsReasonAfterOneLogin(t *testing.T) {
	for params, want := range map[string]string{
		"password=guess":           "login refused: the user name or password is incorrect",
		"username=nobody":          "login refused: ",
		"cipher=8":                 "cannot open a session: Invalid authentication algorithm (0x04, cipher suite 8)",
		"cipher=4":                 "cipher suite 4 is not supported",
		"privlvl=user":             "Chassis Control failed: ",
		"lanplus=0 username=other": "login refused: Get Session Challenge failed: ",
	} {
		b := startBMC(t)
		reply := newBareRunner(t).Fence(t.Context(), b.job(strings.Fields(params)...))
		if want = "BMC 127.0.0.1: " + want; reply.OK || !strings.HasPrefix(reply.Reason, want) || b.logins() > 1 {
			t.Errorf("%s: Fence() = %+v after %d logins, want %q after a maximum of one", params, reply, b.logins(), want)
		}
		b.wantNoSession(t)
	}
}

// The installed fence_idrac defaults to IPMI 1.5, so a device without lanplus must work with a BMC that has nothing else.
func TestIPMI_FallsBackOnlyWithoutUsableV20(t *testing.T) {
	alter := func(step types.PayloadType, change func(response []byte)) func([]byte) [][]byte {
		return func(response []byte) [][]byte {
			if hasPayload(response, step) {
				change(response)
			}
			return [][]byte{response}
		}
	}
	lose := func(step types.PayloadType) func([]byte) bool {
		return func(request []byte) bool { return hasPayload(request, step) }
	}
	for _, c := range []struct {
		name, params string
		drop         func([]byte) bool
		respond      func([]byte) [][]byte
		wantError    string // "" if IPMI 1.5 must power the machine off
	}{
		{name: "IPMI 2.0 is not announced", drop: lose(types.PayloadTypeRmcpOpenSessionRequest), respond: withoutV20},
		{name: "all suites are rejected", params: "cipher=8"},
		{name: "wrong password", params: "password=guess", wantError: "password is incorrect"},
		{name: "no response to Open Session", drop: lose(types.PayloadTypeRmcpOpenSessionRequest), wantError: "no response"},
		{name: "no response to RAKP", drop: lose(types.PayloadTypeRAKPMessage1), wantError: "no response"},
		{name: "wrong session key", wantError: "hexadecimal_kg",
			respond: alter(types.PayloadTypeRAKPMessage4, func(r []byte) { r[len(r)-1] ^= 1 })},
		{name: "role is refused", wantError: "login refused",
			respond: alter(types.PayloadTypeRAKPMessage2, func(r []byte) { r[17] = byte(types.RmcpStatusCodeInvalidRole) })},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			b := startBMC(t)
			b.disturb(c.drop, c.respond)
			o := b.job(strings.Fields("cipher=3 login_timeout=1 ipmitool_timeout=200ms " + c.params)...)
			o.Device.Agent, o.TimeoutMS = "fence_idrac", 60000
			delete(o.Device.Params, "lanplus")
			reply := newBareRunner(t).Fence(t.Context(), o)
			if c.wantError == "" {
				b.wantOff(t, reply)
			} else if reply.OK || !strings.Contains(reply.Reason, c.wantError) || strings.Contains(reply.Reason, "IPMI 1.5") {
				t.Errorf("Fence() = %+v, want %q and no IPMI 1.5 login", reply, c.wantError)
			}
		})
	}
}

// withoutV20 removes the IPMI 2.0 flag from a response to Get Channel Authentication Capabilities.
func withoutV20(response []byte) [][]byte {
	const command, flags = 19, 22 // offsets in a packet without a session
	if len(response) > flags && response[4] == 0 && response[command] == types.CommandGetChannelAuthCapabilities.ID {
		response[len(response)-1] += response[flags] & 0x80 // checksum
		response[flags] &^= 0x80
	}
	return [][]byte{response}
}

func TestIPMI_CanceledLoginReleasesSession(t *testing.T) {
	for _, step := range []types.PayloadType{types.PayloadTypeRmcpOpenSessionResponse, types.PayloadTypeRAKPMessage2, types.PayloadTypeRAKPMessage4} {
		b := startBMC(t)
		ctx, cancel := context.WithCancel(t.Context())
		b.disturb(nil, func(response []byte) [][]byte {
			if hasPayload(response, step) {
				cancel()
				if step != types.PayloadTypeRmcpOpenSessionResponse { // without that response, a session cannot be identified
					return nil
				}
			}
			return [][]byte{response}
		})
		if reply := newBareRunner(t).Fence(ctx, b.job()); reply.OK || b.machine.log() != "" {
			t.Errorf("canceled at %v: Fence() = %+v after the commands %q, want a failure without a command", step, reply, b.machine.log())
		}
		b.wantNoSession(t)
		cancel()
	}
}

func TestIPMI_WaitsForFreeSession(t *testing.T) {
	b := startBMC(t)
	settings, _ := parseIPMI(b.job().Device, "")
	holder, err := ipmi.Dial(t.Context(), settings.Config)
	if err != nil {
		t.Fatal(err)
	}
	if reply := newBareRunner(t).Fence(t.Context(), b.job("login_timeout=0")); !strings.Contains(reply.Reason, "no free session: Insufficient resources") {
		t.Errorf("Fence() = %+v, want the BMC's reason", reply)
	}
	done := make(chan fence.Reply)
	go func() { done <- newBareRunner(t).Fence(t.Context(), b.job("login_timeout=20", fastRetries)) }()
	wait.Until(t, "repeated refusals", func() bool { return b.count(types.PayloadTypeRmcpOpenSessionRequest) > 6 })
	holder.Close()
	b.wantOff(t, <-done)
}

func TestIPMI_PowerCommands(t *testing.T) {
	for _, c := range []struct {
		action, params string
		wasOn          bool
		want           string
		wantOn         bool
	}{
		{fence.Off, "", false, "down", false},
		{fence.On, "", true, "up", true},
		{fence.Off, "pcmk_off_action=reboot", true, "down up", true},
		{fence.Reboot, "method=cycle", true, "cycle", true},
		{fence.Reboot, "method=cycle", false, "cycle up", true},
	} {
		b := startBMC(t)
		if err := b.machine.Chassis.SetPower(t.Context(), c.wasOn); err != nil {
			t.Fatal(err)
		}
		o := b.job(strings.Fields(c.params)...)
		o.Action = c.action
		reply := newBareRunner(t).Fence(t.Context(), o)
		if on, _ := b.machine.PowerState(t.Context()); !reply.OK || b.machine.log() != c.want || on != c.wantOn {
			t.Errorf("%+v: Fence() = %+v after the commands %q, with power on = %t", c, reply, b.machine.log(), on)
		}
	}
}

// A BMC acknowledges a power cycle before the power is off.
func TestIPMI_CycleDoesNotSucceedBeforePowerWait(t *testing.T) {
	o := startBMC(t).job("method=cycle", "power_wait=60")
	o.Action, o.TimeoutMS = fence.Reboot, 500
	if reply := newBareRunner(t).Fence(t.Context(), o); reply.OK {
		t.Errorf("Fence() = %+v, want a timeout", reply)
	}
}

// A template can render an empty list as "[]", which leaves no address once the brackets of IPv6 are removed.
func TestIPMI_FailsWithoutAddressOfTarget(t *testing.T) {
	for _, action := range []string{fence.Reboot, fence.Off, fence.On} {
		r, o := newBareRunner(t), job(map[string]string{"port_as_ip": "1", "plug": "[]", "method": "cycle"})
		o.Device.Agent, o.Action, o.TimeoutMS, o.Retries = "fence_ipmilan", action, 2000, 1
		if reply := r.Fence(t.Context(), o); reply.OK || !strings.Contains(reply.Reason, "no address") {
			t.Errorf("Fence(%s) = %+v, want a failure because there is no address", action, reply)
		}
	}
}

func TestIPMI_MonitorNeedsNoAddressWithPortAsIP(t *testing.T) {
	for _, action := range []string{"monitor", fence.Status} {
		d := fence.Device{Agent: "fence_ipmilan", Params: map[string]string{"port_as_ip": "1", "pcmk_monitor_action": action}}
		if err := newBareRunner(t).Monitor(t.Context(), d, time.Minute, 0); err != nil {
			t.Errorf("Monitor() with the action %s = %v, want success", action, err)
		}
	}
}
