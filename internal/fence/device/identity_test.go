package device

import (
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/fence"
	"gpcs/test/testutil/filetest"
)

const testGUID = "01000000000000000000000000000000" // of a testBMC

// fakeIdentities says that the machine of a testBMC is the node owner.
type fakeIdentities struct{ owner, recorded string }

func (f *fakeIdentities) NodeWithGUID(guid string) string {
	return map[string]string{testGUID: f.owner}[guid]
}
func (f *fakeIdentities) HasBMC(string, fence.BMC) bool                { return f.recorded != "" }
func (f *fakeIdentities) RecordBMC(_ string, _ fence.BMC, guid string) { f.recorded = guid }

func TestIPMI_ChecksWhichMachineTheBMCControls(t *testing.T) {
	for owner, want := range map[string]string{"n1": "down", "": "down", "n2": ""} {
		b, r, ids := startBMC(t), newBareRunner(t), &fakeIdentities{owner: owner}
		r.Identities = ids
		reply := r.Fence(t.Context(), b.job())
		if got := b.machine.log(); got != want || reply.OK != (want != "") || ids.recorded != testGUID {
			t.Errorf("machine of %q: Fence(n1) = %+v with the commands %q and the GUID %q, want %q", owner, reply, got, ids.recorded, want)
		}
		b.wantNoSession(t)
	}
}

// withInstalledIPMI returns a Runner whose installed fence_ipmilan succeeds, and the file to which that agent appends its input.
func withInstalledIPMI(t *testing.T, ids *fakeIdentities) (*Runner, string) {
	r := newBareRunner(t)
	r.Identities = ids
	log := r.root.Join("/calls")
	filetest.Write(t, r.root.Join("/usr/sbin/fence_ipmilan"), "#!/bin/sh\n[ $# = 0 ] || exit 1\ncat >>"+log+"\n", 0o755)
	return r, log
}

func TestInstalledIPMI_DoesNotRunForAnotherMachine(t *testing.T) {
	b := startBMC(t)
	r, log := withInstalledIPMI(t, &fakeIdentities{owner: "n2"})
	reply := r.Fence(t.Context(), b.job("use_sudo=1"))
	if calls, _ := os.ReadFile(log); reply.OK || !strings.Contains(reply.Reason, "it controls n2") || strings.Contains(string(calls), "action=off") {
		t.Errorf("Fence(n1) = %+v with the calls %q, want a refusal", reply, calls)
	}
	b.wantNoSession(t)
}

func TestInstalledIPMI_MonitorRecordsGUIDAndRepeatsNoRefusedLogin(t *testing.T) {
	for params, want := range map[string]struct {
		guid   string
		logins int
	}{"use_sudo=1": {testGUID, 2}, "use_sudo=1 password=wrong": {"", 1}, "target=0x82": {"", 0}} {
		b, ids := startBMC(t), &fakeIdentities{owner: "n1"}
		r, _ := withInstalledIPMI(t, ids)
		for range 2 {
			if err := r.Monitor(t.Context(), b.job(strings.Fields(params)...).Device, time.Minute, 0); err != nil {
				t.Fatal(err)
			}
			b.wantNoSession(t)
		}
		if ids.recorded != want.guid || b.logins() != want.logins {
			t.Errorf("%s: recorded %q after %d logins, want %+v", params, ids.recorded, b.logins(), want)
		}
	}
}

// No node has the GUID of the login here, so only Get System GUID could identify the machine.
func TestIPMI_FencingSkipsQueryForRecordedGUID(t *testing.T) {
	b, r, ids := startBMC(t), newBareRunner(t), &fakeIdentities{recorded: "earlier"}
	r.Identities = ids
	if reply := r.Fence(t.Context(), b.job()); !reply.OK || ids.recorded != "earlier" {
		t.Errorf("Fence() = %+v with the GUID %q, want a success that keeps the recorded GUID", reply, ids.recorded)
	}
	if err := r.Monitor(t.Context(), b.job().Device, time.Minute, 0); err != nil || ids.recorded != testGUID {
		t.Errorf("Monitor() = %v with the GUID %q, want %q", err, ids.recorded, testGUID)
	}
}

func TestRunner_SystemGUIDRepeatsNoRefusedLogin(t *testing.T) {
	b, r := startBMC(t), newBareRunner(t)
	results := recordResults(r)
	for range 2 {
		if guid, err := r.SystemGUID(t.Context(), b.job("password=guess").Device, time.Minute); guid != "" || err == nil {
			t.Errorf("SystemGUID() with a wrong password = %q, %v, want an error", guid, err)
		}
	}
	if b.logins() != 1 || len(results()) != 1 {
		t.Errorf("got %d logins and the results %v, want one of each", b.logins(), results())
	}
}
