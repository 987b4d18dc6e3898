package connection

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/remote/wire"
)

func TestCore_CountsFailuresOfRemoteMonitor(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><op_defaults><meta_attributes id="d">
		<nvpair id="p" name="failure-threshold" value="3"/></meta_attributes></op_defaults></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	k := newFixture(t)
	k.up(1)
	k.core.Document(k.now, doc)
	monitor := op(ophistory.Monitor, 10000)
	monitor.TransitionKey, monitor.Attrs = "1:2:0:u", []value.Attr{{Name: "CRM_meta_failure_threshold", Value: "3"}}
	for _, e := range k.core.Do(k.now, monitor) {
		if s, ok := e.(Send); ok && wire.Int(s.Message, wire.CallOpt)&wire.ChangesOnly != 0 {
			t.Error("the monitor was ordered with ChangesOnly, want every result")
		}
	}
	got := ""
	for _, rc := range []int{0, 0, 1, 0, 1, 1, 1, 1, 0} {
		mark := "."
		for _, e := range k.result(1, 5, monitor, rc) {
			switch e := e.(type) {
			case Report:
				mark = "R"
			case Tolerated:
				if mark = "T"; e.Result.Op.Node != "r1" {
					t.Errorf("tolerated failure on node %q, want r1", e.Result.Op.Node)
				}
			}
		}
		got += mark
	}
	if want := "R.T.TTR.R"; got != want {
		t.Errorf("reported (R) and tolerated (T) results = %s, want %s", got, want)
	}
}
