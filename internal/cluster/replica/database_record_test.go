package replica

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/txn"
)

// command parses one line of a script.
func command(t *testing.T, line string) *datadriven.TestData {
	name, args, err := datadriven.ParseLine(line)
	if err != nil {
		t.Fatal(err)
	}
	return &datadriven.TestData{Cmd: name, CmdArgs: args}
}

// settle delivers all messages and completes all writes. The writes of the nodes in full fail.
func (s *testCluster) settle(full ...uint32) {
	s.deliver(nil)
	for _, id := range s.view.IDs() {
		ev := Stored{N: s.stores[id].N}
		if slices.Contains(full, id) {
			ev.Err = "disk full"
		}
		s.step(id, ev)
	}
	s.deliver(nil)
}

func (s *testCluster) writeRecord(node uint32, text string) {
	s.step(node, Submit{txn.Request{ID: text, Ops: []cib.Op{{Kind: cib.Modify, XML: fmt.Sprintf(
		`<crm_config><cluster_property_set id=%q><nvpair id=%q name=%[2]q value=%q/></cluster_property_set></crm_config>`,
		dbrecord.SetID, dbrecord.Name("db"), text)}}}})
}

func (s *testCluster) expectAnswer(id string, wantOK bool) {
	s.t.Helper()
	_, answer, found := strings.Cut(s.log.String(), " answers "+id+": ")
	if !found || strings.HasPrefix(answer, "error") == wantOK {
		s.t.Errorf("request %q: want an answer with success=%t, got:\n%s", id, wantOK, &s.log)
	}
}

func TestRecord_NeedsDisksOfHalfOfAllNodes(t *testing.T) {
	for _, c := range []struct {
		cluster, view string
		full          []uint32
		wantOK        bool
	}{
		{"nodes=3", "1 2 3", []uint32{3}, true},
		{"nodes=3", "1 3", nil, true},
		{"nodes=3", "1 3", []uint32{3}, false},
		{"nodes=3", "3 1", []uint32{3}, false},
		{"nodes=4", "1 2 3", []uint32{3}, true},
		{"nodes=5", "1 2 3", []uint32{3}, false},
		{"nodes=5", "1 2 3 4", []uint32{3, 4}, false},
		{"nodes=2 device_votes=1", "1", nil, true},
		{"nodes=2 device_votes=1", "1 2", []uint32{2}, true},
		{"nodes=2 two_node", "1 2", []uint32{2}, true},
		{"nodes=4 device_votes=1", "1 2", []uint32{2}, false},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			s := newTestCluster(t, command(t, "cluster "+c.cluster))
			s.run(command(t, "view "+c.view))
			s.settle()
			// The first write reveals the failure. The third is a repetition, as after a change of the DC.
			for _, text := range []string{"generation=1", "generation=2", "generation=1"} {
				s.log.Reset()
				s.writeRecord(1, text)
				s.settle(c.full...)
				s.expectAnswer(text, c.wantOK)
			}
			s.step(1, Submit{txn.Request{ID: "edit", Ops: []cib.Op{cib.NewEpoch()}}})
			s.settle(c.full...)
			s.expectAnswer("edit", true)
		})
	}
}

// replaceRecord writes a record as the agent does. The request's ID is the new text.
func (s *testCluster) replaceRecord(node uint32, old, text string) {
	name := dbrecord.Name("db")
	s.log.Reset()
	s.step(node, Submit{txn.Request{ID: text, Ops: []cib.Op{{Kind: cib.Replace,
		Path: "/cib/configuration/crm_config/cluster_property_set/" + dbrecord.Selector(name, old),
		XML:  fmt.Sprintf(`<nvpair id=%q name=%[1]q value=%q/>`, name, text)}}}})
}

// newPair returns a pair with a quorum device that has stored a record.
func newPair(t *testing.T, record string) *testCluster {
	s := newTestCluster(t, command(t, "cluster nodes=2 device_votes=1"))
	s.run(command(t, "view 1 2"))
	s.settle()
	s.cores[1].view.Level = dbrecord.NonceLevel
	s.writeRecord(1, record)
	s.settle()
	return s
}

func TestRecord_NeedsBothDisksOrSwappedNonce(t *testing.T) {
	const old = "generation=1 nonce=4-a"
	// Each fault gets the write, and decides when it is submitted.
	faults := map[string]func(s *testCluster, write func()){
		"absent peer": func(s *testCluster, write func()) {
			s.run(command(t, "view 1"))
			s.settle()
			write()
			s.settle()
		},
		"peer lost after the DC has applied the write": func(s *testCluster, write func()) {
			write()
			s.run(command(t, "view 1"))
			s.settle()
			s.settle()
		},
		"failed disk": func(s *testCluster, write func()) {
			write()
			s.settle(2)
		},
	}
	for next, fitsOneDisk := range map[string]bool{
		"generation=2 nonce=4-a":                false,
		"generation=2 nonce=4-b":                false, // a renewal, whose swap follows the write
		"generation=2":                          false,
		"generation=2 nonce=5-b":                true,
		"overrides=1 generation=2":              true,
		"generation=1 nonce=4-a confirmed=0/10": true,
	} {
		for name, fault := range faults {
			t.Run(next+", "+name, func(t *testing.T) {
				s := newPair(t, old)
				fault(s, func() { s.replaceRecord(1, old, next) })
				s.expectAnswer(next, fitsOneDisk)
			})
		}
		t.Run(next, func(t *testing.T) {
			s := newPair(t, old)
			s.replaceRecord(1, old, next)
			s.settle()
			s.expectAnswer(next, true)
		})
	}
}

func TestRecord_FirstNonceNeedsAllNodesAtItsLevel(t *testing.T) {
	const old, next = "generation=1", "generation=2 nonce=1-a"
	for _, c := range []struct {
		view   string
		level  int
		wantOK bool
	}{
		{"1 2", dbrecord.NonceLevel, true},
		{"1 2", dbrecord.NonceLevel - 1, false},
		{"1", dbrecord.NonceLevel, false},
	} {
		s := newPair(t, old)
		s.run(command(t, "view "+c.view))
		s.settle()
		s.cores[1].view.Level = c.level
		s.replaceRecord(1, old, next)
		s.settle()
		s.expectAnswer(next, c.wantOK)
		if got := s.cores[1].RequiredLevel(); (got == dbrecord.NonceLevel) != c.wantOK {
			t.Errorf("%+v: RequiredLevel() = %d, want %d only if the nonce is stored", c, got, dbrecord.NonceLevel)
		}
	}
}

func TestRecord_PositionSurvivesReplacementOfCIB(t *testing.T) {
	const latest = "generation=1 confirmed=0/20"
	s := newTestCluster(t, command(t, "cluster nodes=2 device_votes=1"))
	enter := func(members string) {
		s.run(command(t, "view "+members))
		s.settle()
	}
	enter("1 2")
	s.writeRecord(1, "generation=1 confirmed=0/10")
	s.settle()
	before := s.cores[1].doc
	enter("1")
	s.writeRecord(1, latest)
	s.settle()
	enter("2 1") // with the CIB of node 2
	for id, disk := range s.stores {
		if got := dbrecord.Text(disk.Doc, dbrecord.Name("db")); got != latest {
			t.Errorf("node %d has stored %q, want %q", id, got, latest)
		}
		if configChanged(before, disk.Doc) {
			t.Errorf("node %d has stored version %s, want the epoch of %s", id, disk.Doc.Version(), before.Version())
		}
	}
	if strings.Contains(s.log.String(), " gives ") {
		t.Errorf("a lost change is reported:\n%s", &s.log)
	}
}
