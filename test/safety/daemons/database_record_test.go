package daemons

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/store"
)

// An update of a database's confirmed position is durable, and has no other effect.
func TestCIB_ConfirmedPositionIsNoConfigurationChange(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		name, file := dbrecord.Name("db"), filepath.Join(s.dir, "record.xml")
		write := func(options, text string) {
			check(os.WriteFile(file, fmt.Appendf(nil, `<nvpair id=%q name=%[1]q value=%q/>`, name, text), 0o600))
			s.must("node2", "cibadmin "+options+" -x "+file)
			time.Sleep(30 * time.Second)
		}
		effects := func() string {
			root := s.node(s.currentDC()).Root()
			archived, _ := filepath.Glob(filepath.Join(root.CIBDir(), "*.raw"))
			doc, err := cib.Parse([]byte(s.must("node1", "cibadmin -Q")))
			check(err)
			return fmt.Sprintln(doc.Version().Epoch, doc.Base().Digest, cib.Value(doc.Root(), "cib-last-written"), archived,
				s.must("node1", "pcs history"))
		}
		logLines := func() int {
			s.trace.mu.Lock()
			defer s.trace.mu.Unlock()
			return bytes.Count(s.trace.text.Bytes(), []byte(" level=")) - bytes.Count(s.trace.text.Bytes(), []byte(" level=DEBUG"))
		}
		write("--create --xpath //cluster_property_set", "generation=1")
		before, logged := effects(), logLines()
		const latest = "generation=1 confirmed=0/20"
		write("--replace", "generation=1 confirmed=0/10")
		write("--replace", latest)
		if after := effects(); after != before || logLines() != logged {
			s.fatalf("the updates have logged %d lines, and changed\n%s\nto\n%s", logLines()-logged, before, after)
		}

		for _, member := range s.memberNames() {
			s.powerOff(s.node(member))
			if data, err := store.Newest(s.node(member).Root().CIBDir()); !bytes.Contains(data, []byte(latest)) {
				s.fatalf("the disk of %s lacks %q: %v\n%s", member, latest, err, data)
			}
		}
		for _, member := range s.memberNames() {
			s.boot(s.node(member))
		}
		s.awaitSettled()
		s.expectOutput("node3", "cibadmin -Q", latest)
	})
}
