package ipmisim

import (
	"net"
	"os"
	"strings"
	"testing"
	"time"
)

// start starts a BMC on a free port. It skips the test if ipmi_sim is not installed.
func start(t *testing.T, powerCommand string) *Board {
	t.Helper()
	if _, err := os.Stat(Program); err != nil {
		t.Skipf("NOT RUN: fencing with OpenIPMI's BMC: %v; install the package openipmi", err)
	}
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := conn.LocalAddr().(*net.UDPAddr).Port
	if err := conn.Close(); err != nil {
		t.Fatal(err)
	}
	b, err := Start(t.TempDir(), port, powerCommand)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Stop)
	return b
}

// agents returns the extra device parameters for each agent to test. A parameter that the built-in agent does not
// support selects the agent from the package fence-agents.
func agents(t *testing.T) map[string][]string {
	list := map[string][]string{"built in": nil}
	if _, err := os.Stat("/usr/sbin/fence_ipmilan"); err != nil {
		t.Logf("NOT TESTED: the installed fence_ipmilan: %v", err)
	} else {
		list["installed"] = []string{"ipmitool_path=/usr/bin/ipmitool", "power_wait=0"}
	}
	return list
}

func TestOff_VerifiesPowerOff(t *testing.T) {
	b := start(t, Obey)
	for name, extraParams := range agents(t) {
		if err := b.SetOn(); err != nil {
			t.Fatal(err)
		}
		reply := b.Off(time.Minute, extraParams...)
		if on, err := b.On(); !reply.OK || !reply.Verified || on || err != nil {
			t.Errorf("%s: Off() = %+v, On() = %v, %v; want a verified power-off", name, reply, on, err)
		}
	}
}

// The BMC reports success but leaves the machine on. Fencing must fail.
func TestOff_FailsIfBMCLies(t *testing.T) {
	b := start(t, Lie)
	for name, extraParams := range agents(t) {
		if reply := b.Off(4*time.Second, extraParams...); reply.OK {
			t.Errorf("%s: Off() = %+v, want failure", name, reply)
		} else {
			t.Logf("%s: %s", name, reply.Reason)
		}
	}
}

// The machine turns off some time after the BMC has responded. Fencing must wait for that.
func TestOff_WaitsForSlowBMC(t *testing.T) {
	b := start(t, Delay)
	reply := b.Off(time.Minute)
	if on, err := b.On(); !reply.OK || !reply.Verified || on || err != nil {
		t.Errorf("Off() = %+v, On() = %v, %v; want a verified power-off", reply, on, err)
	}
}

// The built-in agent works with the same parameters as the installed one. ipmi_sim lacks cipher suite 17.
func TestOff_SameParametersAsInstalledAgent(t *testing.T) {
	for _, params := range []string{"cipher=", "cipher=0", "cipher=1", "cipher=2", "privlvl=operator", `password="secret"`,
		"lanplus=0", "lanplus=0 auth=password", "lanplus=0 auth=none"} {
		t.Run(params, func(t *testing.T) {
			t.Parallel()
			b := start(t, Obey)
			for name, extraParams := range agents(t) {
				if err := b.SetOn(); err != nil {
					t.Fatal(err)
				}
				if name == "installed" && params == "cipher=" {
					continue // ipmitool waits in vain for the list of suites in each call
				}
				reply := b.Off(time.Minute, append(strings.Fields(params), extraParams...)...)
				if on, err := b.On(); !reply.OK || on || err != nil {
					t.Errorf("%s: Off() = %+v, On() = %v, %v; want a power-off", name, reply, on, err)
				}
			}
		})
	}
}

// The refused logins outnumber the session slots of ipmi_sim.
func TestOff_RefusedLoginsLeaveNoSessions(t *testing.T) {
	b := start(t, Obey)
	for range 70 {
		if reply := b.Off(time.Minute, "password=guess", "pcmk_off_retries=1"); !strings.Contains(reply.Reason, "password is incorrect") {
			t.Fatalf("Off() with a wrong password = %+v, want a refused login", reply)
		}
	}
	if reply := b.Off(time.Minute); !reply.OK {
		t.Errorf("Off() = %+v, want success", reply)
	}
}

func TestOff_ReportsReasonOfBMC(t *testing.T) {
	if reply := start(t, Obey).Off(time.Minute, "username=nobody"); !strings.Contains(reply.Reason, "login refused: Unauthorized name (0x0d") {
		t.Errorf("Off() with an unknown user = %+v, want the BMC's status code", reply)
	}
}
