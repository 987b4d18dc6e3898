package lab

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/checks/docs"
)

var patchRounds = flag.Int("rounds", 2, "number of rolling updates in each TestPatchDay test")

const (
	pgBouncerPage = "services/postgresql/pgbouncer.md"
	witnessIP     = "192.168.1.12"

	// reinstall makes dpkg replace the files of a package, and run the scripts of an upgrade.
	reinstall = "apt-get install -y --reinstall -o Dpkg::Use-Pty=0 "
)

// Rolling updates with reboots of the guide's pair fail no transaction of a client of PgBouncer. The test logs the delays,
// which mean something only on an otherwise idle machine.
func TestPatchDay_Gpcs(t *testing.T) {
	p := bootPair(t, 3, preparePatchDay("", "pgbouncer"))
	blocks := labBlocks(t, "../..", guidePage)
	powerLoss := slices.IndexFunc(blocks, func(b *docs.Block) bool { return len(b.Before) > 0 })
	p.followGuide(blocks[:powerLoss])
	p.followPgBouncer()
	p.watchForDuplicates()

	rounds := p.measureRounds("gpcs", p.updateRolling)
	for i, r := range rounds {
		if r.failed > 0 || r.errors != "" {
			t.Errorf("round %d: %v; want no failure\n%s", i+1, r, r.errors)
		}
		if r.stored != r.acknowledged {
			t.Errorf("round %d: the database has %d new transactions, want %d", i+1, r.stored, r.acknowledged)
		}
	}
	p.run("node1", "pcs doctor")
}

// preparePatchDay returns a script like prepareDisk that also downloads packages for the nodes and for the witness. The
// witness keeps PostgreSQL's programs, because they include pgbench.
func preparePatchDay(nodePackages, witnessPackages string) string {
	const download = "apt-get install -y --download-only --no-install-recommends "
	return "if [ $1 = " + witness + " ]; then\npg_dropcluster $(ls /etc/postgresql) main\n" + download + witnessPackages +
		"\nelse\n" + prepareDisk + "\n" + download + nodePackages + "\nfi"
}

// followPgBouncer sets up PgBouncer on the witness as its page says.
func (p *pair) followPgBouncer() {
	p.follow("node1", pgBouncerPage, "pcs resource update", "192.168.1.50", witnessIP)
	p.startPgBouncer(p.follow("node1", pgBouncerPage, "pgbouncer-user.txt"), "host="+databaseIP)
	p.await("a status without a problem of PgBouncer", func() bool {
		return !strings.Contains(p.on("node1", "pcs postgresql status"), "PgBouncer")
	})
}

var iniBlock = regexp.MustCompile("(?s)```ini\n(.*?)```")

// startPgBouncer installs PgBouncer on the witness, and adds the settings of its page to Debian's. adminLine is the
// line of the user gpcs in auth_file, and server is the connection string of the databases.
func (p *pair) startPgBouncer(adminLine, server string) {
	page, err := os.ReadFile("../../docs/" + pgBouncerPage)
	if err != nil {
		p.t.Fatal(err)
	}
	settings := strings.NewReplacer("   ", "", "192.168.1.50", witnessIP, "host="+databaseIP, server).
		Replace(iniBlock.FindStringSubmatch(string(page))[1])
	p.on(witness, aptInstall+"pgbouncer")
	p.appendFile(witness, "/etc/pgbouncer/userlist.txt", adminLine+"\n"+`"shop" "shop"`)
	// A second [pgbouncer] would reset the settings of the first, which is the last section of Debian's file.
	const file = "/etc/pgbouncer/pgbouncer.ini"
	databases, general, _ := strings.Cut(settings, "[pgbouncer]")
	p.appendFile(witness, file, general+databases)
	p.on(witness, "systemctl restart pgbouncer")
}

func (p *pair) appendFile(host, path, text string) {
	p.t.Helper()
	p.on(host, "cat >>"+path+" <<'END'\n"+text+"\nEND")
}

// updateRolling updates and reboots both nodes with one command, and waits until the cluster could lose either again.
func (p *pair) updateRolling(update string) {
	p.on("node1", "systemd-run pcs cluster reboot --rolling --yes --update '"+update+"'")
	first := p.completeReboot(pairNodes...)
	p.completeReboot(p.other(first))
	p.await("the end of the rolling reboot", func() bool {
		out, _ := p.try(first, "pcs cluster reboot --status | head -n 1")
		return strings.HasSuffix(out, ": done")
	})
	for _, n := range pairNodes {
		p.on(n, "grep '^Setting up' /var/lib/gpcs/update.log")
	}
	p.awaitHealthy()
}

// measureRounds runs rolling updates under load, and logs the figures of each. Odd rounds reinstall PostgreSQL and
// nginx, and even rounds the package of the cluster manager. updateNodes runs a shell command on both nodes, with their
// reboots.
func (p *pair) measureRounds(managerPackage string, updateNodes func(update string)) (rounds []figures) {
	packages := []string{"postgresql-" + p.on("node1", "ls /usr/lib/postgresql") + " nginx", managerPackage}
	p.on(witness, fmt.Sprintf("pgbench --initialize --quiet --scale=%d %s", pgbenchScale, pooledURL))
	for i := range *patchRounds {
		start, updated := time.Now(), packages[i%len(packages)]
		r := p.underLoad(func() { updateNodes(reinstall + updated) })
		p.logf("round %d (%s, %.0f s): %v", i+1, updated, time.Since(start).Seconds(), r)
		rounds = append(rounds, r)
	}
	p.logf("%s", summarize(rounds))
	return rounds
}
