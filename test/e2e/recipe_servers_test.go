package e2e

import (
	"strings"
	"testing"

	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
)

// recipe describes how to use the database that a page of the manual sets up.
type recipe struct {
	files  []string // the agent and the programs that the page needs
	atBoot string   // shell commands that do the work of systemd-tmpfiles, which sandbox nodes lack
	schema string   // shell commands that create the client's account and table on the primary
	ready  string   // shell commands that succeed on a node whose instance could take over

	// prepare is optional. It runs before the page, and may return replacements for the page's commands.
	prepare func(*testing.T, *failover.Cluster) *strings.Replacer

	// sequels lists the pages that run afterwards on the same cluster. Each block may cause one outage.
	sequels []string
	// sequelAgent is the type of the agent after the last block of the sequels, if they replace it.
	sequelAgent string

	// stallReplica is optional. Its shell commands run on the primary before a power loss, and make a replica miss
	// the last writes.
	stallReplica string

	// stallConnection is optional. Its shell commands run on the primary before a switchover, and keep a replica waiting
	// in the handshake of its next connection.
	stallConnection string
	// endStall runs on the same node after the switchover. It removes the fault, and fails if no connection was stalled.
	endStall string

	// leftovers is optional. Its shell commands run on each node after a switchover, and must print nothing.
	leftovers string

	client databaseServer
	// durable is a second client that waits for replication. It is nil if the server does that for every client.
	durable *databaseServer
}

const (
	postgresqlPage = "docs/services/postgresql/README.md"
	// pafPage is the recipe of earlier releases.
	pafPage = "test/e2e/testdata/postgresql-paf.md"

	postgresqlSchema = `su - postgres -c psql <<END
create user app password 'app';
create table numbers (n bigint primary key);
grant all on numbers to app;
END`
	// stallFirstStandby affects the standby that the cluster first tries to promote.
	stallFirstStandby = `set -e
standby=$(su - postgres -c "psql -Atc 'select client_addr from pg_stat_replication order by application_name limit 1'")
ip rule add to $standby ipproto tcp sport 5432 blackhole`
)

// recipes is indexed by the ID of the page.
var recipes = map[string]recipe{
	postgresqlPage: {
		files:        []string{"/etc/postgresql/15/main"},
		prepare:      preparePostgreSQL,
		ready:        `test "$(crm_attribute --promotion=db --query --quiet)" -ge 900`,
		sequels:      []string{"docs/services/postgresql/operations.md"},
		stallReplica: stallFirstStandby,
		client: databaseServer{agent: "postgresql", promoted: 1,
			connect: dbclient.PostgreSQL(failover.VIP),
			read:    func(host string) []string { return postgresqlClient(host, "select n from numbers") },
		},
	},
	pafPage: {
		files:   []string{"/etc/postgresql/15/main"},
		prepare: installPAF,
		atBoot:  "install -d -o postgres -g postgres /run/postgresql",
		schema:  postgresqlSchema,
		// PAF sets a permanent score, and the agent that replaces it sets a transient one.
		ready: `test "$(crm_attribute --promotion=db --lifetime=forever --query --quiet)" -gt 1 ||
test "$(crm_attribute --promotion=db --lifetime=reboot --query --quiet)" -ge 900`,
		sequels:      []string{"docs/migrate/postgresql.md#paf"},
		sequelAgent:  "postgresql",
		stallReplica: stallFirstStandby,
		// This simulates the virtual IP moving away during a standby's handshake. The packet of 53 bytes is the server's
		// reply to the request for TLS. The reset goes to the server, whose shutdown would otherwise wait for the connection.
		stallConnection: `set -e
standby=$(su - postgres -c "psql -Atc 'select client_addr from pg_stat_replication order by application_name desc limit 1'")
nft "add table ip stall; add chain ip stall output { type filter hook output priority 0; }"
nft add rule ip stall output ip daddr $standby tcp sport 5432 ip length 53 counter reject with tcp reset`,
		endStall: "nft list table ip stall | grep 'counter packets [1-9]' && nft delete table ip stall",
		// A WAL sender on a demoted primary uses a whole processor once the virtual IP has moved away.
		leftovers: `su - postgres -c "psql -At" <<'END'
select application_name, state from pg_stat_replication where pg_is_in_recovery() and state <> 'startup'
END`,
		client: databaseServer{agent: "pgsqlms", promoted: 1,
			connect: dbclient.PostgreSQL(failover.VIP),
			read:    func(host string) []string { return postgresqlClient(host, "select n from numbers") },
		},
	},
	"docs/services/galera-redis.md#galera": {
		files: append([]string{"/usr/lib/ocf/resource.d/heartbeat/galera"}, galeraServer.files...),
		schema: `mariadb -e "create user app identified by 'app'; grant all on app.* to app;
create database app; create table app.numbers (n bigint primary key)"`,
		ready:  "curl --fail --silent http://127.0.0.1:8008/db/promoted",
		client: galeraServer,
	},
	"docs/services/galera-redis.md#redis": {
		files: append([]string{"/usr/lib/ocf/resource.d/heartbeat/redis"}, redisServer.files...),
		ready: "REDISCLI_AUTH=PASSWORD redis-cli role | grep -qxE 'master|connected'",
		client: databaseServer{agent: "redis", promoted: 1,
			connect: dbclient.Redis{Address: failover.VIP, Password: "PASSWORD", Set: "numbers"}.Connect,
			read:    func(host string) []string { return redisClient(host, "smembers", "numbers") },
		},
		durable: &databaseServer{
			connect: dbclient.Redis{Address: failover.VIP, Password: "PASSWORD", Set: "durable", Replicas: 2}.Connect,
			read:    func(host string) []string { return redisClient(host, "smembers", "durable") },
		},
	},
}

func postgresqlClient(host, statement string) []string {
	return []string{"/usr/lib/postgresql/15/bin/psql", "--no-align", "--tuples-only", "--command=" + statement,
		"postgresql://app:app@" + host + "/postgres"}
}

func redisClient(host string, command ...string) []string {
	return append([]string{"env", "REDISCLI_AUTH=PASSWORD", "redis-cli", "-e", "-h", host}, command...)
}
