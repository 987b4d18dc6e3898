package protect

import (
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/conf"
)

func TestDecide_ReplacesAWitnessThatDoesNotVote(t *testing.T) {
	for _, c := range []struct {
		name    string
		witness Witness
		want    []string
	}{
		{"reinstalled", Witness{Name: "q", Address: "q", IsReinstalled: true},
			[]string{"log in again", "set up the qnetd server", "check that", "add the witness"}},
		{"another host", Witness{Name: "r", Address: "192.0.2.9"},
			[]string{"log in, and", "set up the qnetd server", "check that", "replace the quorum device q"}},
	} {
		w := newWorld(2)
		w.storeWitness(2)
		for i := range w.Nodes {
			w.Nodes[i].State.Device = &api.QuorumDevice{Config: api.QuorumDeviceConfig{Host: "q:5403"}}
		}
		w.Witness = c.witness
		plan, err := Decide(w.facts(t))
		if err != nil || len(plan.Steps) < len(c.want) {
			t.Fatalf("%s: Decide = %+v, %v, want the steps %q", c.name, plan, err, c.want)
		}
		for i, want := range c.want {
			if got := plan.Steps[i].Description; !strings.HasPrefix(got, want) {
				t.Errorf("%s: step %d is %q, want %q", c.name, i+1, got, want)
			}
		}
		if got, want := w.Witness.IsUsedBy(w.Nodes[0]), c.witness.Name == "q"; got != want {
			t.Errorf("%s: IsUsedBy = %v, want %v", c.name, got, want)
		}
	}
}

func TestWitness_ApplyToKeepsTheOtherOptions(t *testing.T) {
	c, _ := WithWitness(newWorld(2).Nodes[0].Corosync, "q")
	c.UpdateDevice(conf.DeviceChange{ModelOpts: map[string]string{"port": "5404", "tie_breaker": "highest"}})
	for witness, want := range map[Witness]string{{Name: "q", Address: "192.0.2.8"}: "q 5404 highest",
		{Name: "r", Address: "192.0.2.9"}: "192.0.2.9  highest"} {
		next, err := witness.ApplyTo(c.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		options := next.Device().ModelOpts
		if got := options["host"] + " " + options["port"] + " " + options["tie_breaker"]; got != want {
			t.Errorf("%+v.ApplyTo gives the host, port and tie breaker %q, want %q", witness, got, want)
		}
	}
}
