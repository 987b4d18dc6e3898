package main

import (
	"errors"
	"fmt"
	"log"
	"slices"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

// patroni implements databaseStack for Patroni, with an etcd member on each host. etcd has its default timeouts.
type patroni struct {
	// shortest selects shortestTimeouts instead of Patroni's defaults.
	shortest bool
	// hasSlowArchive adds the archive of moveWithArchive.
	hasSlowArchive bool
	// senderTimeout is PostgreSQL's wal_sender_timeout, or 0 for its default.
	senderTimeout time.Duration
}

// shortestTimeouts are the minimums in Config._validate_and_adjust_timeouts of Patroni's config.py. Patroni raises any
// lower value to its minimum.
const shortestTimeouts = `
    ttl: 20
    loop_wait: 1
    retry_timeout: 3`

const (
	patroniFile    = "/etc/patroni/compare.yml"
	patroniDataDir = "/var/lib/postgresql/patroni"
)

// patroniConf takes the node's name and address, the clients' endpoints of etcd, the settings of PostgreSQL, and
// Patroni's timeouts.
const patroniConf = `scope: compare
name: %[1]s
restapi: {listen: "0.0.0.0:8008", connect_address: "%[2]s:8008"}
etcd3: {hosts: "%[3]s"}
bootstrap:
  dcs:%[5]s
    synchronous_mode: quorum
    postgresql: {use_pg_rewind: true, parameters: {%[4]s}}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: %[2]s:5432
  bin_dir: ` + postgresqlBin + `
  data_dir: ` + patroniDataDir + `
  use_unix_socket: true
  parameters: {unix_socket_directories: /run/postgresql}
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres, password: secret}
    replication: {username: replicator, password: secret}
  pg_hba:
    - local all all peer
    - host all,replication all samenet scram-sha-256
`

func (p patroni) create(c *cluster) error {
	for i, node := range c.Sandbox.Nodes() {
		conf := p.configuration(node, sandbox.Address(i+1), etcdAddresses(c))
		if err := c.run(node, "echo '"+conf+"' >"+patroniFile); err != nil {
			return err
		}
		if err := p.rejoin(c, node); err != nil {
			return err
		}
	}
	return nil
}

// configuration returns the content of patroniFile for a node. members holds the addresses of all etcd members.
func (p patroni) configuration(node, address string, members []string) string {
	endpoints := strings.Join(members, ":2379,") + ":2379"
	settings := strings.ReplaceAll(strings.Join(replicationSettings, ", "), "=", ": ")
	if p.hasSlowArchive {
		settings += `, archive_mode: "on", archive_command: sleep 10`
	}
	if p.senderTimeout > 0 {
		settings += fmt.Sprint(", wal_sender_timeout: ", p.senderTimeout.Milliseconds())
	}
	var timeouts string
	if p.shortest {
		timeouts = shortestTimeouts
	}
	return fmt.Sprintf(patroniConf, node, address, endpoints, settings, timeouts)
}

// rejoin starts etcd on a host, and Patroni unless the host is the witness.
func (patroni) rejoin(c *cluster, host string) error {
	var members []string
	hosts, addresses := c.Sandbox.Nodes(), etcdAddresses(c)
	for i, name := range hosts {
		members = append(members, fmt.Sprintf("%s=http://%s:2380", name, addresses[i]))
	}
	script := "cd / && " + background(fmt.Sprintf("etcd --name %[1]s --data-dir /var/lib/etcd/compare --initial-cluster %[3]s "+
		"--listen-peer-urls http://%[2]s:2380 --initial-advertise-peer-urls http://%[2]s:2380 "+
		"--listen-client-urls http://%[2]s:2379 --advertise-client-urls http://%[2]s:2379",
		host, addresses[slices.Index(hosts, host)], strings.Join(members, ",")))
	if host != c.QnetdNode {
		script += " && " + background("runuser -u postgres -- patroni "+patroniFile)
	}
	return c.run(host, script)
}

// moveEtcdLeader makes a host the leader of etcd. A new leader renews all leases, so the loss of the old one together
// with Patroni's primary would prolong the failover.
func moveEtcdLeader(c *cluster, host string) error {
	// Only the leader accepts the request.
	const script = `call() { curl --silent --max-time 10 --data "$3" http://$1:2379/v3/maintenance/$2; }
		id=$(call %[1]s status {} | sed 's/.*"member_id":"\([0-9]*\)".*/\1/')
		for member in %[2]s; do call $member transfer-leadership '{"targetID": "'$id'"}'; done
		call %[1]s status {} | grep '"leader":"'$id'"'`
	addresses := etcdAddresses(c)
	own := addresses[slices.Index(c.Sandbox.Nodes(), host)]
	return wait.Poll(timeout, time.Second, func() error { return c.run(host, fmt.Sprintf(script, own, strings.Join(addresses, " "))) })
}

// etcdAddresses returns the addresses of all hosts, including the witness, which is the last one.
func etcdAddresses(c *cluster) (addresses []string) {
	for i := range c.Sandbox.Nodes() {
		addresses = append(addresses, sandbox.Address(i+1))
	}
	return addresses
}

// checkSettled checks that Patroni considers each node to be the primary or a candidate for a failover.
func (patroni) checkSettled(c *cluster) error {
	return c.onAllNodes("curl --fail --silent --show-error --output /dev/null http://127.0.0.1:8008/read-only-quorum")
}

// switchOver repeats a request that Patroni refuses. The exit status of patronictl does not show that.
func (patroni) switchOver(c *cluster, from, to string) error {
	return wait.Poll(timeout, time.Second, func() error {
		output, err := c.Sh(to, "patronictl --config-file "+patroniFile+" switchover --force --leader "+from+" --candidate "+to)
		if _, refusal, isRefused := strings.Cut(output, "Switchover failed"); isRefused {
			log.Printf("Patroni has refused a switchover%s", refusal)
			return errors.New("the switchover is refused")
		}
		return err
	})
}

func (patroni) addresses(c *cluster) []string { return etcdAddresses(c)[:len(c.Nodes())] }

// period returns Patroni's loop_wait.
func (p patroni) period() time.Duration {
	if p.shortest {
		return time.Second
	}
	return 10 * time.Second
}

// checks returns the timing of HAProxy's checks.
func (p patroni) checks() string {
	if p.shortest {
		return quickChecks
	}
	return sampleChecks
}
