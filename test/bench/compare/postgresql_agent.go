package main

import (
	"fmt"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/test/internal/failover"
)

// postgresqlAgent implements databaseStack with gpcs and ocf:gpcs:postgresql, as docs/services/postgresql/README.md sets it up.
type postgresqlAgent struct{ gpcs }

func (a postgresqlAgent) create(c *cluster) error {
	if err := a.createCluster(c); err != nil {
		return err
	}
	err := c.onAllNodes("echo 'host all app samenet scram-sha-256' | tee -a /etc/postgresql/*/main/pg_hba.conf")
	if err != nil {
		return err
	}
	return c.run(c.Nodes()[0], "pcs postgresql create db ip="+a.addresses(c)[0])
}

func (a postgresqlAgent) createCluster(c *cluster) error {
	if c.isPair() {
		return c.createPair()
	}
	if err := a.form(c); err != nil {
		return err
	}
	return c.configure("", "")
}

func (a postgresqlAgent) rejoin(c *cluster, node string) error { return a.join(c, node) }

func (a postgresqlAgent) checkSettled(c *cluster) error {
	if err := a.gpcs.checkSettled(c); err != nil {
		return err
	}
	return c.onAllNodes(fmt.Sprintf(`test "$(crm_attribute --promotion=db --query --quiet)" -ge %d`, postgresql.CurrentScore))
}

func (a postgresqlAgent) switchOver(c *cluster, _, to string) error {
	return c.run(to, a.movePromoted("db-clone", to))
}

func (postgresqlAgent) addresses(c *cluster) []string {
	if c.isPair() {
		return []string{pairDatabaseIP}
	}
	return []string{failover.VIP}
}

func (postgresqlAgent) period() time.Duration { return paf{}.period() }
