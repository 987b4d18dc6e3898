package server

import (
	"context"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"gpcs/internal/server/profile"
)

const goroutineProfile = profile.Prefix + "goroutine?debug=1"

func enableProfiles(o *Options) { o.Profiles = true }

// getProfile requests a profile on a local socket as the user uid. It reports whether the response is a profile.
func getProfile(t *testing.T, socket string, uid int, cookie string) (code int, served bool) {
	t.Helper()
	transport := &http.Transport{DisableKeepAlives: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return dialAs(uid, socket) }}
	r, err := http.NewRequest("GET", "http://local"+goroutineProfile, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Cookie", cookie)
	code, body := roundTrip(t, transport, r)
	return code, strings.HasPrefix(body, "goroutine profile:")
}

func TestProfiles_OnlyRootOnLocalSocket(t *testing.T) {
	n := start(t, nil, enableProfiles)
	socket, token := n.publicSocket(), "token="+n.login("hacluster")
	for _, c := range []struct {
		name   string
		uid    int
		cookie string
		want   int
	}{
		{"root", 0, "", 200},
		{"root on behalf of a user", 0, "CIB_user=amy", 403},
		{"hacluster", 189, "", 403},
		{"member of haclient", 1001, "", 403},
		{"member of haclient who claims to be root", 1001, "CIB_user=root", 403},
		{"user with the token of hacluster", 65534, token, 403},
		{"user who runs this test", os.Geteuid(), "", map[bool]int{true: 200, false: 403}[os.Geteuid() == 0]},
	} {
		t.Run(c.name, func(t *testing.T) {
			if os.Geteuid() != 0 && os.Geteuid() != c.uid {
				t.Skip("NOT RUN: requires root to connect as other users")
			}
			if code, served := getProfile(t, socket, c.uid, c.cookie); code != c.want || served != (c.want == 200) {
				t.Errorf("status = %d, profile served = %t; want %d", code, served, c.want)
			}
		})
	}
}

func TestProfiles_NotOnTCPPort(t *testing.T) {
	n := start(t, nil, enableProfiles)
	for token, want := range map[string]int{"": 401, n.login("hacluster"): 404} {
		if code, body := n.request("GET", goroutineProfile, nil, token); code != want {
			t.Errorf("GET %s with the token %q = %d %.80q, want %d", goroutineProfile, token, code, body, want)
		}
	}
}

// The socket of a remote node is served without Options.Profiles.
func TestProfiles_OffByDefault(t *testing.T) {
	if code, served := getProfile(t, start(t, nil).unix, os.Geteuid(), ""); served {
		t.Errorf("got a profile with status %d, want none", code)
	}
}
