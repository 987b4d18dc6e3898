package library

import "testing"

func TestCommandLine_DescribesIncompleteCalls(t *testing.T) {
	for _, tc := range []struct{ name, params, want string }{
		{"resource.ban", `{"resource_id":"db","node":"n1","master":true}`, "pcs resource ban db n1 --promoted"},
		{"resource.create", `{"resource_agent_name":"Dummy","instance_attributes":{"a":"b c","password":"secret"}}`,
			"pcs resource create Dummy 'a=b c' password=******"},
		{"tag.create", `{"tag_id":[]}`, "pcs tag create"},
		{"cluster.setup", `{"cluster_name":"c","nodes":[{"name":"a","addrs":["::1"]},{"name":"b"}],"start":true,
			"wait":true,"link_list":[{"mcastport":5406}],"totem_options":{"token":3000}}`,
			"pcs cluster setup c a addr=::1 b transport knet link mcastport=5406 totem token=3000 --start --wait"},
		{"cluster.stop", `{"nodes":5}`, ""},
		{"resource.relations", `{"resource_id":"db"}`, ""},
		{"resource_agent.get_agents_list", `{}`, ""},
	} {
		if got, ok := CommandLine(parseCall(t, tc.name, tc.params)); got != tc.want || ok != (tc.want != "") {
			t.Errorf("CommandLine(%s %s) = %q, %v, want %q", tc.name, tc.params, got, ok, tc.want)
		}
	}
}
