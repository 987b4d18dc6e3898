package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// The names of the two services.
const (
	web = "web"
	db  = "db"
)

const (
	webIP = failover.VIP
	dbIP  = "192.168.1.101"
	// webhookAddress is in the sandbox's own network.
	webhookAddress = sandbox.ClientAddress + ":8080"

	// The site has a name, so that a test of the address alone would reach the default page instead.
	siteName = "shop.example.com"
	addSite  = "echo 'server { listen 80; server_name " + siteName + "; include mistake*.conf; location / { return 200; } }' >/etc/nginx/conf.d/shop.conf"

	hbaFile     = "/etc/postgresql/*/main/pg_hba.conf"
	allowClient = "sed -i '$a host all app samenet trust' " + hbaFile
	// createSchema may be repeated until it succeeds. Each commit needs the library of an extension.
	createSchema = `runuser -u postgres -- psql -c "create table numbers as select generate_series(1, 200000)::bigint as n; ` +
		`create extension citext; alter table numbers add check (n::text::citext <> ''); ` +
		`create user app in role pg_monitor; grant all on numbers to app"`
)

// cluster is a sandbox with a web site and a database.
type cluster struct {
	*failover.Cluster
	options
}

// newCluster creates the nodes. They run a copy of the programs, so that a build does not disturb them.
func newCluster(o options) (*cluster, error) {
	copied, err := os.MkdirTemp("", "nemesis-verdict-")
	if err != nil {
		return nil, err
	}
	c := &cluster{options: o}
	c.binDir = copied
	if err = errors.Join(os.Chmod(copied, 0o755), os.CopyFS(copied, os.DirFS(o.binDir))); err == nil {
		c.Cluster, err = failover.Up(sandbox.Options{BinDir: copied, Name: fmt.Sprint("nemesis-verdict-", os.Getpid()), Nodes: 3,
			BMC: !o.isPair, Watchdog: o.isPair})
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(copied))
	}
	if o.isPair {
		c.QnetdNode = "node3"
	}
	return c, nil
}

func (c *cluster) remove() error { return errors.Join(c.Down(), os.RemoveAll(c.binDir)) }

// configure creates the cluster, its fencing and its services.
func (c *cluster) configure() error {
	if err := errors.Join(c.Form(failover.Layout{}), c.shEach(c.Nodes(), allowClient+" && "+addSite)); err != nil {
		return err
	}
	protect, mode := "pcs cluster protect --fast --yes --witness node3 -u hacluster -p "+sandbox.Password, "if-possible"
	if !c.isPair {
		protect, mode = "pcs property set stonith-action=off", "always" // the repair boots a fenced node
		if err := c.FenceByBMC("", "", "op monitor interval=10s timeout=10s"); err != nil {
			return err
		}
	}
	const monitor = " op monitor interval=5s timeout=20s"
	for _, line := range []string{
		protect,
		"pcs resource create web-ip ocf:heartbeat:IPaddr2 cidr_netmask=24 ip=" + webIP + monitor + " --group web",
		"pcs resource create nginx ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf" + monitor + " --group web",
		"pcs postgresql create db ip=" + dbIP + " synchronous=" + mode + " --yes --wait",
		"pcs resource update db-ip" + monitor,
		"pcs alert create id=hook path=gpcs:webhook",
		"pcs alert recipient add hook value=http://" + webhookAddress + "/",
	} {
		if _, err := c.Sh("node1", line); err != nil {
			return err
		}
	}
	return wait.Poll(time.Minute, time.Second, func() error {
		verdicts, err := c.verdicts("node1")
		if err != nil || len(verdicts[db].Nodes) == 0 {
			return errors.Join(errors.New("the database has no primary"), err)
		}
		return c.shEach(verdicts[db].Nodes, createSchema)
	})
}

func (c *cluster) shEach(nodes []string, line string) (err error) {
	for _, node := range nodes {
		_, nodeErr := c.Sh(node, line)
		err = errors.Join(err, nodeErr)
	}
	return err
}

func (c *cluster) others(than string) []string {
	return slices.DeleteFunc(c.Nodes(), func(node string) bool { return node == than })
}

// bootAll boots the nodes that are off.
func (c *cluster) bootAll() {
	for _, node := range c.Sandbox.Nodes() {
		if state, err := c.Sandbox.State(node); err != nil || state != sandbox.Off {
			continue
		}
		err := c.Boot(node)
		if err == nil && node == c.QnetdNode {
			err = c.StartQnetd(node)
		}
		logf("boot of %s: error %v", node, err) // it may have been fenced while it booted
	}
}

// connectedMembers returns the nodes that run cluster services and can reach the webhook. If any have quorum, it returns only those.
func (c *cluster) connectedMembers() []string {
	var members, quorate []string
	for _, node := range c.Nodes() {
		if power, err := c.Sandbox.State(node); err != nil || power != sandbox.Running {
			continue
		}
		if state, err := c.State(node); err == nil && state.View.DC != 0 {
			if members = append(members, node); state.View.Quorate {
				quorate = append(quorate, node)
			}
		}
	}
	if quorate != nil {
		return quorate
	}
	return members
}

// verdicts returns the result of "pcs why" on a node, by service.
func (c *cluster) verdicts(node string) (map[string]api.ServiceVerdict, error) {
	text, err := c.Sh(node, "timeout 5 pcs why --output-format json")
	if err != nil {
		return nil, err
	}
	var output struct{ Services []api.ServiceVerdict }
	err = json.Unmarshal([]byte(text), &output)
	verdicts := map[string]api.ServiceVerdict{}
	for _, v := range output.Services {
		verdicts[v.Name] = v
	}
	return verdicts, err
}

// isRedundant reports whether all nodes are members, and PostgreSQL itself lists each standby as synchronous.
func (c *cluster) isRedundant() bool {
	const query = "select count(*) from pg_stat_replication where sync_state in ('sync', 'quorum')"
	if !c.Online(c.Nodes()...) {
		return false
	}
	count, err := c.Sh(sandbox.Client, "timeout 3 psql -XAt 'host="+dbIP+` user=app dbname=postgres sslmode=disable' -c "`+query+`"`)
	return err == nil && count == strconv.Itoa(len(c.Nodes())-1)
}
