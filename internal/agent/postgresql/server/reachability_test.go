package server

import (
	"net/netip"
	"os"
	"testing"
)

func TestPredictReachability_ReadsAllFiles(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		vip := netip.MustParseAddr("192.0.2.100")
		for _, tt := range []struct {
			included, altered     string
			missesVIP, missesLink bool
		}{
			{"", "", false, false},
			{"listen_addresses = '0.0.0.0'", "", false, false},
			{"listen_addresses = 'localhost, *'", "", false, false},
			{"listen_addresses = '::'", "", true, true},
			{"listen_addresses = ''", "", true, true},
			{"listen_addresses = '127.0.0.1, 192.0.2.1'", "", true, false},
			{"listen_addresses = '*'", "listen_addresses = 'localhost'", true, true},
		} {
			check(t, os.WriteFile(s.configFile(), []byte("include 'more.conf'\n"), 0o600),
				os.WriteFile(s.inData("more.conf"), []byte(tt.included), 0o644),
				os.WriteFile(s.inData("postgresql.auto.conf"), []byte(tt.altered), 0o600))
			r := s.Access.PredictReachability(t.Context(), "192.0.2.1")
			if r == nil || r.MissesVirtualIP(vip) != tt.missesVIP || r.MissesLink() != tt.missesLink || r.HasClientRule {
				t.Errorf("%+v: PredictReachability() = %+v", tt, r)
			}
		}
	})
}
