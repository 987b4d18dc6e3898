package main

import (
	"path"

	"gpcs/internal/sandbox"
)

// The fencing of two nodes with a witness, after "pcs cluster protect" without and with --fast.
const (
	protected     = "protect"
	protectedFast = "fast"
)

const witness = "node3"

var pairSetups = []setup{{stackGPCS, tokenDefault, protected}, {stackGPCS, tokenDefault, protectedFast}}

func (s setup) isPair() bool { return s.fencing == protected || s.fencing == protectedFast }

// hasBMC reports whether the cluster fences through BMCs.
func (s setup) hasBMC() bool { return s.fencing != unfenced && !s.isPair() }

// pairCell names a cell of the protected pair. A power loss is its only fault.
func pairCell(s setup, service string) string { return path.Join("pair", s.fencing, service) }

// measurePairs measures a power loss in the protected pair. Pacemaker has no such cells, because the watchdog of a sandbox
// node is a named pipe, and sbd needs a device.
func (b *benchmark) measurePairs() {
	for _, s := range pairSetups {
		b.measureSetup(s)
		if cell := databaseCell(s, powerLoss); b.selected(cell) {
			b.results.fail(cell, b.measureDatabase(s, powerLoss))
		}
	}
}

// protect runs "pcs cluster protect" if the cluster is a pair.
func (c *cluster) protect() error {
	if !c.isPair() {
		return nil
	}
	command := "pcs cluster protect --yes --witness " + witness + " -u hacluster -p " + sandbox.Password
	if c.fencing == protectedFast {
		command += " --fast"
	}
	return c.run(c.Nodes()[0], command)
}

func (b *benchmark) pairTable() *table {
	t := &table{results: &b.results, header: []string{"Command", "Web site", "PostgreSQL"}}
	for _, s := range pairSetups {
		t.text(labels[s.fencing])
		t.figure(seconds, failoverCell(s, powerLoss))
		t.figure(seconds, databaseCell(s, powerLoss))
		t.endRow()
	}
	return t
}
