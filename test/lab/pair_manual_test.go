package lab

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/test/checks/docs"
)

const aptInstall = "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends -o Dpkg::Use-Pty=0 "

// blocksOf returns the commands of a page in docs/.
func (p *pair) blocksOf(page string) (blocks []*docs.Block) {
	p.t.Helper()
	parts, err := docs.Read("../..", "docs/"+page)
	if err != nil {
		p.t.Fatal(err)
	}
	for _, part := range parts {
		blocks = append(blocks, part.Blocks...)
	}
	return blocks
}

// follow runs the first block of a page that contains a text. replacements has pairs of old and new strings, with which
// a reader would adapt the example.
func (p *pair) follow(node, page, text string, replacements ...string) string {
	p.t.Helper()
	blocks := p.blocksOf(page)
	i := slices.IndexFunc(blocks, func(b *docs.Block) bool { return strings.Contains(b.Text, text) })
	if i < 0 {
		p.t.Fatalf("%s has no block with %q", page, text)
	}
	b := blocks[i]
	b.Text = strings.NewReplacer(replacements...).Replace(b.Text)
	b.Output = "" // it shows the page's own cluster
	return p.typeBlock(node, b)
}

// typeBlock runs a block on a node or on the client, responds to its prompts, and checks and returns its output.
func (p *pair) typeBlock(place string, b *docs.Block) string {
	p.t.Helper()
	line := "exec <<<'" + cmp.Or(b.Type, "hacluster") + "'; " + script(b)
	var out string
	var err error
	if place == "client" {
		out, err = p.command("client", "env", "no_proxy=*", "bash", "-c", line)
	} else {
		out, err = p.try(place, line)
	}
	p.logf("%s, %s# %s%s", b.At(), place, b.Text, out)
	if err := cmp.Or(err, b.CheckOutput(out)); err != nil {
		p.t.Fatalf("%s on %s: %v", b.At(), place, err)
	}
	return out
}

// installHosts installs gpcs on new hosts. Cluster nodes also get nginx and PostgreSQL, which Debian enables and starts.
func (p *pair) installHosts(hosts ...string) {
	p.copyRepository()
	for _, n := range hosts {
		if n != witness {
			p.on(n, aptInstall+"postgresql $(cat /root/oldest)")
			p.on(n, "mkdir -p /var/www/html && hostname >/var/www/html/index.html")
			p.wantOutput(n, "systemctl is-enabled nginx postgresql | xargs", "enabled enabled")
			p.on(n, "systemctl is-active nginx && pg_isready")
		}
		p.on(n, "echo 'Acquire::Retries 0;' >/etc/apt/apt.conf.d/no-uplink")
		for _, b := range labBlocks(p.t, "../..", installPage) {
			p.on(n, script(b))
		}
	}
}

// disableNginxUnit runs the command from the tutorial's prerequisites.
func (p *pair) disableNginxUnit(node string) { p.run(node, "systemctl disable --now nginx") }

// followTutorial runs the tutorial with its power loss, up to the removal of the cluster.
func (p *pair) followTutorial() {
	for _, n := range pairNodes {
		p.disableNginxUnit(n)
	}
	for _, b := range p.blocksOf("start/first-cluster.md") {
		for _, action := range b.Before {
			switch verb, argument, _ := strings.Cut(action, " "); verb {
			case "kill":
				p.run(argument, "pcs resource move virtual_ip "+argument) // as the text says
				p.powerOff(argument)
				p.awaitServices(site)
			case "boot":
				p.powerOn(argument)
			case "settle":
				p.awaitOutput("node1", "pcs status wait 60 && pcs status", "Online: [ "+argument+" ]")
			default:
				p.on(strings.TrimSuffix(verb, ":"), argument)
			}
		}
		if !strings.Contains(b.Text, "pcs cluster destroy") {
			p.typeBlock(b.Place, b)
		}
	}
	p.awaitServices(site)
}

func (p *pair) followProtect() {
	p.keepServing(site, func() {
		out := p.follow("node1", "fencing/protect.md", "pcs cluster protect --witness")
		p.advisedDrill = p.submatch(`run: (pcs cluster drill.*)`, out)
	})
}

// followPostgreSQL puts data into the running server of node1, and hands that database over to the cluster.
func (p *pair) followPostgreSQL() {
	p.on("node1", `su - postgres -c 'psql -v ON_ERROR_STOP=1' <<'END'
CREATE ROLE shop LOGIN PASSWORD 'shop';
CREATE DATABASE shop OWNER shop;
\connect shop
SET ROLE shop;
CREATE TABLE orders (id integer PRIMARY KEY);
INSERT INTO orders VALUES (0);
END`)
	p.ledger.add(0)
	for _, n := range pairNodes {
		p.allowSQLClients(n)
	}
	p.keepServing(site, func() {
		p.follow("node1", "services/postgresql/README.md", "pcs postgresql create")
	})
	p.run("node1", "pcs resource update db synchronous=always --wait") // for the first steps
	// The doctor would otherwise advise against synchronous=always after each step.
	p.run("node1", "pcs doctor --accept recovery-limited:db --reason 'each commit must be on two disks'")
}

func (p *pair) allowSQLClients(node string) {
	p.follow(node, "services/postgresql/README.md", "pg_hba.conf", "/15/", "/"+p.on(node, "ls /etc/postgresql")+"/")
}
