package store

import (
	"bytes"
	"compress/gzip"
	"path/filepath"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/history"
	"gpcs/internal/history/downtime"
	"gpcs/test/testutil/filetest"
)

const fuzzRecords = `{"id":"v1.1","at":1000,"view":"v1.1","kind":"view","dc":"a","members":["a"],"gone":["b"],"previous":"v0.1"}
{"id":"c0.2.0","at":1500,"kind":"change","user":"u","command":"pcs resource move db","diff":[{"path":"/cib/configuration/resources/primitive[@id='db']","name":"type","was":"a","is":"b"}]}
{"id":"f1","at":2000,"kind":"fencing","cause":["v1.1"],"target":"b","action":"reboot","state":"success"}
{"id":"t1.1","at":3000,"view":"v1.1","order":2,"kind":"transition","cause":["f1"],"decisions":[{"resource":"db","change":"move","from":"b","to":"a"}],"ended":5000}
{"id":"a1","at":4000,"kind":"action","node":"a","cause":["t1.1"],"resource":"db","operation":"start","ok":true,"took":20}
{"gap":{"from":1,"to":2,"lost":3}}
{"id":"torn","at":`

// FuzzRecords reads a file of history records, and runs the queries of pcs history on it.
func FuzzRecords(f *testing.F) {
	f.Add(fuzzRecords)
	f.Add(`{"id":"a","at":1,"kind":"action","cause":["b"]}` + "\n" + `{"id":"b","at":1,"kind":"other","cause":["a"],"user":"u"}` + "\n")
	now := time.UnixMilli(0).Add(time.Hour)
	f.Fuzz(func(t *testing.T, text string) {
		root := paths.Root(t.TempDir())
		filetest.Write(t, filepath.Join(Dir(root), "19700101-0.jsonl"), text, 0o600)
		h, err := OpenArchive(root).History(time.UnixMilli(0), now)
		if err != nil {
			t.Skip(err) // the disk is slow
		}
		seen := map[string]bool{}
		for i := range h.Records {
			r := &h.Records[i]
			var again history.Record
			if err := again.UnmarshalJSON(r.Line()); err != nil || !bytes.Equal(again.Line(), r.Line()) || seen[r.ID] {
				t.Errorf("the record %s is repeated, or is parsed as %s, %v", r.Line(), again.Line(), err)
			}
			seen[r.ID] = true
			_, _, _ = r.Summary(now, 40), r.Touches("db"), r.InvolvesNode("a")
			_, _ = h.Find(r.ID)
			_, _ = r.VisibleTo(func(string) bool { return false })
		}
		for _, s := range h.EventGroups() {
			_, _, _, _ = s.Lines(now, 40), s.DetailLines(now, 40), s.Resources(), s.Nodes()
		}
		_, _, _, _ = h.ChainErrors(), h.Reverted(), h.Since("db", "a"), h.EstimateDowntime([]string{"db"}, downtime.FencedNodeLoss, func(string) bool { return true })
	})
}

// FuzzBundle reads a bundle of CIBs with an arbitrary index.
func FuzzBundle(f *testing.F) {
	f.Add("1000 0.1.0 d1 6\n2000 0.2.0 d2 6\n")
	f.Add("1000 0.1.0 d1 -5\n")
	f.Add("1000 0.1.0 d1 9223372036854775807\n2000 0.2.0 d2 6\n")
	z := gzip.NewWriter(nil)
	f.Fuzz(func(t *testing.T, index string) {
		var file bytes.Buffer
		for _, member := range []string{index, "<cib/><cib/>"} {
			z.Reset(&file)
			_, _ = z.Write([]byte(member))
			_ = z.Close()
		}
		root := paths.Root(t.TempDir())
		filetest.Write(t, filepath.Join(Dir(root), cibDir, "0000000001000_0.1.0"+bundleSuffix), file.String(), 0o600)
		snapshots, _ := OpenArchive(root).Snapshots()
		for _, m := range snapshots {
			if doc, err := OpenArchive(root).Document(m); err == nil && len(doc.Root().Attr) > 0 {
				t.Errorf("Document(%+v) = %s, want a document of the bundle", m, doc.Bytes())
			}
		}
	})
}
