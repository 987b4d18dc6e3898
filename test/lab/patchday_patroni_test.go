package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

var hostIPs = map[string]string{"node1": "192.168.1.10", "node2": "192.168.1.11", witness: witnessIP}

// etcdSettings takes a host's name and address.
const etcdSettings = `ETCD_NAME=%[1]s
ETCD_DATA_DIR=/var/lib/etcd/lab
ETCD_INITIAL_CLUSTER=node1=http://192.168.1.10:2380,node2=http://192.168.1.11:2380,node3=http://192.168.1.12:2380
ETCD_LISTEN_PEER_URLS=http://%[2]s:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://%[2]s:2380
ETCD_LISTEN_CLIENT_URLS=http://%[2]s:2379
ETCD_ADVERTISE_CLIENT_URLS=http://%[2]s:2379`

// patroniSettings takes a node's name, its address and the major version of PostgreSQL. Like the guide's pair, the
// primary waits for its standby, and continues alone without one. The servers have TLS, as Debian sets them up for the
// guide. Patroni cannot use the simulated watchdog.
const patroniSettings = `scope: lab
name: %[1]s
restapi: {listen: "0.0.0.0:8008", connect_address: "%[2]s:8008"}
etcd3: {hosts: "192.168.1.12:2379,192.168.1.10:2379,192.168.1.11:2379"}
watchdog: {mode: "off"}
bootstrap:
  dcs:
    synchronous_mode: true
    postgresql: {use_pg_rewind: true}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: %[2]s:5432
  bin_dir: /usr/lib/postgresql/%[3]s/bin
  data_dir: /var/lib/postgresql/patroni
  use_unix_socket: true
  parameters:
    unix_socket_directories: /run/postgresql
    ssl: "on"
    ssl_cert_file: /etc/ssl/certs/ssl-cert-snakeoil.pem
    ssl_key_file: /etc/ssl/private/ssl-cert-snakeoil.key
  authentication:
    superuser: {username: postgres, password: secret}
    replication: {username: replicator, password: secret}
  pg_hba:
    - local all,replication all peer
    - host all,replication all 127.0.0.1/32 scram-sha-256
    - host all,replication all samenet scram-sha-256`

// haproxySettings has the check intervals of the example in Patroni's repository.
const haproxySettings = `listen primary
  mode tcp
  option tcplog
  bind 127.0.0.1:5000
  timeout client 30m
  timeout server 30m
  option httpchk OPTIONS /primary
  default-server check port 8008 inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
  server node1 192.168.1.10:5432
  server node2 192.168.1.11:5432`

// scriptedSwitchover runs on the witness, with the old and the new primary in $old and $new. It is Patroni's best case:
// the pause includes neither the checkpoint, nor the start and the polling of patronictl, nor HAProxy's checks.
// The route /primary succeeds shortly before the server accepts writes, so the script also asks the server.
const scriptedSwitchover = `set -e
console() { psql -Xc "$1" postgresql://gpcs:secret@` + witnessIP + `:6432/pgbouncer; }
psql -Xc CHECKPOINT postgresql://postgres:secret@$old/postgres
console PAUSE
curl -sS --data '{"leader": "'$old'", "candidate": "'$new'"}' http://$old:8008/switchover &
until curl -sf -o /dev/null http://$new:8008/primary; do sleep 0.05; done
until psql -Xq "postgresql://postgres:secret@$new/postgres?target_session_attrs=read-write" -c '' 2>/dev/null; do sleep 0.02; done
echo "set server primary/$old health down; set server primary/$new health up" | socat - /run/haproxy/admin.sock
console RESUME
wait`

const patronictl = "patronictl --config-file /etc/patroni/config.yml "

// The same hosts, load and updates as in TestPatchDay_Gpcs, with Patroni, etcd and HAProxy. Failed transactions and
// pauses are results here. Only a lost transaction fails the test.
func TestPatchDay_Patroni(t *testing.T) {
	p := bootPair(t, 3, preparePatchDay("etcd-server patroni python3-etcd", "etcd-server haproxy pgbouncer socat"))
	p.setUpPatroni()
	for _, method := range []struct {
		name       string
		switchOver func(from, to string)
	}{
		{"paused", func(from, to string) { p.on(witness, "old="+from+" new="+to+"; "+scriptedSwitchover) }},
		{"unpaused", func(from, to string) { p.on(from, patronictl+"switchover --force --candidate "+to) }},
	} {
		t.Run(method.name, func(methodT *testing.T) {
			p.t = methodT
			defer func() { p.t = t }()
			rounds := p.measureRounds("patroni", func(update string) { p.updatePatroni(update, method.switchOver) })
			for i, r := range rounds {
				if r.errors != "" {
					p.t.Logf("round %d:\n%s", i+1, r.errors)
				}
				if r.stored < r.acknowledged {
					p.t.Errorf("round %d: the database has %d new transactions, want at least %d", i+1, r.stored, r.acknowledged)
				}
			}
		})
	}
}

func (p *pair) setUpPatroni() {
	for _, n := range p.names {
		p.on(n, aptWithoutUplink+"; "+aptInstall+"etcd-server")
		p.appendFile(n, "/etc/default/etcd", fmt.Sprintf(etcdSettings, n, hostIPs[n]))
		p.on(n, "systemctl restart --no-block etcd") // the start ends only when etcd has quorum
	}
	for _, n := range pairNodes {
		p.on(n, aptInstall+"nginx postgresql patroni python3-etcd && pg_dropcluster --stop $(ls /etc/postgresql) main")
		major := p.on(n, "ls /usr/lib/postgresql")
		p.appendFile(n, "/etc/patroni/config.yml", fmt.Sprintf(patroniSettings, n, hostIPs[n], major))
		p.on(n, "systemctl enable --now patroni")
	}
	p.on(witness, aptInstall+"haproxy socat")
	p.appendFile(witness, "/etc/haproxy/haproxy.cfg", haproxySettings)
	p.on(witness, "systemctl restart haproxy")
	p.startPgBouncer(`"gpcs" "secret"`, "host=127.0.0.1 port=5000")

	primary := p.awaitPatroni()
	p.on(primary, `su - postgres -c "psql -c \"CREATE ROLE shop LOGIN PASSWORD 'shop'\" && createdb --owner=shop shop"`)
	p.awaitOutput(witness, "echo 'show stat' | socat - /run/haproxy/admin.sock | cut -d, -f2,18",
		primary+",UP\n", p.other(primary)+",DOWN\n")
	p.run(primary, "patroni --version && "+patronictl+"list")
}

// awaitPatroni waits until Patroni has a primary and a synchronous standby, and returns the primary.
func (p *pair) awaitPatroni() (primary string) {
	hasRole := func(node, role string) bool {
		_, err := p.try(witness, "curl -sf -m 2 http://"+node+":8008/"+role)
		return err == nil
	}
	p.await("a primary and a synchronous standby", func() bool {
		i := slices.IndexFunc(pairNodes, func(n string) bool { return hasRole(n, "primary") && hasRole(p.other(n), "sync") })
		primary = pairNodes[max(i, 0)]
		return i >= 0
	})
	return primary
}

// updatePatroni updates and reboots the standby, switches over, and updates and reboots the old primary. Patroni is
// stopped before each update, as a standby of gpcs is. That lets it leave the synchronous set first.
func (p *pair) updatePatroni(update string, switchOver func(from, to string)) {
	updateNode := func(node string) {
		out := p.on(node, "systemctl stop patroni && DEBIAN_FRONTEND=noninteractive "+update)
		if !strings.Contains(out, "Setting up") {
			p.t.Errorf("the update on %s has installed nothing:\n%s", node, out)
		}
		p.on(node, "systemctl reboot")
		p.bootWhenDown(node)
		p.awaitPatroni()
	}
	primary := p.awaitPatroni()
	updateNode(p.other(primary))
	switchOver(primary, p.other(primary))
	if p.awaitPatroni() == primary {
		p.t.Fatalf("%s is still the primary after the switchover", primary)
	}
	updateNode(primary)
}
