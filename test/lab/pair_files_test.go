package lab

import (
	"strings"
	"time"
)

// This file has the step of TestPair in which an administrator edits files on one node.

// newCertificate writes the shop's key and certificate. A common name must follow.
const newCertificate = "mkdir -p /etc/ssl/shop && cd /etc/ssl/shop && " +
	"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout key.pem -out cert.pem -subj /CN="

// changeFiles edits files on the active node or on the other one. Each edit must be noticed, and be in effect after a copy and a failover.
func (p *pair) changeFiles() {
	const configDir = " /etc/postgresql/$(ls /etc/postgresql)/main/"
	active := p.holder(databaseIP)
	passive := p.other(active)
	p.moveServicesTo(active)
	p.run(active, `pcs resource files add web_server /etc/ssl/shop /var/www/shop && su - postgres -c "psql -c 'CREATE ROLE report LOGIN'"`)
	if out, err := p.queryAsReport("SELECT 1"); err == nil {
		p.t.Fatalf("the role report can log in before pg_hba.conf allows that: %s", out)
	}

	var restart string
	p.keepServing(site|primary|commits, func() {
		p.editAndSync(active, "web_server", "/etc/nginx/conf.d/shop.conf is missing", newCertificate+`first && mkdir /var/www/shop &&
echo welcome >/var/www/shop/index.html && echo 'server { listen 443 ssl; root /var/www/shop;
	ssl_certificate /etc/ssl/shop/cert.pem; ssl_certificate_key /etc/ssl/shop/key.pem; }' >/etc/nginx/conf.d/shop.conf`)
		p.awaitShop("first")
		p.editAndSync(passive, "web_server", "/etc/ssl/shop/cert.pem differs", newCertificate+"renewed")
		p.awaitShop("renewed")
		p.editAndSync(active, "db", "pg_hba.conf differs", "sed -i '0,/^local/s//host postgres report samenet trust\\n&/'"+configDir+"pg_hba.conf")
		p.wantSetting("max_connections", "100")
		out := p.editAndSync(passive, "db", "postgresql.conf differs", "sed -i 's/^max_connections.*/max_connections = 150/'"+configDir+"postgresql.conf")
		restart = p.submatch(`(?s)restart is due for max_connections.*'(pcs postgresql restart db)'`, out)
	})
	p.keepServing(site, func() {
		p.run(active, restart)
		p.awaitHealthy()
	})
	p.wantSetting("max_connections", "150")

	p.moveServicesTo(active)
	p.powerOff(active)
	p.awaitSurvivor(active)
	p.awaitShop("renewed")
	p.wantSetting("max_connections", "150")
	p.powerOn(active)
	p.awaitHealthy()

	// A later step replaces a node, which has only the default site.
	p.run(active, `rm -r /etc/nginx/conf.d/shop.conf /etc/ssl/shop /var/www/shop && pcs resource files sync web_server --force &&
pcs resource files remove web_server /etc/ssl/shop /var/www/shop`)
}

// editAndSync runs a command on a node, waits until the other node reports the difference, and returns the output of the copy. The
// timeout of a wait is also the two minutes that the manual promises.
func (p *pair) editAndSync(node, resource, difference, edit string) string {
	p.t.Helper()
	isReported := func() bool { return strings.Contains(p.verdicts(p.other(node)), difference) }
	if isReported() {
		p.t.Fatalf("%q is reported before the edit", difference)
	}
	p.run(node, edit)
	editedAt := time.Now()
	p.await("the report that "+difference, isReported)
	p.logf("noticed after %.0f s: %s", time.Since(editedAt).Seconds(), p.verdicts(p.other(node)))
	out := p.run(node, "pcs resource files sync "+resource)
	p.await("the end of that report", func() bool { return !strings.Contains(p.verdicts(p.other(node)), "the files of") })
	return out
}

// verdicts returns the output of "pcs why" as one line.
func (p *pair) verdicts(node string) string {
	return strings.Join(strings.Fields(p.on(node, "pcs why")), " ")
}

// awaitShop waits until the virtual IP serves the shop with a certificate.
func (p *pair) awaitShop(commonName string) {
	p.t.Helper()
	p.awaitOutput(witness, "curl -skv -m 5 https://"+siteIP, "subject: CN="+commonName, "welcome")
}

func (p *pair) queryAsReport(sql string) (string, error) {
	return p.try(witness, "psql -wAt -h "+databaseIP+" -U report postgres -c '"+sql+"'")
}

// wantSetting checks a setting of the primary, through the rule that was added to pg_hba.conf.
func (p *pair) wantSetting(name, want string) {
	p.t.Helper()
	if got, err := p.queryAsReport("SHOW " + name); err != nil || got != want {
		p.t.Errorf("%s = %q, %v, want %s", name, got, err, want)
	}
}
