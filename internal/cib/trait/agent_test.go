package trait

import (
	"strings"
	"testing"
)

func TestHas_Scope(t *testing.T) {
	for _, c := range []struct {
		agent  Agent
		traits Set
		want   bool
	}{
		{IPaddr2, Stateless, true},
		{IPaddr2, Storage, false},
		{IPaddr2, Storage | VirtualIP, true},
		{Agent{}, ^Set(0), false},
		{Agent{"ocf", "heartbeat", "unknown"}, ^Set(0), false},
		// A copy under another provider may have data.
		{Agent{"ocf", "local", "nginx"}, Stateless, false},
		{Agent{"ocf", "unit", "caddy"}, Stateless, false},
		{Agent{"systemd", "", "nginx@site.service"}, Stateless, true},
		{Agent{"systemd", "", "Dummy"}, Stateless, false},
		{Agent{"ocf", "local", "drbd"}, SwitchoverTested, false},
		{Agent{"ocf", "local", "drbd"}, ReplicatedDevice, true},
		{Agent{"systemd", "", "drbd"}, ReplicatedDevice, false},
		{Agent{"systemd", "", "drbd"}, StopsAfterUsers, true},
		{Agent{"ocf", "local", "pgsqlms"}, StopsBeforeDeletion, true},
		{PostgreSQL, StopsBeforeDeletion, true},
		{Agent{"systemd", "", "postgresql"}, ^Set(0), false},
		{Agent{"ocf", "local", "postgresql"}, ^Set(0), false},
		{LVMActivate, Intrusive, true},
		{Agent{"ocf", "local", "HealthFan"}, ReportsHealth, true},
		{Agent{"ocf", "pacemaker", "HealthFan"}, Stateless, false},
	} {
		if got := c.agent.Has(c.traits); got != c.want {
			t.Errorf("%v.Has(%#x) = %v, want %v", c.agent, c.traits, got, c.want)
		}
	}
}

// A trait that lets gpcs skip a precaution must not apply to an unknown agent that has the same type.
func TestScopes_ExcludeTraitsThatSkipPrecautions(t *testing.T) {
	if wide := (anyProvider | anyClass) & (Stateless | SwitchoverTested | DemotionRestarts | HarmlessProbe); wide != 0 {
		t.Errorf("the traits %#x apply to other providers, want none", wide)
	}
}

func TestTable_RowsAreConsistent(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range table {
		name := r.origin + ":" + r.name
		switch {
		case seen[name]:
			t.Errorf("%s has two rows", name)
		case (r.origin == family) != strings.HasSuffix(r.name, "*"):
			t.Errorf("%s: exactly the families must end with an asterisk", name)
		case (r.origin == family || r.origin == other) && (r.traits&^(anyProvider|anyClass) != 0 || r.details != nil):
			t.Errorf("%s has a trait or details that need a provider", name)
		case r.traits&VirtualIP != 0 && (r.details == nil || r.details.AddressParameter == ""):
			t.Errorf("%s is a virtual IP without an address parameter", name)
		case r.traits&ChecksConnectivity != 0 && (r.details == nil || r.details.Attribute == ""):
			t.Errorf("%s checks the connectivity, but has no attribute", name)
		}
		seen[name] = true
	}
}

func TestNodeAttribute_DefaultsDependOnType(t *testing.T) {
	for _, c := range []struct {
		agent  Agent
		params map[string]string
		want   string
	}{
		{Ping, nil, "pingd"},
		{Ping, map[string]string{"name": "gateway"}, "gateway"},
		{Agent{"ocf", "local", "ping"}, nil, "pingd"},
		{Ethmonitor, map[string]string{"interface": "eth0"}, "ethmonitor-eth0"},
		{Attribute, nil, "opa-r1"},
		{Filesystem, map[string]string{"name": "data"}, ""},
	} {
		if got := c.agent.NodeAttribute("r1", func(name string) string { return c.params[name] }); got != c.want {
			t.Errorf("%v.NodeAttribute(r1, %v) = %q, want %q", c.agent, c.params, got, c.want)
		}
	}
}
