package server

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
)

// This file finds out what a database needs and this host lacks.

// needsQuery reads what the catalogs of one database name. It writes nothing, and loads none of the libraries and dictionaries.
// Only the use of a collation shows whether its locale exists, so the last error is a part of the result. psql 18 forgets
// the errors in \gexec.
const needsQuery = `select to_json(t) from (select
	(select setting from pg_config where name = 'PKGLIBDIR') as "LibraryDir",
	(select setting from pg_config where name = 'SHAREDIR') as "ShareDir",
	current_setting('dynamic_library_path') as "SearchPath",
	array(select probin from pg_proc where probin <> '' union select btrim(name, ' "') from string_to_table(
		current_setting('shared_preload_libraries') || ',' || current_setting('session_preload_libraries'), ',') name
		where btrim(name) <> '' order by 1) as "Libraries",
	array(select distinct m[2] || case m[1] when 'afffile' then '.affix' when 'stopwords' then '.stop'
		when 'synonyms' then '.syn' when 'rules' then '.rules' when 'dictfile' then
		case tmplname when 'thesaurus' then '.ths' else '.dict' end end
		from pg_ts_dict d join pg_ts_template t on t.oid = dicttemplate,
		regexp_matches(dictinitoption, '(dictfile|afffile|stopwords|synonyms|rules) = ''([^'']+)''', 'g') m
		where d.oid >= 16384 order by 1) as "Dictionaries",
	array(select format('the default collation has the version %s instead of %s', actual, datcollversion)
		from (select * from pg_database where datname = current_database() offset 0) d,
		pg_database_collation_actual_version(oid) actual where actual <> datcollversion) as "Versions") t;
\set ON_ERROR_STOP off
select exists (select from ` + usedCollations + `) as has_collations \gset
\if :has_collations
do $$ declare name regcollation; begin
	for name in select oid from ` + usedCollations + ` order by oid loop execute format('select ''a'' < ''b'' collate %s', name); end loop;
end $$;
\endif
select json_build_object('Collations', array(select format('the collation %s has the version %s instead of %s',
	collname, actual, collversion) from ` + usedCollations + `, pg_collation_actual_version(oid) actual
	where actual <> collversion order by 1));
select json_build_object('ErrorCode', :'LAST_ERROR_SQLSTATE', 'Error', :'LAST_ERROR_MESSAGE');
`

const usedCollations = `(select * from pg_collation where collprovider <> 'd'
	and oid in (select refobjid from pg_depend where refclassid = 'pg_collation'::regclass) offset 0) c`

// FindLacks returns a clause for each thing that a database needs and this host lacks. An error means that this is unknown.
func (q *SQL) FindLacks(ctx context.Context, database string) (clauses []string, err error) {
	var needs struct {
		LibraryDir, ShareDir, SearchPath, ErrorCode, Error string
		Libraries, Dictionaries, Versions, Collations      []string
	}
	if err := q.sessions.queryJSON(ctx, q.sessions.localConninfo()+" dbname="+quote(database), needsQuery, &needs); err != nil {
		return q.explainFailedLogin(ctx, database, err)
	}
	for _, library := range needs.Libraries {
		if !q.hasLibrary(library, needs.LibraryDir, needs.SearchPath) {
			clauses = append(clauses, "the library "+strings.TrimPrefix(library, "$libdir/")+" is missing")
		}
	}
	for _, file := range needs.Dictionaries {
		if !exists(filepath.Join(needs.ShareDir, "tsearch_data", file)) {
			clauses = append(clauses, "the dictionary file "+file+" is missing")
		}
	}
	const success, invalidValue, unsupported = "00000", "22023", "0A000"
	switch needs.ErrorCode {
	case success:
	case invalidValue, unsupported:
		clauses = append(clauses, "a collation is unusable: "+needs.Error)
	default: // such as a conflict with the replay
		return nil, errors.New(needs.Error)
	}
	return slices.Concat(clauses, needs.Versions, needs.Collations), nil
}

// explainFailedLogin returns the result of FindLacks for a query that has failed. A missing locale ends every login.
func (q *SQL) explainFailedLogin(ctx context.Context, database string, queryErr error) ([]string, error) {
	exit, hasExited := errors.AsType[*exec.ExitError](queryErr)
	if !hasExited || exit.ExitCode() != connectionFailed {
		return nil, queryErr
	}
	refusal := q.sessions.login(ctx, database)
	if isAdministrative(refusal.Code) || postgresql.RefusalOf(refusal.Code) != postgresql.Damaged {
		return nil, queryErr
	}
	return []string{"each login fails: " + strings.TrimRight(refusal.Message+". "+refusal.Detail, ". ")}, nil
}

// hasLibrary reports whether PostgreSQL would find a library. searchPath is dynamic_library_path.
func (in *installation) hasLibrary(library, libdir, searchPath string) bool {
	dirs := filepath.SplitList(searchPath)
	if strings.Contains(library, "/") {
		dirs = []string{""}
	}
	return slices.ContainsFunc(dirs, func(dir string) bool {
		name := strings.Replace(filepath.Join(dir, library), "$libdir", libdir, 1)
		if !filepath.IsAbs(name) {
			name = in.inData(name)
		}
		return exists(name) || exists(name+".so")
	})
}
