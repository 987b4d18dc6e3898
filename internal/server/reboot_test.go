package server

import (
	"context"
	"net/http"
	"testing"

	"gpcs/internal/api"
)

func (recordingCluster) RebootHosts(context.Context) ([]api.RebootHost, error) {
	return []api.RebootHost{{Node: "n1", BootID: "1"}}, nil
}

func (recordingCluster) ControlReboot(context.Context, api.RebootRequest) error { return nil }

func (recordingCluster) UpdateOutput(context.Context) (api.UpdateOutput, error) {
	return api.UpdateOutput{Node: "n1", Output: "E: broken packages"}, nil
}

func TestReboot_UpdateNeedsFullPermissionWithoutACLs(t *testing.T) {
	n, restricted := restrictedNode(t)
	for _, caller := range []testCaller{{cookie: n.tokens["writer"]}, restricted} {
		if w := n.do(caller, "POST", api.PathReboot, `{"do":"start","update":"true"}`); w.Code != http.StatusForbidden {
			t.Errorf("POST %s = %d %s, want status 403", api.PathReboot, w.Code, w.Body)
		}
		if w := n.do(caller, "GET", api.PathRebootOutput, ""); w.Code != http.StatusForbidden {
			t.Errorf("GET %s = %d %s, want status 403", api.PathRebootOutput, w.Code, w.Body)
		}
	}
}

func TestReboot_OnlyTheDaemonWritesTheRecord(t *testing.T) {
	n, restricted := restrictedNode(t)
	for _, c := range []struct {
		caller     testCaller
		path, body string
	}{
		{testCaller{cookie: n.tokens["writer"]}, api.PathChange, `{"id":"1","ops":[],"reboot":{"State":"running"}}`},
		{testCaller{cookie: n.tokens["hacluster"]}, api.PathChange, `{"id":"1","ops":[],"reboot":{"State":"running"}}`},
		{restricted, api.PathReboot, `{"do":"start"}`},
	} {
		if w := n.do(c.caller, "POST", c.path, c.body); w.Code != http.StatusForbidden {
			t.Errorf("POST %s %s = %d %s, want status 403", c.path, c.body, w.Code, w.Body)
		}
	}
}
