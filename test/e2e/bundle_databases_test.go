package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// recoveryTimeout is the maximum time until all database servers are back after a fault.
const recoveryTimeout = 4 * time.Minute

// Redis and Galera keep their acknowledged writes through a switchover, a crash, a standby and a power loss, in a bundle
// as in a clone. With -artifacts, the scheduler inputs and the logs are saved.
func TestBundle_DatabasesKeepAcknowledgedWrites(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	for _, server := range []databaseServer{redisServer, galeraServer} {
		for _, form := range []string{"clone", "bundle"} {
			t.Run(server.agent+"/"+form, func(t *testing.T) { runDatabaseFaults(t, server, form == "bundle") })
		}
	}
}

func runDatabaseFaults(t *testing.T, server databaseServer, bundled bool) {
	d := newReplicatedDatabase(t, server, bundled)
	w := startWriter(t, d.Cluster, server)
	d.writer = w
	d.awaitHealthy(w, 0)
	for _, fault := range []struct {
		name   string
		abrupt bool
		inject func(node string)
	}{{"switchover", false, d.switchOver}, {"crash", true, d.crash}, {"standby", false, d.standby},
		{"power loss", true, d.cutPower}} {
		victim, err := d.Owner()
		if err != nil {
			t.Fatal(err)
		}
		allowed := 0
		if fault.abrupt && server.asynchronous {
			allowed = 1 // the last write may still be on its way to the replicas
		}
		began, before := time.Now(), len(w.Acknowledged())
		fault.inject(victim)
		lost := d.awaitHealthy(w, allowed)
		t.Logf("%s of %s: %d writes acknowledged, %d lost, longest outage %.1f s, all servers back after %.0f s", fault.name,
			victim, len(w.Acknowledged())-before, lost, dbclient.LongestGap(w.Acknowledged()[before-1:]).Seconds(),
			time.Since(began).Seconds())
		if fenced := d.power.events(); fault.name != "power loss" && len(fenced) > 0 {
			t.Fatalf("the %s caused fencing: %v", fault.name, fenced)
		}
	}
	t.Logf("total: %d writes acknowledged, %d lost", len(w.Acknowledged()), len(d.lost))
}

// replicatedDatabase is a cluster of three nodes with fencing. It runs the promotable resource "db", and a virtual IP
// on the node of a promoted instance.
type replicatedDatabase struct {
	*failover.Cluster
	t       *testing.T
	server  databaseServer
	writer  *dbclient.Writer
	bundled bool
	power   *powerSwitch
	lost    map[string]bool // acknowledged writes that an earlier fault was allowed to lose
}

func newReplicatedDatabase(t *testing.T, server databaseServer, bundled bool) *replicatedDatabase {
	t.Helper()
	needPodman(t)
	needAgents(t, "/usr/lib/ocf/resource.d/heartbeat/"+server.agent)
	for _, file := range append([]string{"/usr/bin/dpkg"}, server.files...) {
		if _, err := os.Stat(file); err != nil {
			t.Skipf("NOT RUN: %v; on Debian, 'scripts/setup mariadbd redis-server' installs it", err)
		}
	}
	c := newCluster(t, 3)
	d := &replicatedDatabase{Cluster: c, t: t, server: server, bundled: bundled, power: newPowerSwitch(t, c), lost: map[string]bool{}}
	t.Cleanup(d.saveArtifacts)
	d.power.createDevices(t)
	for _, node := range c.Nodes() {
		sh(t, c, node, server.prepare)
	}
	create := "pcs resource create db ocf:heartbeat:" + server.agent + " " + server.options
	parent, meta := "db-clone", fmt.Sprintf("promoted-max=%d", server.promoted)
	if bundled {
		d.importImage()
		parent = "db-bundle"
		create = "pcs resource bundle create db-bundle container podman image=localhost/db:1 replicas=3 network=host " + meta +
			` run-command="/usr/sbin/gpcsd remote" network control-port=3123 storage-map source-dir=/srv/db target-dir=/srv/db
` + create + " meta container-attribute-target=host " + server.meta + " bundle db-bundle"
	} else {
		create += " promotable meta " + meta + " " + server.meta + " --future"
	}
	sh(t, c, "node1", `set -e
pcs property set stonith-enabled=true no-quorum-policy=stop
`+create+`
pcs resource create vip ocf:heartbeat:IPaddr2 ip=`+failover.VIP+` cidr_netmask=24 meta resource-stickiness=1 --disabled
pcs constraint colocation add vip with Promoted `+parent+`
pcs constraint order promote `+parent+` then start vip kind=`+server.orderKind+`
pcs resource enable vip`)
	return d
}

func (d *replicatedDatabase) importImage() {
	archive := filepath.Join(binDir, d.Name()+".tar") // the nodes see binDir as /usr/lib/gpcs
	defer os.Remove(archive)
	build := exec.Command("sh", append([]string{"-c", debianImage, "sh", archive, d.server.packages}, d.server.files...)...)
	if out, err := build.CombinedOutput(); err != nil {
		d.t.Fatalf("build the image: %v\n%s", err, out)
	}
	for _, node := range d.Nodes() {
		must(d.t, d.Cluster, node, "podman", "import", "-q", "/usr/lib/gpcs/"+filepath.Base(archive), "localhost/db:1")
	}
}

// switchOver moves the clients to another node. If all instances are promoted, only the virtual IP moves.
func (d *replicatedDatabase) switchOver(node string) {
	id := "db"
	if d.server.promoted > 1 {
		id = "vip"
	}
	if result, _ := switchOver(d.t, d.Cluster, id); result.From != node {
		d.t.Errorf("switchover = %+v, want one from %s", result, node)
	}
}

// crash kills a node's container or, in a clone, the server that the container would hold.
func (d *replicatedDatabase) crash(node string) {
	if d.bundled {
		sh(d.t, d.Cluster, node, "podman kill $(podman ps -q)")
	} else {
		sh(d.t, d.Cluster, node, "kill -9 $(cat "+d.server.pidFile+")")
	}
	d.await(func() error {
		if out := must(d.t, d.Cluster, node, "pcs", "resource", "failcount"); !strings.Contains(out, "Failcounts for") {
			return fmt.Errorf("the cluster has not noticed the crash on %s: %s", node, out)
		}
		return nil
	})
}

// standby keeps a node in standby until its server has stopped and another node accepts writes.
func (d *replicatedDatabase) standby(node string) {
	must(d.t, d.Cluster, node, "pcs", "node", "standby", node, fmt.Sprintf("--wait=%.0f", recoveryTimeout.Seconds()))
	if _, err := queryServer(d.Cluster, d.server.read(node)); err == nil {
		d.t.Fatalf("the server on %s still responds in standby", node)
	}
	d.awaitWrites(d.writer, 2)
	must(d.t, d.Cluster, node, "pcs", "node", "unstandby", node)
}

// cutPower powers a node off, and waits until fencing has powered it on again.
func (d *replicatedDatabase) cutPower(node string) {
	if _, err := d.Kill(node); err != nil {
		d.t.Fatal(err)
	}
	d.await(func() error {
		if events := d.power.events(); len(events) != 1 || events[0] != "on "+node {
			return fmt.Errorf("the power switch did %q, want a reboot of %s", events, node)
		}
		return nil
	})
}

// awaitHealthy waits until all instances have their roles, the client writes again, and every server has the
// acknowledged writes. The servers may lack up to allowed further writes. It returns how many they lack.
func (d *replicatedDatabase) awaitHealthy(w *dbclient.Writer, allowed int) int {
	d.t.Helper()
	d.await(d.checkRoles)
	d.awaitWrites(w, 20)
	acknowledged, before := w.Acknowledged(), len(d.lost)
	var missing map[string]bool
	d.await(func() error {
		missing = map[string]bool{}
		for _, node := range d.Nodes() {
			out, err := queryServer(d.Cluster, d.server.read(node))
			if err != nil {
				return err
			}
			stored := map[string]bool{}
			for _, n := range strings.Fields(out) {
				stored[n] = true
			}
			for _, a := range acknowledged {
				if n := fmt.Sprint(a.Number); !stored[n] {
					missing[n] = true
				}
			}
			if len(missing) > before+allowed {
				return fmt.Errorf("%s lacks %d of the %d acknowledged writes", node, len(missing), len(acknowledged))
			}
		}
		return nil
	})
	d.lost = missing
	return len(missing) - before
}

// awaitWrites waits until n more writes are acknowledged.
func (d *replicatedDatabase) awaitWrites(w *dbclient.Writer, n int) {
	d.t.Helper()
	want := len(w.Acknowledged()) + n
	d.await(func() error {
		if len(w.Acknowledged()) < want {
			return fmt.Errorf("the client cannot write: %w", w.LastError())
		}
		return nil
	})
}

// checkRoles returns an error unless the cluster is idle, with an instance on each node and the right number promoted.
func (d *replicatedDatabase) checkRoles() error {
	if err := d.AwaitSettled(stepTimeout); err != nil {
		return err
	}
	status := must(d.t, d.Cluster, "node1", "crm_mon", "--output-as=xml")
	count := func(role string) int { return strings.Count(status, ":"+d.server.agent+`" role="`+role+`"`) }
	if promoted, unpromoted := count("Promoted"), count("Unpromoted"); promoted != d.server.promoted || promoted+unpromoted != 3 {
		return fmt.Errorf("%d instances are promoted and %d unpromoted, want %d of 3 promoted", promoted, unpromoted, d.server.promoted)
	}
	return nil
}

func (d *replicatedDatabase) await(check func() error) {
	d.t.Helper()
	if err := wait.Poll(recoveryTimeout, 500*time.Millisecond, check); err != nil {
		d.t.Fatal(err)
	}
}

// saveArtifacts copies each node's scheduler inputs and logs to the test's artifact directory.
func (d *replicatedDatabase) saveArtifacts() {
	for _, node := range d.Nodes() {
		const script = `mkdir -p "$1" && cd "$2" && for f in var/lib/pacemaker/pengine var/log/gpcsd.log var/log/pacemaker/bundles srv/db/log var/log/postgresql var/log/mysqld.log; do
	[ ! -e $f ] || cp -r $f "$1"
done`
		save := exec.Command("sh", "-c", script, "sh", filepath.Join(d.t.ArtifactDir(), node), d.DiskPath(node, "/"))
		if out, err := save.CombinedOutput(); err != nil {
			d.t.Logf("save the files of %s: %v\n%s", node, err, out)
		}
	}
}
