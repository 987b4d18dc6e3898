package decisions_test

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
	"gpcs/internal/status/replication/replicationtest"
)

func TestWhy_ReplacedPAFPrimaryIsRebuiltFirst(t *testing.T) {
	for _, test := range []struct {
		agent, attribute, score string
		wantRebuild             bool
	}{
		{"pgsqlms", "replaced-master-db", "1001", true},
		{"pgsqlms", "master-db", "1001", true},
		{"pgsqlms", "master-db", "1000", false},
		{"Stateful", "replaced-master-db", "1001", false},
	} {
		c := replicationtest.Healthy()
		c.Nodes[2] = replicationtest.Node{Offline: true}
		doc, err := cib.Parse([]byte(strings.NewReplacer(`provider="gpcs" type="postgresql"`, `provider="heartbeat" type="`+test.agent+`"`,
			`<node id="3" uname="n3"/>`, `<node id="3" uname="n3"><instance_attributes id="a"><nvpair id="b" name="`+test.attribute+
				`" value="`+test.score+`"/></instance_attributes></node>`).Replace(string(c.CIB().Bytes()))))
		if err != nil {
			t.Fatal(err)
		}
		saved, err := model.UnpackConfiguration(doc, now.Unix())
		if err != nil {
			t.Fatal(err)
		}
		wantHint := test.wantRebuild && test.attribute == "master-db"
		if hint := remedy.StartHintForPrimary(saved, "n3.example.com"); (hint != "") != wantHint || remedy.StartHintForPrimary(saved, "n2") != "" {
			t.Errorf("%+v: the hint for n3 is %q, want one: %v, and none for n2", test, hint, wantHint)
		}
		why, problems := explanations(t, doc, "n3")
		for _, got := range []string{why, problems} {
			if strings.Contains(got, "only then run: pcs cluster start n3") != test.wantRebuild || !strings.Contains(got, "pcs cluster start n3") {
				t.Errorf("%+v: got\n%s", test, got)
			}
		}
	}
}
