package controller_test

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

// The actions of a live migration on a remote node use the old connection, so they must end before the connection moves.
func TestRemote_LiveMigrationSurvivesMoveOfConnection(t *testing.T) {
	for _, c := range []struct {
		from, to string
		slow     string // an action that is in progress when the connection is told to move
		together bool   // one change moves both
	}{
		{from: "far", to: "n1", together: true},
		{from: "far", to: "n1", together: true, slow: "vm_migrate_from_0"},
		{from: "far", to: "n1", slow: "vm_migrate_to_0"},
		{from: "far", to: "n1", slow: "vm_migrate_from_0"},
		{from: "far", to: "n1", slow: "vm_stop_0"},
		{from: "n1", to: "far", together: true},
		{from: "n1", to: "far", slow: "vm_migrate_to_0"},
		{from: "n1", to: "far", slow: "vm_migrate_from_0"},
	} {
		s := newSimCluster(t, 3, fenceDevice+primitive("far", "remote")+primitive("vm", "Dummy", "allow-migrate=true"),
			prefers("f", "n3", 50)+prefers("far", "n2", 50)+prefers("vm", c.from, 100))
		s.up["far"] = true
		s.view()
		s.pass(time.Minute)
		s.drainLog()
		moveVM := cib.Op{Kind: cib.Modify, XML: "<constraints>" + prefers("vm", c.to, 1000) + "</constraints>"}
		moveConnection := cib.Op{Kind: cib.Modify, XML: "<constraints>" + prefers("far", "n3", 1000) + "</constraints>"}
		s.slow[c.slow] = true
		if c.together {
			s.change(moveVM, moveConnection)
		} else {
			s.change(moveVM)
			s.pass(time.Second)
			s.change(moveConnection)
		}
		s.pass(time.Second)
		clear(s.slow)
		for _, finish := range s.pending {
			finish()
		}
		s.pass(time.Minute)
		log := s.drainLog()
		if strings.Contains(log, "fence far") || strings.Contains(log, "vm_start") || s.where("vm") != c.to || !strings.Contains(log, "n3 far_monitor") {
			t.Errorf("%+v: vm runs on %q after %s; want two live migrations", c, s.where("vm"), log)
		}
	}
}

// These constraints make the live migration wait for the connection, so the connection must not wait for the migration.
func TestRemote_StandbyWithMigrationAfterConnectionEnds(t *testing.T) {
	for _, order := range []string{`first="far" then="vm"`, `first="vm" then="app"`} {
		s := newSimCluster(t, 3, fenceDevice+primitive("far", "remote")+primitive("vm", "Dummy", "allow-migrate=true")+primitive("app", "Dummy"),
			prefers("f", "n3", 50)+prefers("far", "n2", 50)+prefers("vm", "n2", 100)+prefers("app", "n2", 100)+
				prefers("vm", "far", 50)+prefers("app", "far", 50)+`<rsc_order id="o" `+order+`/>`)
		s.up["far"] = true
		s.view()
		s.pass(time.Minute)
		s.drainLog()
		s.change(cib.Op{Kind: cib.Modify,
			XML: `<nodes><node id="2"><instance_attributes id="s"><nvpair id="s1" name="standby" value="on"/></instance_attributes></node></nodes>`})
		s.pass(time.Minute)
		if log := s.drainLog(); s.where("vm") != "far" || s.where("app") != "far" || strings.Contains(log, "fence") {
			t.Errorf("%s: vm runs on %q and app on %q after %s; want both on far", order, s.where("vm"), s.where("app"), log)
		}
	}
}
