package main

import (
	"fmt"
	"io"
	"strings"
)

// labels holds the text that the tables show for the parts of a cell's name.
var labels = map[string]string{
	powerLoss: "Power loss", partition: "Partition", plannedMove: "Planned move",
	tokenDefault: "default", tokenLong: "30 s",
	unfenced: "none", fencingAgent: "`fence_ipmilan`", fencingBuiltin: "built-in IPMI",
	protected: "`pcs cluster protect`", protectedFast: "`pcs cluster protect --fast`",
	stackKeepalived: "keepalived", stackPatroni: "Patroni", stackPatroniShortest: "Patroni, shortest timeouts",
	redundancy: "From the old primary's boot to full redundancy",
}

// Format strings for a table cell, which shows a median and a maximum.
const (
	seconds      = "%.2f s (%.2f)"
	milliseconds = "%.0f ms (%.0f)"
	mebibytes    = "%.1f MiB (%.1f)"
	percentage   = "%.3f%% (%.3f)"
)

const notRun = "not run"

// table is a Markdown table that omits the rows in which nothing was measured.
type table struct {
	results *results
	header  []string
	rows    [][]string
	pending []string // the cells of the current row
	used    bool     // the current row has a measured or failed cell
}

func (t *table) text(cells ...string) { t.pending = append(t.pending, cells...) }

// figure adds the median and the maximum of a key to the current row.
func (t *table) figure(format, key string) {
	s := t.results.summarize(key)
	t.used = t.used || s.failed || s.count > 0
	switch hung := t.results.summarize(key + "/" + quantityHung).count; {
	case s.failed:
		t.text("**failed**")
	case s.count == 0:
		t.text(notRun)
	case hung > 0:
		t.text(fmt.Sprintf(format+", **a client hung** in %d of %d rounds", s.median, s.maximum, hung, s.count))
	default:
		t.text(fmt.Sprintf(format, s.median, s.maximum))
	}
}

// ratio adds the quotient of two medians to the current row.
func (t *table) ratio(dividendKey, divisorKey string) {
	dividend, divisor := t.results.summarize(dividendKey), t.results.summarize(divisorKey)
	if dividend.valid() && divisor.valid() {
		t.text(fmt.Sprintf("%.2f", dividend.median/divisor.median))
	} else {
		t.text("n/a")
	}
}

func (t *table) endRow() {
	if t.used {
		t.rows = append(t.rows, t.pending)
	}
	t.pending, t.used = nil, false
}

func (t *table) print(w io.Writer, heading string) {
	if len(t.rows) == 0 {
		return
	}
	fmt.Fprintf(w, "\n### %s\n\n| %s |\n|%s\n", heading, strings.Join(t.header, " | "), strings.Repeat(" --- |", len(t.header)))
	for _, row := range t.rows {
		fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | "))
	}
}

func (b *benchmark) printTables(w io.Writer) {
	b.failoverTable().print(w, "Failover time")
	b.databaseTable().print(w, "Time without writes to PostgreSQL")
	b.pgbenchTable().print(w, "Power loss of a PostgreSQL primary under pgbench")
	b.pairTable().print(w, "Outages in a pair with a witness")
	b.checkTable().print(w, "Time to follow a failed check")
	b.crashTable().print(w, "Time to recover a killed nginx")
	b.workloadTable().print(w, "Resource starts and commands")
	b.idleTable().print(w, "Idle cost of a node")
}

func (b *benchmark) failoverTable() *table {
	t := &table{results: &b.results, header: []string{"Event", "Fencing", "Token", "gpcs", "Pacemaker", "keepalived", "Pacemaker / gpcs"}}
	for _, fault := range faults {
		for _, fencing := range fencings {
			for _, token := range tokens {
				t.text(labels[fault], labels[fencing], labels[token])
				for _, stack := range []string{stackGPCS, stackPacemaker, stackKeepalived} {
					if s := (setup{stack, token, fencing}); s.unsupported() != "" {
						t.text("n/a: " + s.unsupported())
					} else {
						t.figure(seconds, failoverCell(s, fault))
					}
				}
				t.ratio(failoverCell(setup{stackPacemaker, token, fencing}, fault), failoverCell(setup{stackGPCS, token, fencing}, fault))
				t.endRow()
			}
		}
	}
	return t
}

func (b *benchmark) workloadTable() *table {
	t := &table{results: &b.results, header: []string{"Measurement", "gpcs", "Pacemaker and pcs", "keepalived", "Pacemaker / gpcs"}}
	row := func(label, format, kind, suffix string) {
		ours, theirs := kind+"/"+stackGPCS+suffix, kind+"/"+stackPacemaker+suffix
		t.text(label)
		t.figure(format, ours)
		t.figure(format, theirs)
		t.text("n/a: no " + map[string]string{"starts": "resource agents", "commands": "such command"}[kind])
		t.ratio(theirs, ours)
		t.endRow()
	}
	row(fmt.Sprintf("Start of %d resources", resourceCount), seconds, "starts", "")
	for _, command := range commands {
		row("`"+command+"`", milliseconds, "commands", "/"+command)
	}
	return t
}

func (b *benchmark) idleTable() *table {
	t := &table{results: &b.results, header: []string{"Measurement", "Fencing", "gpcs", "gpcs " + b.release, "Pacemaker", "keepalived"}}
	for _, row := range []struct{ label, format, quantity string }{
		{"Memory of the daemons, RSS", mebibytes, quantityRSS},
		{"Memory of the daemons, PSS", mebibytes, quantityPSS},
		{"CPU use of the daemons", percentage, quantityDaemonCPU},
		{"CPU use of the node, with monitors", percentage, quantityNodeCPU},
	} {
		for _, fencing := range idleFencings {
			t.text(row.label, labels[fencing])
			for _, stack := range idleStacks {
				if s := (setup{stack, tokenDefault, fencing}); s.unsupported() != "" {
					t.text("n/a: " + s.unsupported())
				} else {
					t.figure(row.format, idleCell(s)+"/"+row.quantity)
				}
			}
			t.endRow()
		}
	}
	return t
}
