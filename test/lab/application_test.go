package lab

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/checks/docs"
)

const (
	applicationPage = "docs/start/application.md"

	// prepareApplication also downloads the packages that the page installs.
	prepareApplication = prepareDisk + "\napt-get install -y --download-only --no-install-recommends gunicorn python3-psycopg2 certbot pebble"

	// The witness runs a test CA for the page's certificate.
	startCA = `apt-get install -y pebble; echo ` + siteIP + ` shop.example.com >>/etc/hosts; cd /root
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node3 -keyout ca.key -out ca.pem
echo '{"pebble": {"listenAddress": ":14000", "certificate": "/root/ca.pem", "privateKey": "/root/ca.key", "httpPort": 80}}' >ca.json
systemd-run --setenv=PEBBLE_{VA_NOSLEEP=1,WFE_NONCEREJECT=0,AUTHZREUSE=0} pebble -config /root/ca.json`
	useCA = `mkdir -p /root/.config/letsencrypt
printf '%s\n' server=https://node3:14000/dir {no-verify-ssl,agree-tos,register-unsafely-without-email}=true >/root/.config/letsencrypt/cli.ini`

	postInterval = 100 * time.Millisecond
	// maxApplicationOutage is the longest time without a successful request after a hang or a power loss.
	maxApplicationOutage = 10 * time.Second
)

var keepLab = flag.Duration("keep", 0, "keep the hosts of TestApplication for this long after its steps, for experiments")

// The page's commands lead from the end of the guide to an application. A client with default settings then posts ten times a second,
// through moves, deployments and failures. To run some of the steps, use -run TestApplication/NAME.
func TestApplication(t *testing.T) {
	p := bootPair(t, 3, prepareApplication)
	guide := labBlocks(t, "../..", guidePage)
	guide = guide[:slices.IndexFunc(guide, func(b *docs.Block) bool { return b.Before != nil })] // up to its test of a failure
	p.followGuide(guide)
	p.on(witness, startCA)
	p.on("node1", useCA)
	p.on("node2", useCA)
	p.followBlocks(labBlocks(t, "../..", applicationPage))
	p.startClientEvery(postInterval, site, postNote)
	for _, s := range []struct {
		name string
		run  func(*pair)
	}{
		{"planned moves", (*pair).moveApplication},
		{"good deployments", (*pair).deployGoodVersions},
		{"bad deployments", (*pair).deployBadVersions},
		{"renewal", (*pair).renewCertificate},
		{"local data", (*pair).addApplicationWithVolume},
		{"hang", (*pair).hangApplication},
		{"database outage", (*pair).stopDatabaseUnderApplication},
		{"power loss", (*pair).loseServingNode},
	} {
		t.Run(s.name, func(stepT *testing.T) {
			p.t = stepT
			defer func() { p.t = t }()
			p.awaitOutput(p.runningNode(), "pcs why", "shop is up")
			s.run(p)
			p.wantSafe()
		})
	}
	time.Sleep(*keepLab)
}

// applicationClient keeps its connection open, and repeats no POST.
var applicationClient = &http.Client{Transport: &http.Transport{DialContext: dialInLab}}

func postNote(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+siteIP, strings.NewReader("posted"))
	if err != nil {
		return err
	}
	response, err := applicationClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if _, err = io.Copy(io.Discard, response.Body); err == nil && response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return err
}

func (p *pair) moveApplication() {
	p.keepServing(site, func() {
		for range 20 {
			from := p.holder(siteIP)
			p.on(from, "pcs resource move shop-ip")
			p.awaitAddressOn(p.other(from))
			p.awaitServices(site)
		}
	})
}

func (p *pair) awaitAddressOn(node string) {
	p.await("the address on "+node, func() bool { return p.hasAddress(node, siteIP) })
}

func (p *pair) deployGoodVersions() {
	for i, isFromServingNode := range []bool{true, false} {
		source, version := p.deploymentSource(isFromServingNode), fmt.Sprint("version ", 3+i)
		p.keepServing(site, func() {
			p.run(source, "sed -i 's/version [0-9]/"+version+"/' /srv/shop/shop.py && pcs resource files sync shop")
		})
		for _, node := range pairNodes {
			p.wantOutput(node, "curl -s http://127.0.0.1/", "shop, "+version)
		}
	}
	p.keepServing(site, func() {
		p.run("node1", "echo 'add_header X-Shop yes;' >/etc/nginx/conf.d/shop.conf && pcs resource files sync shop-web")
	})
}

func (p *pair) deploymentSource(isServing bool) string {
	if isServing {
		return p.holder(siteIP)
	}
	return p.other(p.holder(siteIP))
}

func (p *pair) deployBadVersions() {
	p.run("node1", "pcs resource update shop op start timeout=20s") // a failing check is awaited for that long
	good := p.on("node1", "cat /srv/shop/shop.py")
	for _, tc := range []struct {
		resource, edit    string
		isFromServingNode bool
	}{
		{"shop", "echo 'not python' '(' >>/srv/shop/shop.py", true},
		{"shop", "sed -i s,bin/gunicorn,bin/missing, /etc/systemd/system/shop.service", true},
		{"shop", "sed -i 's/200 OK/500 Broken/' /srv/shop/shop.py", false},
		{"shop-web", "sed -i s/8000/8001/ /etc/nginx/sites-available/default && pcs resource update shop-web op start timeout=20s", true},
	} {
		source, holder := p.deploymentSource(tc.isFromServingNode), p.holder(siteIP)
		p.keepServing(site, func() {
			out, err := p.try(source, tc.edit+" && pcs plan resource files sync "+tc.resource+" && pcs resource files sync "+tc.resource)
			if p.logf("%s# %s\n%s", source, tc.edit, out); err == nil || !strings.Contains(out, "healthy with the former files") {
				p.t.Errorf("the deployment of %q ended with %v, want a failure and a rollback", tc.edit, err)
			}
		})
		for _, node := range pairNodes {
			p.wantOutput(node, "cat /srv/shop/shop.py", good)
			p.on(node, "curl -fsS http://127.0.0.1/ && grep 8000 /etc/nginx/sites-available/default")
		}
		if now := p.holder(siteIP); now != holder {
			p.t.Errorf("the deployment of %q has moved the address to %s", tc.edit, now)
		}
	}
}

// renewCertificate runs the job of certbot's timer on the node without the address.
func (p *pair) renewCertificate() {
	const serial = " | openssl x509 -noout -serial"
	served := func(host string) string {
		return p.on(witness, "openssl s_client -connect "+host+":443 </dev/null 2>/dev/null"+serial)
	}
	old, node := served(siteIP), p.other(p.holder(siteIP))
	p.keepServing(site, func() {
		p.run(node, "pcs resource move renewal "+node+`; sed -i '1i renew_before_expiry = 99 years' /etc/letsencrypt/renewal/*.conf
			echo no-random-sleep-on-renew=true >>/root/.config/letsencrypt/cli.ini; systemctl start certbot`)
	})
	if first, second := served("node1"), served("node2"); first == old || first != second {
		p.t.Errorf("the nodes serve the certificates %s and %s, want the successor of %s", first, second, old)
	}
	p.run(node, "pcs resource files diff shop-web")
}

// addApplicationWithVolume shares nginx with an application that runs on one node. A hang of that application needs no comparison.
func (p *pair) addApplicationWithVolume() {
	const arguments = "wiki ip=192.168.1.102 health=http://127.0.0.1:8080/ web=nginx volume=wiki-data"
	const wikiPID = "systemctl show --property=MainPID --value wiki"
	for _, node := range pairNodes {
		p.on(node, `printf '[Service]\nExecStart=python3 -m http.server -d /srv/wiki 8080\n' >/etc/systemd/system/wiki.service`)
	}
	p.keepServing(site, func() {
		p.run("node1", "pcs resource create wiki-data ocf:heartbeat:Filesystem device=tmpfs directory=/srv/wiki fstype=tmpfs --force")
		p.run("node1", "pcs plan -- application create "+arguments+" && pcs application create "+arguments)
		p.awaitOutput("node1", "pcs why", "wiki-group is up")
		node := p.holder("192.168.1.102")
		hung := p.on(node, wikiPID+"; systemctl kill --signal=STOP wiki")
		p.awaitOutput(node, "pcs why", "wiki-group is DOWN")
		p.awaitOutput(node, "[ $("+wikiPID+") != "+hung+" ] && pcs why", "wiki-group is up on "+node)
		p.run(node, "pcs resource delete wiki-group wiki-data")
	})
}

// wantShortOutage runs fault, and checks the longest time between two successful requests until the site works again.
func (p *pair) wantShortOutage(fault func()) {
	start := time.Now().Add(-time.Second)
	p.keepServing(0, func() { fault(); p.awaitServices(site) })
	var longest time.Duration
	for _, r := range p.clients[site].since(start) {
		if r.err == nil {
			longest, start = max(longest, r.end.Sub(start)), r.end
		}
	}
	if p.logf("longest time without a response: %.1f s", longest.Seconds()); longest >= maxApplicationOutage {
		p.t.Errorf("the site was down for %v, want less than %v", longest, maxApplicationOutage)
	}
}

const mainPID = "systemctl show --property=MainPID --value shop"

func (p *pair) hangApplication() {
	node := p.holder(siteIP)
	hung, healthy := p.on(node, mainPID), p.on(p.other(node), mainPID)
	p.wantShortOutage(func() {
		p.run(node, "systemctl kill --signal=STOP shop")
		p.awaitAddressOn(p.other(node))
	})
	p.awaitOutput(node, "[ $("+mainPID+") != "+hung+" ] && curl -s -m 2 http://127.0.0.1/", "shop, version")
	p.run(node, "pcs status")
	p.wantOutput(p.other(node), mainPID, healthy)
}

func (p *pair) stopDatabaseUnderApplication() {
	state := func() string {
		return p.on("node1", mainPID) + " " + p.on("node2", mainPID) + " " + p.on("node1", "pcs history --since 1h | grep -c 'shop-ip moved'")
	}
	before := state()
	p.run("node1", "pcs resource disable db-clone && pcs status wait 60")
	p.awaitOutput("node1", "pcs why", "shop is DOWN")
	time.Sleep(30 * time.Second) // longer than the confirmation of a hang
	p.run("node1", "pcs resource enable db-clone")
	p.awaitOutput("node1", "pcs why", "shop is up", "db is up")
	if after := state(); after != before {
		p.t.Errorf("main processes and number of moves = %s after the outage, want them unchanged: %s", after, before)
	}
}

func (p *pair) loseServingNode() {
	for _, hasPrimary := range []bool{false, true} {
		if node := p.holder(siteIP); (p.holder(databaseIP) == node) != hasPrimary {
			p.run(node, "pcs resource move shop-ip")
		}
		node := p.holder(siteIP)
		p.logf("the node with the address also has the primary: %t", hasPrimary)
		p.wantShortOutage(func() {
			p.powerOff(node)
			p.awaitAddressOn(p.other(node))
		})
		p.powerOn(node)
		p.awaitOutput(p.other(node), "pcs why", "shop is up", "db is up")
	}
}
