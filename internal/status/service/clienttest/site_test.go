package clienttest

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"gpcs/internal/base/machine"
	"gpcs/internal/status/service"
)

func TestUse_FollowsRedirectToHTTPSOnItsOwnAddress(t *testing.T) {
	secure := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS.ServerName != "good.invalid" || !strings.HasPrefix(r.Host, "good.invalid:") {
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer secure.Close()
	_, port, _ := net.SplitHostPort(secure.Listener.Addr().String())
	good, bad := "https://good.invalid:"+port+"/", "https://bad.invalid:"+port+"/"
	for _, tc := range []struct {
		location, wantSite         string // without a location, the server drops the request
		isNginx, isUntested, fails bool
	}{
		{location: good + "?token=secret", wantSite: good},
		{location: bad, wantSite: bad, fails: true},
		{location: bad + "login"},
		{location: "/login"},
		{location: "https://balancer.invalid:OWN/", isUntested: true}, // that port does not speak TLS
		{isNginx: true, isUntested: true},
		{fails: true}, // as with an Apache whose workers crash
	} {
		plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if tc.location == "" {
				panic(http.ErrAbortHandler)
			}
			_, own, _ := net.SplitHostPort(r.Host)
			http.Redirect(w, r, strings.Replace(tc.location, "OWN", own, 1), http.StatusMovedPermanently)
		}))
		got, err := use(t.Context(), machine.Or(nil), service.Test{Target: plain.URL + "/", IsAutomatic: true, MayDropRequests: tc.isNginx}, "", "")
		plain.Close()
		if got.site != tc.wantSite || (got.untested != "") != tc.isUntested || (err != nil) != tc.fails {
			t.Errorf("use() = %+v, %v; want %+v", got, err, tc)
		}
	}
}

func TestRun_SiteThatHasRespondedMustKeepResponding(t *testing.T) {
	secure := httptest.NewTLSServer(http.NotFoundHandler())
	plain := httptest.NewServer(http.RedirectHandler(secure.URL+"/", http.StatusMovedPermanently))
	defer plain.Close()
	r := run{test: service.Test{Target: plain.URL + "/", IsAutomatic: true}}
	if r.attempt(t.Context(), machine.Or(nil)); r.err != nil {
		t.Errorf("attempt with HTTPS: %v, want a success", r.err)
	}
	secure.Close()
	for range minFailures {
		r.attempt(t.Context(), machine.Or(nil))
	}
	if result, _ := r.result("n", true); result.Error == "" || result.Site != secure.URL+"/" {
		t.Errorf("result without HTTPS = %+v, want a failure of the site", result)
	}
}

func TestUse_NamesTheSite(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host == "shop.invalid" {
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer server.Close()
	for _, hasPassed := range []bool{true, false} {
		r := run{test: service.Test{Target: server.URL + "/", IsAutomatic: true}, named: namedSite{"shop.invalid", hasPassed}}
		if r.attempt(t.Context(), machine.Or(nil)); (r.err != nil) != hasPassed || (r.reach.untested == "") != hasPassed {
			t.Errorf("attempt = %+v, %v; want a failure only if the site has passed (%t), and otherwise a note", r.reach, r.err, hasPassed)
		}
	}
}
