package main

import (
	"fmt"
	"strings"
	"time"

	"gpcs/test/internal/failover"
)

// resourceManager is a stack that runs OCF agents.
type resourceManager interface {
	stack
	// form starts a cluster without resources.
	form(c *cluster) error
	// movePromoted returns the shell command that moves the promoted role of a clone and leaves no constraint.
	movePromoted(clone, node string) string
}

// paf implements databaseStack with the pgsqlms agent and synchronous replication.
type paf struct{ manager resourceManager }

const (
	pafConfigDir = "/etc/postgresql/" + postgresqlVersion + "/main"
	pafDataDir   = "/var/lib/postgresql/" + postgresqlVersion + "/main"
	pafControl   = "pg_ctlcluster --skip-systemctl-redirect " + postgresqlVersion + " main"
)

// pafConfigure takes the common settings, the names of all nodes, the virtual IP and the name of the node.
const pafConfigure = `cd ` + pafConfigDir + ` && cat >conf.d/cluster.conf <<END &&
%s
listen_addresses='*'
logging_collector=on
synchronous_standby_names='ANY 1 (%s)'
primary_conninfo='host=%s user=replicator password=secret target_session_attrs=primary tcp_user_timeout=1000 keepalives_idle=2 keepalives_interval=1 application_name=%s'
END
cat >>pg_hba.conf <<END
host replication all samehost reject
host all,replication all samenet scram-sha-256
END`

const pafCopyData = `rm -r ` + pafDataDir + ` && cd / && PGPASSWORD=secret runuser -u postgres -- ` +
	`pg_basebackup --username=replicator --checkpoint=fast --pgdata=` + pafDataDir + ` --host=`

const pafOperations = `<operations>
<op id="db-monitor-promoted" name="monitor" interval="3s" role="Promoted"/>
<op id="db-monitor-unpromoted" name="monitor" interval="4s" role="Unpromoted"/>
<op id="db-start" name="start" interval="0" timeout="60s"/>
<op id="db-stop" name="stop" interval="0" timeout="60s"/>
<op id="db-promote" name="promote" interval="0" timeout="60s"/>
<op id="db-demote" name="demote" interval="0" timeout="120s"/>
<op id="db-notify" name="notify" interval="0" timeout="60s"/>
</operations>`

const pafConstraints = `<rsc_colocation id="together" rsc="virtual_ip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="start" first="db-clone" first-action="promote" then="virtual_ip" then-action="start" symmetrical="false"/>
<rsc_order id="stop" first="db-clone" first-action="demote" then="virtual_ip" then-action="stop" symmetrical="false"/>`

func (p paf) create(c *cluster) error {
	if err := p.initialize(c); err != nil {
		return err
	}
	if err := p.manager.form(c); err != nil {
		return err
	}
	clone := `<clone id="db-clone">` +
		nvset("meta_attributes", "db-meta", "promotable=true", "notify=true", "resource-stickiness=10") +
		`<primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">` +
		nvset("instance_attributes", "db-parameters", "bindir="+postgresqlBin, "pgdata="+pafConfigDir, "datadir="+pafDataDir) +
		pafOperations + `</primitive></clone>`
	return c.configure(clone+virtualIP(), pafConstraints)
}

// initialize leaves a stopped primary on the first node, and a copy of its data on the others.
func (paf) initialize(c *cluster) error {
	nodes := c.Nodes()
	for _, node := range nodes {
		script := fmt.Sprintf(pafConfigure, strings.Join(replicationSettings, "\n"), strings.Join(nodes, ","), failover.VIP, node)
		if err := c.run(node, script); err != nil {
			return err
		}
	}
	if err := c.run(nodes[0], pafControl+" start"); err != nil {
		return err
	}
	if _, err := c.query(nodes[0], "set synchronous_commit=local; create user replicator replication password 'secret'"); err != nil {
		return err
	}
	for _, node := range nodes[1:] {
		if err := c.run(node, pafCopyData+nodes[0]); err != nil {
			return err
		}
	}
	return c.run(nodes[0], pafControl+" stop")
}

func (p paf) rejoin(c *cluster, node string) error {
	if err := c.run(node, pafCopyData+failover.VIP); err != nil {
		return err
	}
	return p.manager.join(c, node)
}

func (p paf) checkSettled(c *cluster) error {
	if err := p.manager.checkSettled(c); err != nil {
		return err
	}
	return c.onAllNodes(`test "$(crm_attribute --promotion=db --lifetime=forever --query --quiet)" -gt 1`)
}

func (p paf) switchOver(c *cluster, _, to string) error {
	return c.run(to, p.manager.movePromoted("db-clone", to))
}

func (paf) addresses(*cluster) []string { return []string{failover.VIP} }

func (paf) period() time.Duration { return 1070 * time.Millisecond }
