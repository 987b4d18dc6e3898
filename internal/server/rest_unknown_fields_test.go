package server

import (
	"net/http"
	"strings"
	"testing"

	"gpcs/internal/api"
)

func TestChanges_RefuseUnknownFields(t *testing.T) {
	n, _ := restrictedNode(t)
	caller := testCaller{cookie: n.tokens["hacluster"]}
	refuses := func(path, body string) bool {
		w := n.do(caller, "POST", path, body)
		return w.Code == http.StatusBadRequest && strings.Contains(w.Body.String(), "the request has the unknown")
	}
	for _, path := range []string{api.PathChange, api.PathCheck, api.PathDo, api.PathPlan, api.PathCluster, api.PathRefresh,
		api.PathFence, api.PathFenceDevice, api.PathAcknowledge, api.PathAlertTest, api.PathDrill, api.PathDrillPlan,
		api.PathReboot, api.PathDoctorRepair, api.PathWatchdog, api.PathWitness, api.PathPermissions, api.PathRevokeTokens,
		api.PathTokens, api.PathRotateToken} {
		if !refuses(path, `{"pretend": true}`) || !refuses(path+"?pretend=1", `{}`) {
			t.Errorf("POST %s accepts an unknown field or query parameter", path)
		}
	}
	if !refuses(api.PathChange, `{"id": "1", "ops": [{"kind": "delete", "xpath": "/cib"}]}`) {
		t.Error("an operation may have an unknown field")
	}
	for _, path := range []string{api.PathWhatIf, api.PathCommandLines, api.PathFlush, api.PathRecord} {
		if refuses(path, `{"pretend": true}`) {
			t.Errorf("POST %s refuses an unknown field, although it changes nothing", path)
		}
	}
	for _, params := range []string{
		`"constraint.order.create_with_set", "params": {"constraint_options": {}, "resource_set_list": [{"ids": ["a"], "optoins": {}}]}`,
		`"cluster.add_nodes", "params": {"nodes": [{"name": "n9", "optoins": {}}]}`,
	} {
		if w := n.do(caller, "POST", api.PathDo, `{"command": `+params+`}`); !strings.Contains(w.Body.String(), `unknown field \"optoins\"`) {
			t.Errorf("do %s = %d %s, want a refusal of the nested field", params, w.Code, w.Body)
		}
	}
}

func TestChanges_RefuseIgnoredInput(t *testing.T) {
	n, _ := restrictedNode(t)
	for body, want := range map[string]string{
		`{"do": "stop", "nodes": ["n2"]}`:          "does not take nodes",
		`{"do": "stop", "nodes": ["n1", "n2"]}`:    "does not take nodes",
		`{"do": "kill", "node": 2}`:                "does not take node",
		`{"do": "unblock", "votes": 1}`:            "does not take votes",
		`{"do": "kill", "component": "pacemaker"}`: "does not take component",
		`{"do": "stop", "component": "pacemker"}`:  "takes only the components",
		`{"do": "stop"}, "component": "corosync"}`: "text after its first value",
	} {
		w := n.do(testCaller{cookie: n.tokens["hacluster"]}, "POST", api.PathCluster, body)
		if w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), want) {
			t.Errorf("POST %s = %d %s, want status 400 and %q", body, w.Code, w.Body, want)
		}
	}
}

func TestChanges_AcceptRedundantInput(t *testing.T) {
	n, _ := restrictedNode(t)
	const disable = `"command": "resource.disable", "params": {"resource_or_tag_ids": ["web"]}`
	for _, c := range []struct{ path, body string }{
		{api.PathCluster, `{"do": "start", "nodes": ["n1"]}`},
		{api.PathCluster, `{"do": "start", "node": 1}`},
		{api.PathCluster + "?_=123", `{"do": "reload", "component": "corosync"}`},
		{api.PathDo, `{` + disable + `, "line": "pcs", "diff": [], "stages": [{"steps": []}], "away": [], "batchable": true}`},
		{api.PathDo, `{"command": "constraint.order.create_with_set", "params": {"constraint_options": {},
			"resource_set_list": [{"id": "s", "ids": ["web"], "options": {}}]}}`},
		{"/api/v1/resource-disable/v1?_=123&legacy=0", `{"resource_or_tag_ids": ["web"]}`},
	} {
		w := n.do(testCaller{cookie: n.tokens["hacluster"]}, "POST", c.path, c.body)
		if got := w.Body.String(); w.Code != http.StatusOK || strings.Contains(got, "unknown field") || strings.Contains(got, "input_error") {
			t.Errorf("POST %s %s = %d %s, want it accepted", c.path, c.body, w.Code, got)
		}
	}
	stale := `{` + disable + `, "line": "pcs", "version": "7.7"}`
	if w := n.do(testCaller{cookie: n.tokens["hacluster"]}, "POST", api.PathDo, stale); w.Code != http.StatusConflict {
		t.Errorf("do %s = %d %s, want a conflict", stale, w.Code, w.Body)
	}
}

// A field that a release has offered must stay, because clients and older nodes still send it.
func TestChanges_KnowTheFieldsOfReleases(t *testing.T) {
	n, _ := restrictedNode(t)
	for path, fields := range map[string]string{
		api.PathChange:       "id origin client user command reason invocation undoes as keep_acls base view ops dampen automatic reboot drill",
		api.PathDo:           "command params reason force version confirm_within",
		api.PathCluster:      "do component unit votes nodes node reason",
		api.PathRefresh:      "resource node operation interval failed command reason user",
		api.PathFence:        "do node user client timeout delay tolerance command reason",
		api.PathFenceDevice:  "do device node disks timeout",
		api.PathDrill:        "do nodes scenarios resource probe manual_rejoin timeout reason user",
		api.PathReboot:       "do nodes outages timeout reason user",
		api.PathDoctorRepair: "do unit zone",
		api.PathPermissions:  "type name allow reason user",
		api.PathTokens:       "name scope user lifetime_seconds",
		api.PathRevokeTokens: "tokens user",
	} {
		// The response names the first unknown field.
		body := `{"` + strings.ReplaceAll(fields, " ", `": null, "`) + `": null, "pretend": true}`
		if w := n.do(testCaller{cookie: n.tokens["hacluster"]}, "POST", path, body); !strings.Contains(w.Body.String(), `field \"pretend\"`) {
			t.Errorf("POST %s %s = %d %s, want a refusal of only the last field", path, body, w.Code, w.Body)
		}
	}
}
