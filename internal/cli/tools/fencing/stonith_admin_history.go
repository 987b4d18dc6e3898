package fencing

import (
	"context"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/fence"
	"gpcs/internal/status"
)

// fencingEvents returns the history of a node, or of all nodes if node is "". The newest event comes first.
func fencingEvents(doc *cib.Document, node string) []fence.Record {
	events := append(fence.History(doc), fence.Pending(doc)...)
	slices.Reverse(events)
	return slices.DeleteFunc(events, func(r fence.Record) bool { return node != "" && !strings.EqualFold(r.Target, node) })
}

// HistoryLines returns the output of stonith_admin --history --verbose.
func HistoryLines(doc *cib.Document, node string) []string {
	var lines []string
	for _, r := range fencingEvents(doc, node) {
		lines = append(lines, status.FencingLine(r, time.Local))
	}
	return append(lines, countFound(len(lines), "event"))
}

func (s *stonithCall) showHistory(ctx context.Context) int {
	node, read := s.subject, s.LoadCIB
	if node == "*" {
		node = ""
	}
	if s.HasOption("cleanup") {
		if err := s.send(ctx, api.FenceRequest{Do: api.FenceForget, Node: node}); err != nil {
			return s.fail(err)
		}
		s.inform("cleaning up fencing-history for node " + s.subject)
		return s.end(tool.ExitOK, "")
	}
	if s.HasOption("broadcast") {
		read = s.loadCurrentCIB
	}
	doc, err := read(ctx)
	if err != nil {
		return s.fail(err)
	}
	if s.HasOption("broadcast") {
		s.inform("gather fencing-history from all nodes")
	}
	events, line := fencingEvents(doc, node), status.FencingLine
	if !s.HasOption("verbose") || s.isQuiet() {
		events = slices.DeleteFunc(events, func(r fence.Record) bool { return r.State != fence.Success })
		events, line = events[:min(1, len(events))], status.LastFencingLine
	}
	if s.isQuiet() && !s.XML && len(events) > 0 {
		s.Put(nil, "%d\n", events[0].CompletedMS/1000)
		events = nil
	}
	var lines []string
	var elements []*cib.Element
	for _, r := range events {
		lines, elements = append(lines, line(r, time.Local)), append(elements, status.FencingElement(r, time.Local))
	}
	return s.printList("Fencing history", "event", lines, elements)
}

func (s *stonithCall) inform(text string) {
	if !s.isQuiet() {
		s.Put(nil, "%s\n", text)
	}
}

// showLast prints when a node was last powered off or rebooted.
func (s *stonithCall) showLast(ctx context.Context) int {
	doc, err := s.LoadCIB(ctx)
	if err != nil {
		return s.fail(err)
	}
	node := s.subject
	if state := cib.NodeState(doc, node); state != nil && s.HasOption("as-node-id") {
		node = cib.NodeName(state)
	}
	for _, r := range slices.Backward(fence.Records(doc)) {
		if r.State == fence.Success && (r.Action == fence.Off || r.Action == fence.Reboot) && strings.EqualFold(r.Target, node) {
			when := time.UnixMilli(r.CompletedMS)
			return s.print(cib.NewElement("last-fenced", "target", s.subject, "when", when.Format("2006-01-02 15:04:05Z07:00")),
				"Node %s last fenced at: %s\n", s.subject, when.Format(time.ANSIC))
		}
	}
	return s.print(nil, "Node %s has never been fenced\n", s.subject)
}
