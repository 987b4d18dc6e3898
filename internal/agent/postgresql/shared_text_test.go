package postgresql

import "testing"

func TestSharedText_MergeKeepsOwnLines(t *testing.T) {
	rule := func(address string) string {
		return "host replication,postgres gpcs_replication " + address + " scram-sha-256" + Marker
	}
	include := "include_if_exists = '/agent.conf'" + Marker
	for name, c := range map[string]struct{ source, current, want string }{
		"same own lines": {"a = 1\nlisten_addresses = 'x'\nb = 2", "listen_addresses = 'x'\n", "a = 1\nlisten_addresses = 'x'\nb = 2"},
		"only on source": {"Listen_Addresses 'x'\na = 1\n", "#listen_addresses = 'localhost'\n", "a = 1\n"},
		"precedence": {"include_dir 'conf.d'\na = 1", "ssl_key_file = 'k'\ninclude_dir 'conf.d'\nlisten_addresses='y'\n" + include,
			"ssl_key_file = 'k'\ninclude_dir 'conf.d'\na = 1\nlisten_addresses='y'\n" + include},
		"rules":    {rule("a") + "host all all all reject\n", rule("b") + "local all all peer\n", rule("b") + "host all all all reject\n"},
		"recovery": {"recovery_target_time = 't'\nprimary_conninfo = 'a'\n", "recovery_min_apply_delay = 1h", "recovery_min_apply_delay = 1h\n"},
	} {
		text := SharedText{}
		if got := text.Merge(c.source, c.current); got != c.want || text.Shared("a.conf", got) != text.Shared("a.conf", c.source) {
			t.Errorf("%s: Merge = %q, want %q", name, got, c.want)
		}
	}
}

func TestSharedText_OrderMattersExceptForAlterSystem(t *testing.T) {
	for name, want := range map[string]bool{"/d/postgresql.auto.conf": true, "/d/pg_hba.conf": false} {
		if got := (SharedText{}).Shared(name, "# note\na = 1\nb = 2\n") == (SharedText{}).Shared(name, "b = 2\n\n a = 1"); got != want {
			t.Errorf("%s: the texts are equal = %v, want %v", name, got, want)
		}
	}
}
