package server

import (
	"context"
	"net/http"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
)

func (recordingCluster) ControlDrill(context.Context, api.DrillRequest) (*drilljob.Report, error) {
	return &drilljob.Report{State: drilljob.Running, Steps: []drilljob.Step{}}, nil
}

func addDrillRecord(doc *cib.Document) {
	doc.Section("status").AddChild(cib.NewElement(drilljob.Tag, "id", drilljob.Tag, "state", "passed", "record",
		`{"state":"passed","steps":[{"node":"n1","scenario":"cut","phase":"passed","outages":[{"duration_ms":9}]}]}`))
}

func TestDrill_NeedsTheFullPermission(t *testing.T) {
	n, restricted := restrictedNode(t)
	for _, c := range []struct {
		caller     testCaller
		path, body string
	}{
		{testCaller{cookie: n.tokens["writer"]}, api.PathChange, `{"id":"1","ops":[],"drill":{"state":"running"}}`},
		{testCaller{cookie: n.tokens["hacluster"]}, api.PathChange, `{"id":"1","ops":[],"drill":{"state":"running"}}`},
		{testCaller{cookie: n.tokens["writer"]}, api.PathDrill, `{"do":"start"}`},
		{restricted, api.PathDrill, `{"do":"start"}`},
	} {
		if w := n.do(c.caller, "POST", c.path, c.body); w.Code != http.StatusForbidden {
			t.Errorf("POST %s %s = %d %s, want status 403", c.path, c.body, w.Code, w.Body)
		}
	}
}
