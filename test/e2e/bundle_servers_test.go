package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
)

// databaseServer describes how to run a database server with its ocf:heartbeat agent, and how to use it. The server
// keeps its configuration, data and log in /srv/db.
type databaseServer struct {
	agent        string
	files        []string // programs that the image needs
	packages     string   // Debian packages that the image needs in full
	prepare      string   // shell commands that create /srv/db on a node
	options      string   // parameters and operations of the resource
	meta         string   // meta attributes of the clone, or of the resource in the bundle
	promoted     int      // number of promoted instances
	orderKind    string   // kind of the order between a promotion and the start of the virtual IP
	pidFile      string
	asynchronous bool // the server acknowledges a write before it is replicated

	connect dbclient.Connect           // logs in through the virtual IP
	read    func(host string) []string // returns a command that prints all stored numbers
}

var redisServer = databaseServer{
	agent:    "redis",
	files:    []string{"/usr/bin/redis-server", "/usr/bin/redis-cli", "/usr/bin/redis-check-rdb"},
	packages: "redis-tools",
	prepare: `mkdir -p /srv/db && chown redis:redis /srv/db && cat >/srv/db/redis.conf <<END
bind 0.0.0.0
protected-mode no
dir /srv/db
logfile /srv/db/log
appendonly yes
appendfsync always
repl-diskless-sync-delay 0
END`,
	options: "config=/srv/db/redis.conf wait_last_known_master=true " +
		"op monitor interval=2s role=Promoted op monitor interval=3s role=Unpromoted",
	meta:         "notify=true ordered=true interleave=true",
	promoted:     1,
	orderKind:    "Mandatory",
	pidFile:      "/run/redis/redis-server.pid",
	asynchronous: true,
	connect:      dbclient.Redis{Address: failover.VIP, Set: "numbers"}.Connect,
	read:         func(host string) []string { return []string{"redis-cli", "-e", "-h", host, "smembers", "numbers"} },
}

var galeraServer = databaseServer{
	agent: "galera",
	files: []string{"/usr/sbin/mariadbd", "/usr/sbin/mysqld", "/usr/bin/mariadbd-safe", "/usr/bin/mariadbd-safe-helper",
		"/usr/bin/mysqld_safe", "/usr/bin/mysqld_safe_helper", "/usr/bin/mariadb", "/usr/bin/mysql", "/usr/bin/my_print_defaults",
		"/usr/bin/wsrep_sst_common", "/usr/bin/wsrep_sst_rsync", "/usr/bin/rsync", "/usr/bin/ss", "/usr/lib/galera/libgalera_smm.so"},
	packages: "galera-4 mariadb-server-core",
	prepare: `set -e
mkdir -p /srv/db/data /run/mysqld && chown -R mysql:mysql /srv/db /run/mysqld && cat >/srv/db/my.cnf <<END
[mysqld]
bind-address=0.0.0.0
skip-name-resolve
innodb_log_file_size=4M
innodb_buffer_pool_size=16M
binlog_format=row
wsrep_on=ON
wsrep_provider=/usr/lib/galera/libgalera_smm.so
wsrep_provider_options="gcache.size=8M"
wsrep_node_address=$(getent hosts $(hostname) | cut -d' ' -f1)
wsrep_cluster_address=gcomm://node1,node2,node3
wsrep_sst_method=rsync
END
cat >/srv/db/init.sql <<END
flush privileges;
create user app@'%' identified by 'app';
grant all on app.* to app@'%';
create database app;
create table app.numbers (n bigint primary key) engine=innodb;
END
mariadb-install-db --defaults-file=/srv/db/my.cnf --datadir=/srv/db/data --user=mysql --skip-test-db --wsrep-on=OFF --extra-file=/srv/db/init.sql`,
	options: "wsrep_cluster_address=gcomm://node1,node2,node3 config=/srv/db/my.cnf datadir=/srv/db/data log=/srv/db/log " +
		"socket=/run/mysqld/mysqld.sock op monitor interval=4s role=Promoted op monitor interval=5s role=Unpromoted",
	meta:      "ordered=true",
	promoted:  3,
	orderKind: "Optional", // the virtual IP must not restart whenever another instance is promoted
	pidFile:   "/run/mysqld/mysqld.pid",
	connect:   dbclient.MariaDB(failover.VIP),
	read:      func(host string) []string { return galeraClient(host, "select n from app.numbers") },
}

func galeraClient(host, statement string) []string {
	return []string{"mariadb", "--host=" + host, "--user=app", "--password=app", "--skip-column-names", "--batch", "--execute=" + statement}
}

// debianImage writes a container's root file system to the archive $1. It consists of the host's shell utilities, the
// installed packages $2, the files in the remaining arguments, and their libraries. Pacemaker is not among them.
const debianImage = `set -e
archive=$1 packages=$2; shift 2
dir=$(mktemp -d); trap 'rm -r $dir' EXIT; chmod 755 $dir; cd $dir
mkdir -p usr/bin usr/sbin usr/lib usr/lib64 etc/pam.d root run var/log; mkdir -m 1777 tmp
for d in bin sbin lib lib64; do ln -s usr/$d $d; done
files=$(dpkg -L $packages bash bsdutils coreutils dash debianutils diffutils findutils grep hostname libc-bin libpam-modules mawk procps \
	sed sysvinit-utils util-linux | grep -E '^(/usr)?/(s?bin|lib|share/(mysql|mariadb))/'; printf '%s\n' "$@" /usr/bin/awk /usr/bin/which)
for file in $files $(ldd $files 2>/dev/null | awk '/^\t/ { print $2 == "=>" ? $3 : $1 }' | grep ^/ | sort -u); do
	[ -f $file ] && [ ! -e .$file ] || continue
	target=$(realpath $file); mkdir -p .${file%/*} .${target%/*}
	[ -e .$target ] || cp $target .$target
	[ -e .$file ] || ln -s $target .$file
done
cp /etc/passwd /etc/group etc
printf '%s required pam_permit.so\n' auth account session >etc/pam.d/other
tar cf $archive .`

// queryServer runs a database client on the client host and returns its output.
func queryServer(c *failover.Cluster, argv []string) (string, error) {
	r, err := c.Do(sandbox.Client, append([]string{"timeout", "2"}, argv...)...)
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("%s: status %d: %s", strings.Join(argv, " "), r.Code, r.Stderr)
	}
	return r.Stdout, err
}

// startWriter starts a writer on the client host, which runs until the test ends.
func startWriter(t *testing.T, c *failover.Cluster, server databaseServer) *dbclient.Writer {
	w := dbclient.Start(c.Client.Dial, server.connect)
	t.Cleanup(w.Stop)
	return w
}
