package device

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/fence"
	"gpcs/test/testutil/filetest"
)

// startRedfish returns the address of a service whose last system has testGUID, and the number of logins that it has refused.
func startRedfish(t *testing.T) (string, *atomic.Int32) {
	var refused atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "admin" || password != "secret" || r.Method != http.MethodGet {
			refused.Add(1)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, map[string]string{
			"/redfish/v1": `{"UUID": "ffffffff-0000-0000-0000-000000000000", "Systems": {"@odata.id": "/systems"}}`,
			"/systems":    `{"Members": [{"@odata.id": "/systems/1"}, {"@odata.id": "/systems/2"}]}`,
			"/systems/1":  `{"UUID": null}`,
			"/systems/2":  `{"UUID": "01000000-0000-0000-0000-000000000000"}`,
		}[r.URL.Path])
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String(), &refused
}

// withRedfish returns a Runner and a device whose agent succeeds, and the file to which that agent appends its input.
func withRedfish(t *testing.T, ids *fakeIdentities, address, params string) (*Runner, fence.Device, string) {
	r := newBareRunner(t)
	r.Identities = ids
	calls := r.root.Join("/calls")
	filetest.Write(t, r.root.Join("/usr/sbin/fence_redfish"), "#!/bin/sh\n[ $# = 0 ] || exit 1\ncat >>"+calls+"\n", 0o755)
	d := fence.Device{ID: "bmc", Agent: "fence_redfish",
		Params: map[string]string{"ip": address, "username": "admin", "password": "secret", "ssl_insecure": "1"}}
	for param := range strings.SplitSeq(params, ",") {
		if name, value, ok := strings.Cut(param, "="); ok {
			d.Params[name] = value
		}
	}
	return r, d, calls
}

func TestRedfish_MonitorRecordsGUIDAndRepeatsNoRefusedLogin(t *testing.T) {
	for params, want := range map[string]struct {
		guid     string
		refusals int32
	}{
		"":                                      {testGUID, 0},
		"systems_uri=/systems/2":                {testGUID, 0},
		"systems_uri=/systems/1":                {"", 0},
		"password=,password_script=echo secret": {testGUID, 0},
		"password=wrong":                        {"", 1},
		"ssl_insecure=0":                        {"", 0}, // the certificate is not trusted
	} {
		address, refused := startRedfish(t)
		ids := &fakeIdentities{owner: "n1"}
		r, d, _ := withRedfish(t, ids, address, params)
		for range 2 {
			if err := r.Monitor(t.Context(), d, time.Minute, 0); err != nil {
				t.Fatal(err)
			}
		}
		if ids.recorded != want.guid || refused.Load() != want.refusals {
			t.Errorf("%s: recorded %q after %d refusals, want %+v", params, ids.recorded, refused.Load(), want)
		}
	}
}

func TestRedfish_DoesNotRunForAnotherMachine(t *testing.T) {
	address, _ := startRedfish(t)
	for _, params := range []string{"", "ip=,port_as_ip=1,pcmk_host_map=n1=" + address} {
		for owner, wantsRun := range map[string]bool{"n1": true, "": true, "n2": false} {
			r, d, file := withRedfish(t, &fakeIdentities{owner: owner}, address, params)
			reply := r.Fence(t.Context(), Job{Job: fence.Job{Device: d, Action: fence.Off, Target: "n1", TimeoutMS: 60000, Retries: 1}})
			if calls, _ := os.ReadFile(file); reply.OK != wantsRun || strings.Contains(string(calls), "action=off") != wantsRun {
				t.Errorf("machine of %q with %q: Fence(n1) = %+v with the calls %q, want a run: %t", owner, params, reply, calls, wantsRun)
			}
		}
	}
}
