package main

import (
	"errors"
	"slices"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/dbclient"
)

// fault is a failure, a mistake or planned work.
type fault struct {
	name    string
	service string // the service that it aims at
	inject  injection
	// interval is that of the check that detects the outage. The default is defaultInterval.
	interval time.Duration
	// isLasting is true if the cluster cannot end the outage, so that the round need not wait for that.
	isLasting bool
	// blocksCommits is true if the outage is lasting with synchronous=always, which the three nodes use.
	blocksCommits bool
	// losesNode is true if the service's node loses its power even if only the other service is up.
	losesNode bool
	// isPlanned is true if no message may be sent.
	isPlanned              bool
	needsWitness, needsBMC bool
}

// injection injects a fault, given the node on which its service is active. It returns the repair, or nil if nothing stays in place.
type injection func(r *run, active string) (repair func() error, err error)

const (
	defaultInterval    = 5 * time.Second // of the client tests, and of the monitors of nginx and the addresses
	membershipInterval = time.Second
	primaryInterval    = 2 * time.Second
)

const (
	nginxMaster     = "$(cat /run/nginx.pid)"
	nginxWorkers    = "$(pgrep --parent " + nginxMaster + ")"
	killNginx       = "kill -KILL " + nginxMaster + " " + nginxWorkers
	breakNginx      = "echo 'typo on;' >/etc/nginx/conf.d/mistake.conf"
	failRequests    = "echo 'return 502;' >/etc/nginx/mistake.conf"
	foreignListener = "echo 'server { listen 192.0.2.1:81; }' >/etc/nginx/conf.d/mistake.conf"
	fixNginx        = "rm -f /etc/nginx/conf.d/mistake.conf /etc/nginx/mistake.conf"
	reloadNginx     = "; nginx -s reload"

	postmaster     = "$(head -qn 1 /var/lib/postgresql/*/main/postmaster.pid)"
	postgres       = postmaster + " $(pgrep --parent " + postmaster + ")"
	receiver       = "--parent " + postmaster + " --full walreceiver"
	reloadPostgres = "; kill -HUP " + postmaster + " || true"
	denyClient     = "sed -i '/^host all app/d' " + hbaFile + reloadPostgres

	hideLibrary    = "mv /usr/lib/postgresql/*/lib/citext.so /root"
	restoreLibrary = "mv /root/citext.so /usr/lib/postgresql/*/lib/"
	keyFile        = "/etc/ssl/private/ssl-cert-snakeoil.key"

	fillRun = "mount -o remount,size=8m /run && { cat /dev/zero >/run/filler || true; }"

	gpcsd = "$(pgrep --parent 1 --exact --oldest gpcsd)"
)

var faults = []fault{
	{name: "power-web", service: web, inject: powerOff(active), interval: membershipInterval},
	{name: "power-primary", service: db, inject: powerOff(active), interval: membershipInterval},
	{name: "power-standby", service: db, inject: powerOff(oneStandby), interval: primaryInterval},
	{name: "power-witness", service: db, inject: powerOff(witness), needsWitness: true},
	{name: "partition-web", service: web, inject: partition(active), interval: membershipInterval},
	{name: "partition-primary", service: db, inject: partition(active), interval: membershipInterval},
	{name: "partition-standby", service: db, inject: partition(oneStandby), interval: primaryInterval},
	{name: "firewall-witness", service: web, inject: firewall(standbys, "tcp sport 5403"), needsWitness: true},
	{name: "dead-bmc", service: db, inject: deadBMC, needsBMC: true, losesNode: true},
	{name: "gpcsd-restart", service: db, inject: shell(active, "kill -TERM "+gpcsd, ""), isPlanned: true},
	{name: "gpcsd-crash", service: web, inject: shell(active, "kill -KILL "+gpcsd, "")},

	{name: "nginx-crash", service: web, inject: shell(active, killNginx, "")},
	{name: "nginx-dies", service: web, inject: func(r *run, node string) (func() error, error) {
		repair, err := shell(all, breakNginx, fixNginx)(r, node)
		return repair, errors.Join(err, r.shEach([]string{node}, killNginx+" || true"))
	}, isLasting: true},
	{name: "nginx-hangs", service: web, inject: shell(active, "kill -STOP "+nginxWorkers, "kill -CONT "+nginxWorkers), isLasting: true},
	{name: "nginx-502", service: web, inject: shell(active, failRequests+reloadNginx, fixNginx+reloadNginx), isLasting: true},
	{name: "nginx-typo-active", service: web, inject: shell(active, breakNginx, fixNginx)},
	{name: "nginx-typo-standby", service: web, inject: shell(standbys, breakNginx, fixNginx)},
	{name: "nginx-missing-standby", service: web, inject: shell(standbys, "mv /usr/sbin/nginx /root", "mv /root/nginx /usr/sbin")},
	{name: "nginx-listener-standby", service: web, inject: shell(standbys, foreignListener, fixNginx)},
	{name: "run-full-standby", service: web, inject: shell(standbys, fillRun, "rm /run/filler")},
	{name: "firewall-web", service: web, inject: firewall(active, "tcp dport 80"), isLasting: true},
	{name: "firewall-web-standby", service: web, inject: firewall(standbys, "tcp dport 80")},
	{name: "address-web", service: web, inject: shell(active, "ip address del "+webIP+"/24 dev eth0", "")},

	{name: "address-db", service: db, inject: shell(active, "ip address del "+dbIP+"/24 dev eth0", "")},
	{name: "postgres-crash", service: db, inject: shell(active, "kill -KILL "+postgres+" || true", ""), interval: primaryInterval},
	{name: "postgres-crash-standby", service: db, inject: shell(oneStandby, "kill -KILL "+postgres+" || true", "")},
	{name: "postgres-hangs", service: db, inject: shell(active, "kill -STOP "+postgres+" || true", "")},
	{name: "replication-dropped", service: db, inject: firewall(standbys, "tcp sport 5432 ip saddr != "+dbIP), blocksCommits: true},
	{name: "receiver-frozen", service: db, inject: shell(standbys, "pkill -STOP "+receiver, "pkill -CONT "+receiver+" || true"), blocksCommits: true},
	{name: "firewall-db", service: db, inject: firewall(active, "tcp dport 5432 ip daddr "+dbIP), isLasting: true},
	{name: "firewall-db-standby", service: db, inject: firewall(standbys, "tcp dport 5432")},
	{name: "connections-exhausted", service: db, inject: exhaustConnections, isLasting: true},
	{name: "hba-primary", service: db, inject: denyPooledClient, isLasting: true},
	{name: "library-standby", service: db, inject: shell(standbys, hideLibrary, restoreLibrary)},
	{name: "key-standby", service: db, inject: shell(standbys, "chmod o+w "+keyFile, "chmod o-w "+keyFile)},
	{name: "hba-standby", service: db, inject: shell(standbys, denyClient, allowClient+reloadPostgres)},

	{name: "ban", service: web, inject: command(active, "pcs resource ban web NODE", "pcs resource clear web"), isPlanned: true},
	{name: "ban-everywhere", service: web, inject: command(all, "pcs constraint location web avoids NODE",
		"pcs constraint delete location-web-NODE--INFINITY"), isLasting: true},
	{name: "standby-primary", service: db, inject: command(active, "pcs node standby NODE", "pcs node unstandby NODE"), isPlanned: true},
	{name: "standby-other", service: db, inject: command(oneStandby, "pcs node standby NODE", "pcs node unstandby NODE"), isPlanned: true},
	{name: "cluster-stop", service: web, inject: shell(active, "pcs cluster stop", "pcs cluster start"), isPlanned: true},
	{name: "switchover", service: db, inject: shell(active, "pcs resource switchover db-clone", ""), isPlanned: true},
	{name: "disable", service: web, inject: command(active, "pcs resource disable web", "pcs resource enable web"), isLasting: true, isPlanned: true},
	{name: "maintenance", service: web, inject: command(active, "pcs property set maintenance-mode=true", "pcs property set maintenance-mode=false"),
		isPlanned: true},
}

// selector returns the nodes that a fault hits, given the node on which its service is active.
type selector func(r *run, node string) []string

func active(_ *run, node string) []string     { return []string{node} }
func standbys(r *run, node string) []string   { return r.others(node) }
func oneStandby(r *run, node string) []string { return r.others(node)[:1] }
func all(r *run, _ string) []string           { return r.Nodes() }
func witness(r *run, _ string) []string       { return []string{r.QnetdNode} }

func powerOff(on selector) injection {
	return func(r *run, node string) (func() error, error) {
		node = on(r, node)[0]
		r.noteLoss(node, true)
		_, err := r.Kill(node)
		return func() error { return nil }, err // each round ends with a boot of the nodes that are off
	}
}

func partition(on selector) injection {
	return func(r *run, node string) (func() error, error) {
		node = on(r, node)[0]
		r.noteLoss(node, false)
		_, err := r.Cut(node)
		return func() error { return r.Heal(node) }, err
	}
}

// shell runs a line on each of some nodes. undo is its repair, or "".
func shell(on selector, line, undo string) injection {
	return func(r *run, node string) (repair func() error, err error) {
		nodes := on(r, node)
		if undo != "" {
			repair = func() error { return r.shEach(nodes, undo) }
		}
		return repair, r.shEach(nodes, line)
	}
}

// command runs a line on a member once for each of some nodes, whose name replaces NODE. undo is its repair.
func command(on selector, line, undo string) injection {
	return func(r *run, node string) (func() error, error) {
		forEach := func(line string) (err error) {
			for _, name := range on(r, node) {
				err = errors.Join(err, r.shEach([]string{r.observer}, strings.ReplaceAll(line, "NODE", name)))
			}
			return err
		}
		return func() error { return forEach(undo) }, forEach(line)
	}
}

// firewall drops the packets that match an expression of nftables, and that arrive at some nodes from other hosts.
func firewall(on selector, match string) injection {
	const table = "nft 'add table ip mistake; " // a reboot may have removed it
	return shell(on, table+"add chain ip mistake in { type filter hook input priority 0; }; add rule ip mistake in iif != lo "+match+" drop'",
		table+"delete table ip mistake'")
}

func deadBMC(r *run, node string) (func() error, error) {
	return firewall(all, "ip saddr "+sandbox.BMCAddress(slices.Index(r.Nodes(), node)+1))(r, node)
}

// denyPooledClient makes the primary refuse an application that has had a session for a while. The client's own sessions are so short that
// the monitor may need minutes to see one.
func denyPooledClient(r *run, node string) (func() error, error) {
	session, err := dbclient.PostgreSQL(dbIP)(r.ctx, r.dial)
	if err != nil {
		return nil, err
	}
	defer session.Close()
	time.Sleep(2 * primaryInterval)
	return shell(active, denyClient, allowClient+reloadPostgres)(r, node)
}

// exhaustConnections opens sessions as the application does, until the server has refused them for a second.
func exhaustConnections(r *run, _ string) (func() error, error) {
	var sessions []dbclient.Session
	for lastAccepted := time.Now(); time.Since(lastAccepted) < time.Second; time.Sleep(10 * time.Millisecond) {
		if session, err := dbclient.PostgreSQL(dbIP)(r.ctx, r.dial); err == nil {
			sessions, lastAccepted = append(sessions, session), time.Now()
		}
	}
	return func() (err error) {
		for _, session := range sessions {
			err = errors.Join(err, session.Close())
		}
		return err
	}, nil
}
