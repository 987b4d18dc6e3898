package attrd

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/attr"
)

// silentDC is a cluster whose DC applies no request until resume is closed.
type silentDC struct {
	Cluster
	resume chan struct{}

	mu      sync.Mutex
	doc     *cib.Document
	applied []string // request IDs
}

func (*silentDC) CachedState() cluster.State { return cluster.State{} }

func (c *silentDC) Document() *cib.Document {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.doc
}

func (c *silentDC) Submit(ctx context.Context, r txn.Request) (cib.Version, error) {
	select {
	case <-c.resume:
	case <-ctx.Done():
		return cib.Version{}, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	next, err := txn.Apply(c.doc, r, "")
	if err != nil {
		return cib.Version{}, err
	}
	c.doc, c.applied = next, append(c.applied, r.ID)
	return next.Version(), nil
}

func serviceWithSilentDC(t *testing.T) (*Service, *silentDC) {
	dc := &silentDC{resume: make(chan struct{}), doc: cib.New("pacemaker-3.9", "3.16.2")}
	s := New(t.Context(), Options{Root: paths.Root(t.TempDir()), Log: slog.New(slog.DiscardHandler), NodeID: 1, Cluster: dc})
	go s.RunUpdates(t.Context())
	return s, dc
}

func setRequest(name, value string) txn.Request {
	return txn.Request{ID: name + "=" + value, Ops: []cib.Op{attr.Set("1", name, value)},
		Dampen: &txn.Dampen{Node: "1", Attribute: name, Value: &value}}
}

func TestSubmit_AcceptsTransientAttributesDuringOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, dc := serviceWithSilentDC(t)
		began := time.Now()
		for n := range 50 {
			for _, name := range []string{"a", "b"} {
				if _, err := s.Submit(t.Context(), setRequest(name, fmt.Sprint(n))); err != nil {
					t.Fatal(err)
				}
			}
		}
		if took := time.Since(began); took != maxUpdateWait {
			t.Errorf("all changes together waited %v, want %v", took, maxUpdateWait)
		}
		local := s.WithAccepted(dc.Document)
		if got := TransientValue(local, "1", "a"); got == nil || *got != "49" || local.Version() != dc.Document().Version() {
			t.Errorf("this node's CIB = %s, want a=49 and the version of the cluster's CIB", local.Bytes())
		}
		go s.Submit(t.Context(), txn.Request{ID: "later"})
		synctest.Wait()
		close(dc.resume)
		synctest.Wait()
		if want := []string{"a=0", "b=49", "a=49", "later"}; !slices.Equal(dc.applied, want) {
			t.Errorf("the DC applied %v, want %v", dc.applied, want)
		}
	})
}

func TestSubmit_WaitsForTheDC(t *testing.T) {
	for name, change := range map[string]func(*txn.Request){
		"the client wants to wait": func(r *txn.Request) { r.Dampen.Wait = true },
		"not an attribute update":  func(r *txn.Request) { r.Dampen = nil },
		"invalid":                  func(r *txn.Request) { r.Ops[0].XML = "<" },
		"changes the configuration": func(r *txn.Request) {
			r.Ops = append(r.Ops, cib.Op{Kind: cib.Modify, XML: `<nodes><node id="9" uname="n"/></nodes>`})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, dc := serviceWithSilentDC(t)
				r := setRequest("a", "1")
				change(&r)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if _, err := s.Submit(ctx, r); err == nil || s.WithAccepted(dc.Document) != dc.Document() {
					t.Errorf("Submit() = %v, want a timeout and no change of this node's CIB", err)
				}
			})
		})
	}
}
