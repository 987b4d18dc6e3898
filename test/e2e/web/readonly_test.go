package web

import (
	"testing"

	"gpcs/test/testutil/tier"
)

// A read-only user sees every screen, but no action buttons. The node also rejects that user's commands.
func TestPermissions_ReadOnlyUser(t *testing.T) {
	tier.Fast(t)
	sharedCluster(t)
	addUser(t, "eve", "read")
	s := newSession(t)
	s.must(s.Login("node1", "eve", "pw"))
	s.must(s.Emulate(Displays[0])) // narrow windows hide the navigation
	for hash, heading := range map[string]string{"#/resource/web_server": "web_server", "#/node/node1": "node1",
		"#/constraints": "Constraints", "#/changes": "Configuration changes", "#/fencing": "Fencing"} {
		s.navigate(hash)
		s.find("heading", heading)
		s.must(s.AwaitStable())
		for _, b := range s.findAll("button",
			"(?i)^(standby|leave|enter|maintenance|fence|stop|start|enable|disable|restart|move|clean|edit|undo|remove|unmanage|see the plan)") {
			t.Errorf("%s shows an action to a read-only user: %v", hash, b)
		}
	}
	if links := s.findAll("link", "^Create"); len(links) > 0 {
		t.Errorf("a read-only user has Create links: %v", links)
	}
	before := sh(t, "node1", "cibadmin -Q -o configuration")
	for _, command := range []string{`{"command":"node.standby_unstandby_list","params":{"standby":true,"node_names":["node3"]}}`,
		`{"command":"resource.delete","params":{"resource_id":"web_server"}}`, `{"command":"stonith.fence","params":{"node":"node3"}}`} {
		if a := s.fetch("POST", "/api/gpcs/v1/do", command); a.Status != 403 {
			t.Errorf("%s by a read-only user = %+v, want status 403", command, a)
		}
	}
	if after := sh(t, "node1", "cibadmin -Q -o configuration"); after != before {
		t.Errorf("a read-only user changed the configuration:\n%s", after)
	}
}
