package server

import (
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

func TestNativeAPI_ReadsAndChangesCIB(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("amy")
	code, xml := n.request("GET", api.PathCIB, nil, n.token)
	if code != 200 || !strings.HasPrefix(xml, "<cib ") {
		t.Errorf("GET cib = %d %s, want 200 and the CIB", code, xml)
	}
	change := `{"id":"1","client":"cibadmin","user":"root","ops":[{"kind":"delete","path":"//x"}]}`
	code, body := n.raw("POST", api.PathChange, strings.NewReader(change), "application/json", n.token)
	if code != 200 || body != `{"version":"0.7.0"}` {
		t.Errorf("change = %d %s, want 200 and version 0.7.0", code, body)
	}
	if !strings.Contains(n.log.String(), `msg="CIB changed" user=amy client=cibadmin version=0.7.0`) {
		t.Errorf("the log does not contain the change:\n%s", n.log)
	}
	if r := n.cluster.requests[0]; r.User != "amy" || r.Origin != "node1" || r.Client != "cibadmin" {
		t.Errorf("submitted request = %+v, want user amy, origin node1 and client cibadmin", r)
	}
	n.cluster.err = cib.ErrConflict
	if code, body = n.raw("POST", api.PathChange, strings.NewReader(change), "application/json", n.token); code != 409 || !strings.Contains(body, "CONFLICT") {
		t.Errorf("conflicting change = %d %s, want 409 CONFLICT", code, body)
	}
	n.cluster.err = &api.Error{Code: api.CodeNoQuorum, Message: "no quorum"}
	if code, body = n.request("GET", api.PathCIB, nil, n.token); code != 503 || body != `{"code":"NO_QUORUM","message":"no quorum"}` {
		t.Errorf("GET cib without quorum = %d %s, want 503 NO_QUORUM", code, body)
	}
	if code, body = n.request("GET", api.PathIdle+"?timeout=0", nil, n.token); code != 200 || body != `{"idle":false}` {
		t.Errorf("GET idle on a busy cluster = %d %s, want 200 and false", code, body)
	}
	if code, _ = n.raw("POST", api.PathChange, strings.NewReader("{"), "application/json", n.token); code != 400 {
		t.Errorf("change with invalid JSON = %d, want 400", code)
	}
	if code, _ = n.request("GET", api.PathCluster, nil, n.token); code != 405 {
		t.Errorf("cluster command by GET = %d, want 405", code)
	}
}

// Agents repeatedly set attributes to their current values. Such requests must not be logged as changes.
func TestChangeCIB_NoOpIsNotLogged(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("amy")
	n.cluster.doc.SetVersion(cib.Version{Epoch: 7})
	change := `{"id":"1","client":"crm_attribute","ops":[{"kind":"delete","path":"//x"}]}`
	if code, body := n.raw("POST", api.PathChange, strings.NewReader(change), "application/json", n.token); code != 200 {
		t.Fatalf("change = %d %s, want 200", code, body)
	}
	if text := n.log.String(); strings.Contains(text, "CIB changed") {
		t.Errorf("a no-op change was logged:\n%s", text)
	}
}

// The CIB ACLs apply to API users. A user cannot bypass them by naming another user in the request.
func TestNativeAPI_AppliesACLs(t *testing.T) {
	n := start(t, nil)
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="e" name="enable-acl" value="yes"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/></nodes><resources/><constraints/>
<acls><acl_group id="haclient"><role id="r"/></acl_group><acl_role id="r"><acl_permission id="p" kind="read" object-type="nodes"/></acl_role></acls>
</configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	n.cluster.doc = doc
	amy, super := n.login("amy"), n.login("hacluster")
	if code, xml := n.request("GET", api.PathCIB, nil, amy); code != 200 || !strings.Contains(xml, "node1") || strings.Contains(xml, "acl") {
		t.Errorf("CIB for amy = %d %s, want the nodes but not the ACLs", code, xml)
	}
	if code, xml := n.request("GET", api.PathCIB, nil, super); code != 200 || !strings.Contains(xml, "acl_role") {
		t.Errorf("CIB for hacluster = %d %s, want it to include the ACLs", code, xml)
	}
	change := `{"id":"1","user":"root","as":{"user":"root"},"ops":[{"kind":"delete","path":"//acls"}]}`
	n.raw("POST", api.PathChange, strings.NewReader(change), "application/json", amy)
	n.raw("POST", api.PathChange, strings.NewReader(strings.Replace(change, `"as":{"user":"root"},`, "", 1)), "application/json", super)
	if as := n.cluster.requests[0].As; as == nil || as.User != "amy" || len(as.Groups) != 1 {
		t.Errorf("amy's request was submitted as %+v, want amy with one group", as)
	}
	if as := n.cluster.requests[1].As; as != nil {
		t.Errorf("hacluster's request was submitted as %+v, want nil", as)
	}
	for token, want := range map[string]int{amy: 403, super: 200} {
		code, body := n.raw("POST", api.PathCheck, strings.NewReader(change), "application/json", token)
		if code != want || len(n.cluster.requests) != 2 {
			t.Errorf("check = %d %s after %d requests, want %d and no new request", code, body, len(n.cluster.requests), want)
		}
	}
	n.cluster.err = cibacl.ErrDenied
	if code, body := n.raw("POST", api.PathChange, strings.NewReader(change), "application/json", amy); code != 403 || !strings.Contains(body, api.CodeDenied) {
		t.Errorf("denied change = %d %s, want 403 DENIED", code, body)
	}
}
