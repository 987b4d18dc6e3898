package server

import (
	"context"
	"fmt"
)

// This file reads and changes the settings that decide when a commit is acknowledged.

// commitSettingsColumn lists the postgresql.Settings. The two catalogs are shared by all databases.
const commitSettingsColumn = `(select json_agg(t) from (
	(select distinct on (lower(name)) lower(name) as "Name", setting as "Value", null as "Database", null as "Role", null as "Subscription"
		from pg_file_settings where lower(name) in ('fsync', 'synchronous_commit') order by lower(name), seqno desc)
	union all select 'synchronous_commit', split_part(entry, '=', 2), datname::text, rolname::text, null
		from pg_db_role_setting cross join unnest(setconfig) entry left join pg_database d on d.oid = setdatabase
		left join pg_roles r on r.oid = setrole where starts_with(entry, 'synchronous_commit=')
	union all select 'synchronous_commit', subsynccommit, datname::text, null::text, subname::text
		from pg_subscription join pg_database d on d.oid = subdbid
	order by 1, 3 nulls first, 4 nulls first, 5) t) as "CommitSettings"`

// SynchronizeSubscription makes a subscription confirm a change to its publisher only once the commit has been
// acknowledged. By default, its worker overrides synchronous_commit with off. As with GRANT, no event trigger is fired.
func (q *SQL) SynchronizeSubscription(ctx context.Context, database, name string) error {
	_, err := q.sessions.psql(ctx, q.sessions.localConninfo()+" dbname="+quote(database), fmt.Sprintf(`set session_replication_role = replica;
set lock_timeout = '500ms';
\set VERBOSITY terse
select format('alter subscription %%I set (synchronous_commit = on)', %s) \gexec`, literal(name)))
	return err
}
