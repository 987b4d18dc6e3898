package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/sandbox"
)

// patroni implements databaseStack for Patroni, with an etcd member on each node. etcd has its default timeouts.
type patroni struct {
	// shortest selects shortestTimeouts instead of Patroni's defaults.
	shortest bool
	// hasSlowArchive adds the archive of moveWithArchive.
	hasSlowArchive bool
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
	for i, node := range c.Nodes() {
		conf := p.configuration(node, sandbox.Address(i+1), p.addresses(c))
		if err := c.run(node, "echo '"+conf+"' >"+patroniFile); err != nil {
			return err
		}
		if err := p.rejoin(c, node); err != nil {
			return err
		}
	}
	return nil
}

// configuration returns the content of patroniFile for a node. members holds the addresses of all nodes.
func (p patroni) configuration(node, address string, members []string) string {
	endpoints := strings.Join(members, ":2379,") + ":2379"
	settings := strings.ReplaceAll(strings.Join(replicationSettings, ", "), "=", ": ")
	if p.hasSlowArchive {
		settings += `, archive_mode: "on", archive_command: sleep 10`
	}
	var timeouts string
	if p.shortest {
		timeouts = shortestTimeouts
	}
	return fmt.Sprintf(patroniConf, node, address, endpoints, settings, timeouts)
}

func (p patroni) rejoin(c *cluster, node string) error {
	var members []string
	addresses := p.addresses(c)
	for i, name := range c.Nodes() {
		members = append(members, fmt.Sprintf("%s=http://%s:2380", name, addresses[i]))
	}
	etcd := fmt.Sprintf("etcd --name %[1]s --data-dir /var/lib/etcd/compare --initial-cluster %[3]s "+
		"--listen-peer-urls http://%[2]s:2380 --initial-advertise-peer-urls http://%[2]s:2380 "+
		"--listen-client-urls http://%[2]s:2379 --advertise-client-urls http://%[2]s:2379",
		node, addresses[slices.Index(c.Nodes(), node)], strings.Join(members, ","))
	return c.run(node, "cd / && "+background(etcd)+" && "+
		background("runuser -u postgres -- patroni "+patroniFile))
}

// checkSettled checks that Patroni considers each node to be the primary or a candidate for a failover.
func (patroni) checkSettled(c *cluster) error {
	return c.onAllNodes("curl --fail --silent --show-error --output /dev/null http://127.0.0.1:8008/read-only-quorum")
}

func (patroni) switchOver(c *cluster, from, to string) error {
	return c.run(to, "patronictl --config-file "+patroniFile+" switchover --force --leader "+from+" --candidate "+to)
}

// addresses returns all nodes. A client that tries them in turn finds a new primary sooner than a load balancer would.
func (patroni) addresses(c *cluster) (addresses []string) {
	for i := range c.Nodes() {
		addresses = append(addresses, sandbox.Address(i+1))
	}
	return addresses
}

// period returns Patroni's loop_wait.
func (p patroni) period() time.Duration {
	if p.shortest {
		return time.Second
	}
	return 10 * time.Second
}
