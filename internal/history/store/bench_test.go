package store

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/history"
)

// BenchmarkChange measures the cost of recording one change of a typical configuration while a script makes a hundred
// changes per second. At that rate, Run writes each change as a batch of its own.
func BenchmarkChange(b *testing.B) {
	w := Open(paths.Root(b.TempDir()), history.DefaultLimit)
	var resources strings.Builder
	for i := range 20 {
		fmt.Fprintf(&resources, `<primitive id="r%d" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="r%d-m" `+
			`interval="10s" name="monitor"/></operations></primitive>`, i, i)
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/><resources>` +
		resources.String() + `</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		b.Fatal(err)
	}
	var r history.Recorder
	at := day.UnixMilli()
	for b.Loop() {
		at += 10
		next, err := txn.Apply(doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: fmt.Sprintf(`<nodes><node id="1" uname="n%d"/></nodes>`, at)}}}, "")
		if err != nil {
			b.Fatal(err)
		}
		w.Add(r.Document(doc, next, history.Attribution{At: at, User: "root", Command: "pcs x", Diff: cib.Diff(doc, next)})...)
		w.SaveCIB(next, at)
		w.writeQueued()
		if w.written > maxFileBytes/4 {
			w.cleanUp(day)
		}
		doc = next
	}
}
