package main

import (
	"fmt"
	"os/exec"
	"regexp"

	"gpcs/internal/sandbox"
)

// The values of -layout.
const (
	plainLayout  = "plain" // a new database with few settings, no archive and no virtual IP
	debianLayout = "debian"
	rhelLayout   = "rhel"
)

// layout says where a database is. data, config and logs are relative to a node's disk.
type layout struct {
	data, config string
	logs         string            // a pattern for server logs outside the agent's directory
	mounts       map[string]string // for sandbox.Options.StateMounts
	install      string            // a script for every node; $bin is the directory of the programs
}

const (
	// initdb takes a directory. Small WAL files keep the disk small.
	initdb = `runuser -u postgres -- $bin/initdb --no-sync --wal-segsize=1 `
	// createSchema runs in the directory of the configuration.
	createSchema = `echo "create table numbers (n bigint primary key); create table filler (t text);` +
		` create table report as select 1 n; create user app password 'app'; grant all on numbers, report to app" |
	runuser -u postgres -- $bin/postgres --single -D . postgres`

	smallSettings = `unix_socket_directories = '/tmp'
shared_buffers = 8MB
min_wal_size = 4MB
max_wal_size = 16MB
`
	tunedSettings = smallSettings + `listen_addresses = '*'
max_connections = 25
max_prepared_transactions = 5
max_locks_per_transaction = 128
work_mem = 8MB
checkpoint_timeout = 1min
wal_compression = on
max_standby_streaming_delay = 15min
max_standby_archive_delay = 15min
idle_in_transaction_session_timeout = 10min
shared_preload_libraries = 'pg_stat_statements'
datestyle = 'german'
archive_mode = on
archive_command = 'sh ` + sandbox.SharedMount + `/archive.sh %p %f'
` + restoreCommand

	tunedInitdb = initdb + "--data-checksums --auth-local=trust --auth-host=scram-sha-256 "
	clientRule  = "host all app samenet scram-sha-256"
	// saveTemplates keeps the files as configuration management knows them, without the agent's lines.
	saveTemplates = "cp postgresql.conf pg_hba.conf " + sandbox.SharedMount
	onlyFirstNode = `[ $(hostname) = node1 ] || exit 0`
)

const installPlain = `install -d -o postgres ` + disk + `/pg ` + disk + `/pg/gpcs
ln -s ` + disk + `/pg/gpcs ~postgres/gpcs
` + onlyFirstNode + `
` + initdb + `--auth=trust ` + disk + `/` + dataDir + `
cd ` + disk + `/` + dataDir + `
echo "` + smallSettings + `" >>postgresql.conf
`

// installDebian does the work of pg_createcluster, which knows only Debian's own programs. Every node gets a database.
const installDebian = `data=/var/lib/postgresql/$version/main etc=/etc/postgresql/$version/main
chown postgres: /var/lib/postgresql /var/log/postgresql
` + tunedInitdb + `$data
mkdir -p $etc/conf.d; cd $etc
mv $data/postgresql.conf $data/pg_hba.conf $data/pg_ident.conf .
cat >>postgresql.conf <<END
data_directory = '$data'
hba_file = '$etc/pg_hba.conf'
ident_file = '$etc/pg_ident.conf'
include_dir = 'conf.d'
END
echo "` + tunedSettings + `" >conf.d/tuning.conf
echo '` + clientRule + `' >>pg_hba.conf
echo auto >start.conf; echo "PGTZ = 'UTC'" >environment
chown -R postgres: /etc/postgresql
` + onlyFirstNode + `
` + saveTemplates + "\n"

const installRHEL = `sed -i '/^postgres:/s|/var/lib/postgresql|/var/lib/pgsql|' /etc/passwd
install -d -o postgres -g postgres -m 700 /var/lib/pgsql /var/lib/pgsql/data
` + onlyFirstNode + `
cd /var/lib/pgsql/data
` + tunedInitdb + `.
echo "` + tunedSettings + `logging_collector = on
log_filename = 'postgresql-%a.log'" >>postgresql.conf
echo '` + clientRule + `' >>pg_hba.conf
` + saveTemplates + "\n"

func newLayout(name, programs string) (layout, error) {
	text, err := exec.Command(programs+"/postgres", "--version").Output()
	if err != nil {
		return layout{}, fmt.Errorf("run %s/postgres: %w", programs, err)
	}
	version := string(regexp.MustCompile(`\d+`).Find(text))
	l, ok := map[string]layout{
		plainLayout: {data: dataDir, config: dataDir, install: installPlain},
		debianLayout: {
			data: "pg/" + version + "/main", config: "etc/" + version + "/main", logs: "log/*", install: installDebian,
			mounts: map[string]string{"pg": "/var/lib/postgresql", "etc": "/etc/postgresql", "log": "/var/log/postgresql"},
		},
		rhelLayout: {
			data: dataDir, config: dataDir, logs: dataDir + "/log/*", install: installRHEL,
			mounts: map[string]string{"pg": "/var/lib/pgsql", "etc": "/etc/postgresql"}, // hides the host's databases
		},
	}[name]
	if !ok {
		return l, fmt.Errorf("invalid -layout value %q: expected plain, debian or rhel", name)
	}
	l.install = "set -e; cd /; bin=" + programs + " version=" + version + "\n" + l.install + createSchema
	return l, nil
}
