package request

import (
	"context"
	"encoding/json"
	"log/slog"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/fence"
)

func TestFencingError_KeepsTheReleasedCode(t *testing.T) {
	for cause, want := range map[fence.Cause]string{
		"":             `{"code":"INVALID","message":"failed"}`,
		fence.NoDevice: `{"code":"INVALID","message":"failed","cause":"no-device"}`,
		fence.TimedOut: `{"code":"INVALID","message":"failed","cause":"timeout"}`,
	} {
		if got, err := json.Marshal(fencingError("failed", cause)); err != nil || string(got) != want {
			t.Errorf("fencingError(%q) = %s, %v, want %s", cause, got, err, want)
		}
	}
}

// stoppingNode is a node whose cluster services stop during a request, after the DC has stored record.
type stoppingNode struct {
	Cluster
	doc    *cib.Document
	record fence.Record
}

func (n *stoppingNode) Document() *cib.Document { return n.doc }

func (n *stoppingNode) Request(context.Context, controller.FenceRequest) (_ fencer.Answer, err error) {
	if n.doc, err = txn.Apply(n.doc, txn.Request{Ops: fence.Append(n.doc, n.record)}, ""); err != nil {
		return fencer.Answer{}, err
	}
	return fencer.Answer{}, service.ErrStopped
}

func TestFence_NodeThatSurvivesItsFencingReportsSuccess(t *testing.T) {
	node := &stoppingNode{doc: cib.New("pacemaker-3.9", "3.16.2")}
	h := New(t.Context(), Options{Log: slog.New(slog.DiscardHandler), NodeName: "n1", Cluster: node, Fencer: node})
	for _, c := range []struct {
		record fence.Record
		wantOK bool
	}{
		{fence.Record{ID: "a", Action: fence.Off, State: fence.Success, Origin: "n1"}, true},
		{fence.Record{ID: "b", Action: fence.Off, State: fence.Failed, Origin: "n1"}, false},
		{fence.Record{ID: "c", Action: fence.Off, State: fence.Success, Origin: "n2"}, false},
		{fence.Record{ID: "d", Action: fence.On, State: fence.Success, Origin: "n1"}, false},
	} {
		node.record = c.record
		node.record.Target = "n1"
		if err := h.Fence(t.Context(), api.FenceRequest{Do: api.FenceOff, Node: "n1"}); (err == nil) != c.wantOK {
			t.Errorf("Fence() with the record %+v = %v, want success = %t", c.record, err, c.wantOK)
		}
	}
}
