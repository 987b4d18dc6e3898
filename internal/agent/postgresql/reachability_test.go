package postgresql

import "testing"

func TestAdmitsRemoteClient(t *testing.T) {
	for rules, want := range map[string]bool{
		"host all all samenet scram-sha-256":                      true,
		"hostssl a, b \"c d\" 10.0.0.0/8 cert # note":             true,
		"host all all 10.0.0.0 255.0.0.0 md5":                     true,
		"local all all peer\nhost all \\\n all .example.com md5":  true,
		"host all all 10.0.0.0 255.0.0.0 reject":                  false,
		"host a, b all all reject":                                false,
		"# host all all samenet trust":                            false,
		"host all all 127.0.0.1/32 md5\nhost all all ::1/128 md5": false,
		"host all all samehost trust":                             false,
		"host replication all 10.0.0.0/8 md5":                     false,
		"host replication,postgres agent 10.0.0.1/32 md5":         false,
	} {
		if got := AdmitsRemoteClient(rules, "agent"); got != want {
			t.Errorf("AdmitsRemoteClient(%q) = %t, want %t", rules, got, want)
		}
	}
}
