package replica

import (
	"slices"
	"testing"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// A member keeps an edit as unshared until a Settled message from the DC covers that edit. A message for the previous
// edit is not enough.
func TestSettled_KeepsLaterEditUnshared(t *testing.T) {
	for _, via := range []string{"patch", "snapshot"} {
		t.Run(via, func(t *testing.T) {
			s := newTestCluster(t, &datadriven.TestData{})
			all := []datadriven.CmdArg{{Key: "1"}, {Key: "2"}, {Key: "3"}}
			store := func() {
				s.run(&datadriven.TestData{Cmd: "stored", CmdArgs: all})
				s.deliver(nil)
			}
			edit := func(id string) {
				op := cib.Op{Kind: cib.Create, Path: "/cib/configuration/resources", XML: `<primitive id="` + id + `" class="lsb" type="x"/>`}
				s.step(1, Submit{txn.Request{ID: id, Ops: []cib.Op{op}}})
			}
			settle := func() Unshared {
				s.step(1, Tick{})
				s.deliver(nil)
				return s.cores[2].Unshared()
			}
			s.install(&datadriven.TestData{CmdArgs: all})
			store()
			edit("a")
			s.deliver(nil)
			store()
			edit("b")
			if via == "snapshot" {
				s.deliver(map[uint32]bool{2: true})
				s.step(1, Receive{2, Message{Kind: Fetch, Ballot: s.view.Ballot, Seq: s.cores[2].seq}})
			}
			s.deliver(nil)
			if got := settle(); !slices.ContainsFunc(got, func(p UnsharedPatch) bool { return slices.Contains(p.IDs, "b") }) {
				t.Errorf("unshared edits before b is stored = %v, want b\n%s", got, &s.log)
			}
			store()
			if got := settle(); len(got) > 0 {
				t.Errorf("unshared edits after b is stored = %v, want none\n%s", got, &s.log)
			}
		})
	}
}
