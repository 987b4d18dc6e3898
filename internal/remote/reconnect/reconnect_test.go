package reconnect

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
)

func TestHasReturned_NotBeforeFirstConnection(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.16.1")
	doc, err := txn.Apply(doc, txn.Request{Ops: remotenode.RegisterOps(doc, "old")}, "")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name    string
		host    remotenode.Host
		wasOpen map[string]bool
		want    bool
	}{
		{"waiting for its first connection", remotenode.Host{Node: "new"}, nil, false},
		{"still waiting at the next check", remotenode.Host{Node: "new"}, map[string]bool{"new": true}, false},
		{"booted after its first connection failed", remotenode.Host{Node: "new", Failed: true}, map[string]bool{"new": false}, true},
		{"restarted between two checks", remotenode.Host{Node: "old"}, nil, true},
		{"failed although its port is open", remotenode.Host{Node: "old", Failed: true}, nil, false},
		{"already refreshed", remotenode.Host{Node: "old"}, map[string]bool{"old": true}, false},
		{"booted", remotenode.Host{Node: "old", Failed: true}, map[string]bool{"old": false}, true},
	} {
		if got := hasReturned(doc, c.host, c.wasOpen); got != c.want {
			t.Errorf("%s: hasReturned(%+v, %v) = %t, want %t", c.name, c.host, c.wasOpen, got, c.want)
		}
	}
}
