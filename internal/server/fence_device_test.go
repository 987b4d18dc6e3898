package server

import (
	"net/http"
	"strings"
	"testing"

	"gpcs/internal/api"
)

func TestFenceDevice_AppliesACLs(t *testing.T) {
	n, restricted := restrictedNode(t)
	superuser := testCaller{name: "hacluster", cookie: n.tokens["hacluster"]}
	for _, c := range []struct {
		caller testCaller
		body   string
		status int
		want   string
	}{
		{restricted, `{"do":"monitor","device":"hidden"}`, http.StatusNotFound, "no fence device"},
		{restricted, `{"do":"add-disk","device":"hidden","node":"n1","disks":["/dev/b"]}`, http.StatusForbidden, "ACLs"},
		{restricted, `{"do":"list","device":"web"}`, http.StatusOK, "plug1"},
		{superuser, `{"do":"list","device":"hidden"}`, http.StatusOK, "plug1"},
		{superuser, `{"do":"monitor","device":"hidden","timeout":-1}`, http.StatusBadRequest, "negative"},
	} {
		w := n.do(c.caller, "POST", api.PathFenceDevice, c.body)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%s as %s = %d %s, want %d and %q", c.body, c.caller.name, w.Code, w.Body, c.status, c.want)
		}
	}
}
