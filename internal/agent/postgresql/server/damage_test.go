package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestCopy_NamesDamagedFileAndCopiesIt(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		_, _ = run(a.command(t.Context(), "pg_checksums", "--enable", "--no-sync", a.DataDir)) // version 18 already has them
		p := newServerPair(t, a, "")
		p.sql(a, "create table public.t as select 1 as n; create table public.old as select generate_series(1, 10000)")
		name := p.sql(a, "select pg_relation_filepath('public.old')")
		check(t, a.Lifecycle.Stop(p.ctx, time.Minute))
		content, err := os.ReadFile(a.inData(name))
		check(t, err)
		copy(content[20000:], "damage")
		check(t, os.WriteFile(a.inData(name), content, 0o600), a.Lifecycle.Start(p.ctx, time.Minute))
		p.rebuild(p.b, a)
		if text, err := os.ReadFile(filepath.Join(p.b.Dir, DamageFile)); strings.TrimSpace(string(text)) != name {
			t.Errorf("%s has %q, %v, want %s", DamageFile, text, err, name)
		}
	})
}
