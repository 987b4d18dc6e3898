package rollout

import (
	"fmt"
	"net"
	"strconv"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/conf"
)

// serveQnetd starts a server that responds to each Preinit with reply, and returns its port.
func serveQnetd(t *testing.T, reply []byte) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			if _, err := wire.Read(conn); err == nil {
				_, _ = conn.Write(reply)
			}
			_ = conn.Close()
		}
	}()
	return strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
}

func TestCheckDeviceVote(t *testing.T) {
	reply := wire.New(wire.PreinitReply, 1).U8(wire.TLSSupported, uint8(wire.TLSRequired)).U8(wire.NeedCertificate, 1).Bytes()
	current, other, silent := serveQnetd(t, reply), serveQnetd(t, reply), serveQnetd(t, nil)
	const lost, warned = "COROSYNC_QUORUM_WILL_BE_LOST", "QDEVICE_VOTE_NEEDED"
	for name, c := range map[string]struct {
		nodes, online int
		change        map[string]string // nil removes the device
		want          string
	}{
		"wrong port":                   {2, 1, map[string]string{"port": silent}, lost},
		"wrong port, all nodes online": {2, 2, map[string]string{"port": silent}, ""},
		"port of another server":       {2, 1, map[string]string{"port": other}, warned},
		"incompatible TLS":             {2, 1, map[string]string{"tls": "off"}, lost},
		"no change":                    {2, 1, map[string]string{"port": current}, ""},
		"fewer votes":                  {3, 1, map[string]string{"algorithm": "ffsplit"}, lost},
		"enough votes":                 {3, 2, map[string]string{"algorithm": "ffsplit"}, warned},
		"removal with half the nodes":  {4, 2, nil, lost},
		"removal with a majority":      {3, 2, nil, ""},
		"removal that enables 2Node":   {2, 1, nil, ""},
	} {
		// With lms, the device has one vote less than the nodes together.
		state := api.State{Quorum: api.Quorum{Device: true, Needed: c.nodes}}
		text := "totem {\ncluster_name: c\n}\nnodelist {\n"
		for i := range c.nodes {
			state.View.Members = append(state.View.Members, api.Member{Votes: 1, Online: i < c.online})
			text += fmt.Sprintf("node {\nname: n%d\nnodeid: %[1]d\nring0_addr: n%[1]d\n}\n", i+1)
		}
		next, err := conf.ParseCorosync([]byte(text + "}\nquorum {\nprovider: corosync_votequorum\ndevice {\nmodel: net\n" +
			"net {\nalgorithm: lms\nhost: 127.0.0.1\nport: " + current + "\n}\n}\n}\n"))
		if err != nil {
			t.Fatal(err)
		}
		old := next.Device()
		if c.change == nil {
			next.RemoveDevice()
		} else {
			next.UpdateDevice(conf.DeviceChange{ModelOpts: c.change})
		}
		for _, force := range []bool{false, true} {
			reports, got := checkDeviceVote(t.Context(), machine.Local, state, old, next, force), ""
			if len(reports) > 0 {
				got = reports[0].Code
			}
			if got != c.want || reports.Failed() != (c.want == lost && !force) {
				t.Errorf("%s: checkDeviceVote(force=%t) = %v, want the code %q", name, force, reports, c.want)
			}
		}
	}
}
