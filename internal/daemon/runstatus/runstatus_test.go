package runstatus

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// startingCluster has the CIB of a daemon that has not joined yet. It ends the Keeper after one update.
type startingCluster struct {
	doc    *cib.Document
	cancel context.CancelFunc
}

func (c startingCluster) Document() *cib.Document { c.cancel(); return c.doc }

func (c startingCluster) WatchDocument() (<-chan *cib.Document, func()) {
	docs := make(chan *cib.Document, 1)
	docs <- c.doc
	return docs, func() {}
}

// runDaemon starts and ends a Keeper, and returns the snapshot that it has saved.
func runDaemon(t *testing.T, opts Options) string {
	t.Helper()
	opts.Log, opts.Node = slog.New(slog.DiscardHandler), ophistory.Node{ID: "1", Name: "n1"}
	k, doc := New(opts), cib.New("pacemaker-3.9", "3.19.0")
	for _, e := range k.Status() {
		doc.Section("status").AddChild(e.Copy())
	}
	ctx, cancel := context.WithCancel(t.Context())
	_ = k.Run(ctx, startingCluster{doc, cancel}, func() string { return "0-0" })
	files, _ := filepath.Glob(filepath.Join(opts.Root.RunDir(), "*"))
	text, err := os.ReadFile(filepath.Join(opts.Root.RunDir(), fileName))
	if err != nil || len(files) != 1 {
		t.Fatalf("files = %v with the error %v, want only %s", files, err, fileName)
	}
	return string(text)
}

func TestKeeper_RestoresWhatIsStillValid(t *testing.T) {
	attributes := func(node, name string) string {
		return `<transient_attributes id="` + node + `"><instance_attributes id="status-` + node + `"><nvpair id="a" name="` + name +
			`" value="1"/></instance_attributes></transient_attributes>`
	}
	saved := `<snapshot>` + attributes("1", "master-db") +
		`<node_state id="far" daemon="d">` + attributes("far", "rack") + `</node_state>` +
		`<tickets><ticket_state id="site" granted="true"/></tickets></snapshot>`
	for name, c := range map[string]struct {
		opts Options
		want string
	}{
		"brief restart": {Options{Resumed: true, WasDownBriefly: true}, "master-db rack site"},
		"long restart":  {Options{Resumed: true}, "master-db site"},
		"new run":       {Options{}, ""},
	} {
		c.opts.Root = paths.Root(t.TempDir())
		if err := os.MkdirAll(c.opts.Root.RunDir(), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(c.opts.Root.RunDir(), fileName), []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		for daemon := range 2 {
			text := runDaemon(t, c.opts)
			for _, word := range []string{"master-db", "rack", "site"} {
				if got, want := strings.Contains(text, `"`+word+`"`), strings.Contains(c.want, word); got != want {
					t.Errorf("%s, daemon %d: the snapshot has %s = %t, want %t", name, daemon, word, got, want)
				}
			}
		}
	}
}
