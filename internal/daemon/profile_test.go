package daemon

import (
	"context"
	"net"
	"net/http"
	"os"
	"testing"
)

func TestRun_ServesProfilesOfRunningCluster(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	before := n.current()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", n.root.Socket()) }}}
	want := http.StatusForbidden
	if os.Geteuid() == 0 {
		want = http.StatusOK
	}
	for _, name := range []string{"profile?seconds=1", "goroutine", "heap"} {
		response, err := client.Get("http://local/debug/pprof/" + name)
		must(t, err)
		must(t, response.Body.Close())
		if response.StatusCode != want {
			t.Errorf("status of %s = %d, want %d", name, response.StatusCode, want)
		}
	}
	must(t, n.Idle(n.context()))
	if n.current() != before {
		t.Error("cluster services were restarted during the profiles")
	}
}
