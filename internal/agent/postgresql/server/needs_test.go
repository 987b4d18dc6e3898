package server

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// The test edits the catalogs, because it cannot remove anything from the host.
func TestFindLacks_NamesWhatTheHostLacks(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		const database = `it's a=\b`
		ctx := t.Context()
		check(t, s.Lifecycle.Start(ctx, time.Minute))
		_, err := s.Sessions.query(ctx, `create database "it's a=\b" template template0 encoding 'UTF8' locale 'C'`)
		check(t, err)
		expect := func(statements string, want ...string) {
			t.Helper()
			_, err := s.Sessions.psql(ctx, s.Sessions.localConninfo()+" dbname="+quote(database), statements)
			check(t, err)
			if got, err := s.SQL.FindLacks(ctx, database); err != nil || !slices.EqualFunc(got, want, strings.HasPrefix) {
				t.Errorf("after %s: FindLacks() = %q, %v, want %q", statements, got, err, want)
			}
		}
		expect(`create function public.f() returns language_handler as '$libdir/plpgsql', 'plpgsql_call_handler' language c;
			create text search dictionary public.d (template = simple, stopwords = english);
			create collation public.c (locale = 'C.UTF-8'); create table public.t (name text collate public.c);
			create collation public.icu (provider = icu, locale = 'und'); create table public.u (name text collate public.icu)`)
		const library, dictionary = "the library gone is missing", "the dictionary file gone.stop is missing"
		expect(`update pg_proc set probin = '$libdir/gone' where proname = 'f'`, library)
		expect(`update pg_ts_dict set dictinitoption = 'stopwords = ''gone''' where dictname = 'd'`, library, dictionary)
		expect(`drop function public.f; drop text search dictionary public.d;
			update pg_collation set collversion = '1' where collname = 'icu'`, "the collation icu has the version ")
		expect(`drop table public.u; update pg_collation set collcollate = 'xx_XX', collctype = 'xx_XX' where collname = 'c'`,
			"a collation is unusable: ")
		expect(`update pg_database set datcollate = 'xx_XX' where datname = current_database()`, "each login fails: ")

		if got, err := s.SQL.FindLacks(ctx, "dropped"); got != nil || err == nil {
			t.Errorf("FindLacks() = %q, %v for a database that does not exist, want an error", got, err)
		}
	})
}
