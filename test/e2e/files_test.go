package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// awaitVerdict waits for as long as the manual gives the cluster to notice a difference.
func awaitVerdict(t *testing.T, c *failover.Cluster, node string, texts ...string) {
	t.Helper()
	err := wait.Poll(2*time.Minute, 200*time.Millisecond, func() error {
		got := strings.Join(strings.Fields(runOn(t, c, node, "pcs", "why").Stdout), " ")
		for _, text := range texts {
			if !strings.Contains(got, text) {
				return fmt.Errorf("pcs why = %q, want %q", got, text)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// wantResult runs a shell command, and checks its exit status and its output. A text after "!" must be absent.
func wantResult(t *testing.T, c *failover.Cluster, node, line string, status int, texts ...string) {
	t.Helper()
	r := runOn(t, c, node, "sh", "-c", line)
	got := r.Stdout + r.Stderr
	t.Logf("%s: %s\n%s", node, line, got)
	if r.Code != status {
		t.Fatalf("%s: status %d, want %d", line, r.Code, status)
	}
	for _, text := range texts {
		if text, isForbidden := strings.CutPrefix(text, "!"); strings.Contains(got, text) == isForbidden {
			t.Fatalf("%s: the presence of %q is %v, want %v", line, text, isForbidden, !isForbidden)
		}
	}
}

func TestFiles_SiteSurvivesFailover(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	active := activeNode(t, c)
	other := map[string]string{"node1": "node2", "node2": "node1"}[active]
	wantShop := func(text string) {
		t.Helper()
		awaitOutput(t, c, other, "curl -s -H 'Host: shop' http://"+failover.VIP+"/", text)
	}
	wantResult(t, c, active, "pcs resource files diff web_server; pcs doctor; true", 0, "have the same files", "!file-differs")

	sh(t, c, active, `pcs resource files add web_server /srv/shop/ && pcs resource files exclude web_server '/srv/shop/*.local'
mkdir -p /srv/shop && echo first >/srv/shop/index.html && echo mine >/srv/shop/a.local && chown -R www-data: /srv/shop
printf -- '-----BEGIN PRIVATE KEY-----\nMARKER1\n' >/etc/nginx/shop-key && chmod 600 /etc/nginx/shop-key
echo 'server { listen 80; server_name shop; root /srv/shop; }' >/etc/nginx/conf.d/shop.conf`)
	awaitVerdict(t, c, other, "at risk", "/etc/nginx/conf.d/shop.conf is missing on "+other)
	wantResult(t, c, other, "pcs doctor", 1, "[file-differs]", "/srv/shop is missing on "+other)
	wantResult(t, c, active, "pcs plan -- resource files sync web_server", 0, "add /srv/shop/index.html", "!a.local")
	sh(t, c, other, "test ! -e /srv/shop")

	site := watchSite(c.Client)
	wantResult(t, c, other, "pcs resource files sync web_server from="+active, 0, active+": reloaded")
	wantShop("first")
	checkNoRequestLost(t, site)
	wantResult(t, c, other, "stat -c '%U %a' /srv/shop/index.html /etc/nginx/shop-key; ls /srv/shop", 0, "www-data 644\nroot 600\n", "!a.local")
	awaitOutput(t, c, other, "pcs why | head -n 1", "web_server is up")

	wantResult(t, c, active, "pcs resource ban web_server "+other+" && pcs resource files diff web_server && pcs resource clear web_server", 0,
		"have the same files")

	// A key is never shown, and a file that is newer or would be deleted needs consent.
	sh(t, c, active, "sed -i s/MARKER1/MARKER2/ /etc/nginx/shop-key; echo second >/srv/shop/index.html")
	wantResult(t, c, active, "pcs resource files diff web_server", 0, "shop-key differs", "+ second", "- first", "!MARKER")
	sh(t, c, other, "echo extra >/srv/shop/extra; touch -d '1 hour' /srv/shop/index.html")
	wantResult(t, c, active, "pcs resource files sync web_server", 1, "delete /srv/shop/extra", "replace the newer /srv/shop/index.html", "--force")
	sh(t, c, other, "grep -x first /srv/shop/index.html")
	wantResult(t, c, active, "pcs resource files sync web_server --force", 0)
	wantResult(t, c, active, "pcs resource files show web_server", 0, "version 20", "a.local is left out")
	wantResult(t, c, active, "pcs plan -- resource files restore web_server", 0, "add /srv/shop/extra")
	wantResult(t, c, active, "pcs resource files restore web_server", 0)
	sh(t, c, other, "grep -x first /srv/shop/index.html && grep -x extra /srv/shop/extra")
	wantResult(t, c, active, "pcs resource files sync web_server --force", 0)

	// A typo stops the command on the source. A file that only the source has stops it on the target.
	sh(t, c, active, "echo 'typo;' >/etc/nginx/conf.d/bad.conf")
	wantResult(t, c, active, "pcs resource files sync web_server", 1, "unknown directive", "!reloaded\n"+active)
	sh(t, c, active, "touch /opt/only-here.conf; echo 'include /opt/only-here.conf;' >/etc/nginx/conf.d/bad.conf; echo third >/srv/shop/index.html")
	wantResult(t, c, active, "pcs resource files sync web_server", 1, "names /opt/only-here.conf", other+": the test of nginx has failed", "!: reloaded")
	sh(t, c, other, "test ! -e /etc/nginx/conf.d/bad.conf && grep -x second /srv/shop/index.html")
	sh(t, c, active, "rm /etc/nginx/conf.d/bad.conf; echo 'server { listen "+failover.VIP+":81; }' >/etc/nginx/conf.d/vip.conf")
	wantResult(t, c, active, "pcs resource files sync web_server", 0)

	wantResult(t, c, active, "pcs history; pcs cluster cib", 0, "pcs resource files sync web_server", "!MARKER")
	if _, err := c.Kill(active); err != nil {
		t.Fatal(err)
	}
	wantShop("third")
	sh(t, c, other, "echo fourth >/srv/shop/index.html")
	wantResult(t, c, other, "pcs resource files sync web_server --request-timeout=5", 1, "--skip-offline")
	wantResult(t, c, other, "pcs resource files sync web_server --request-timeout=5 --skip-offline", 0)
	if err := c.Boot(active); err != nil {
		t.Fatal(err)
	}
	awaitVerdict(t, c, other, "/srv/shop/index.html differs")
	sh(t, c, other, "pcs doctor --accept file-differs:web_server --reason test")
	awaitOutput(t, c, other, "pcs why | head -n 1", "web_server is up")
}

func TestFiles_FailedComparisonIsReported(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	active := activeNode(t, c)
	other := map[string]string{"node1": "node2", "node2": "node1"}[active]
	const known = "/etc/nginx/conf.d/shop.conf is missing on "
	sh(t, c, active, "echo '# shop' >/etc/nginx/conf.d/shop.conf")
	awaitVerdict(t, c, active, "at risk", known+other)

	sh(t, c, other, "mount --bind /bin/false /usr/lib/gpcs/gpcs")
	wantResult(t, c, active, "pcs doctor", 1, known+other, other+": the process that accesses the files has failed")
	awaitVerdict(t, c, active, "at risk", "are not compared on "+other+" (the process", known+other)
	wantResult(t, c, active, "pcs doctor", 1, known+other, "are not compared")

	sh(t, c, other, "umount /usr/lib/gpcs/gpcs && truncate -s 3G /etc/nginx/large")
	wantResult(t, c, active, "pcs resource files show web_server", 0, other+": the resource has more than")
	sh(t, c, other, "rm /etc/nginx/large")
	wantResult(t, c, active, "pcs resource files sync web_server && pcs doctor; true", 0, active+": reloaded", "!file-differs")
	awaitOutput(t, c, active, "pcs why | head -n 1", "web_server is up")
}

func TestFiles_MistakesGetUsableAdvice(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	active := activeNode(t, c)
	other := map[string]string{"node1": "node2", "node2": "node1"}[active]
	wantResult(t, c, active, "pcs resource files sync web_server "+other, 1, "Did you mean from="+other+"?")

	sh(t, c, active, "useradd -m -G haclient joe && mkdir -p /opt/shop/app && chown joe /opt/shop/app && pcs resource files add web_server /opt/shop/app")
	const plan = "pcs plan resource files sync web_server"
	wantResult(t, c, active, plan, 1, other+": cannot add /opt/shop/app: /opt/shop does not exist")
	sh(t, c, other, "mkdir /opt/shop")
	wantResult(t, c, active, plan, 1, other+": cannot add /opt/shop/app: this node has no user named 'joe'")
	sh(t, c, other, "useradd -m -G haclient joe")

	const asJoe = "su joe -c '/usr/sbin/" + plan
	wantResult(t, c, active, asJoe+"'", 1, "!/opt/shop")
	for _, node := range c.Nodes() {
		sh(t, c, node, `echo '{"format_version": 2, "data_version": 9, "clusters": [],
"permissions": {"local_cluster": [{"type": "user", "name": "joe", "allow": ["full"]}]}}' >/var/lib/pcsd/pcs_settings.conf`)
	}
	wantResult(t, c, active, asJoe+"'", 0, other+": add /opt/shop/app", "Nothing was changed")
	wantResult(t, c, active, asJoe+" --output-format json'", 0, `"line"`, "add /opt/shop/app")
	sh(t, c, other, "test ! -e /opt/shop/app")

	// nginx -t accepts a port that is in use, but the reload fails. The advice must revert both nodes.
	sh(t, c, active, "echo 'server { listen 2224; }' >/etc/nginx/conf.d/busy.conf")
	r := runOn(t, c, active, "pcs", "resource", "files", "sync", "web_server")
	advice := regexp.MustCompile(`'(pcs resource files [^']+)'`).FindAllStringSubmatch(r.Stderr, -1)
	if r.Code != 1 || !strings.Contains(r.Stderr, "has not accepted the new configuration") || len(advice) != 2 {
		t.Fatalf("sync = %+v, want a failed reload and two commands", r)
	}
	for _, command := range advice {
		wantResult(t, c, active, command[1], 0)
	}
	for _, node := range c.Nodes() {
		sh(t, c, node, "test ! -e /etc/nginx/conf.d/busy.conf && curl -sf http://"+failover.VIP)
	}
	wantResult(t, c, active, "pcs resource files diff web_server; pcs resource failcount show", 0, "have the same files", "No failcounts")
}

func TestFiles_ApacheIsReloaded(t *testing.T) {
	slowTier(t)
	if _, err := os.Stat("/usr/sbin/apache2"); err != nil {
		t.Skipf("NOT RUN: %v; on Debian 'scripts/setup apache2' installs it", err)
	}
	c := newCluster(t, 2)
	sh(t, c, "node1", `pcs property set stonith-enabled=false && pcs resource create web ocf:heartbeat:apache --disabled &&
pcs constraint location web prefers node1 && pcs resource enable web --wait=60`)
	sh(t, c, "node2", "echo 'Redirect /old http://new.example/' >/etc/apache2/conf-enabled/old.conf")
	wantResult(t, c, "node2", "pcs resource files sync web", 0, "node1: reloaded")
	awaitOutput(t, c, "node2", "curl -si http://node1/old", "new.example")
	sh(t, c, "node2", "echo Typo >/etc/apache2/conf-enabled/old.conf")
	wantResult(t, c, "node2", "pcs resource files sync web", 1, "Invalid command 'Typo'")
	wantResult(t, c, "node2", "pgrep -c apache2; pcs resource failcount show", 0, "0\nNo failcounts")
}

func TestFiles_PostgreSQLKeepsOwnValues(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	c := newRecipeRun(t, databasePage(t, postgresqlPage)).Cluster
	sh(t, c, "node1", "pcs postgresql create db from=node1 --yes --wait")
	query := func(node, statement string) string {
		t.Helper()
		return strings.TrimSpace(sh(t, c, node, `su - postgres -c "psql -Atc \"`+statement+`\""`))
	}
	wantLimit := func(want string) {
		t.Helper()
		for _, node := range c.Nodes() {
			if got := query(node, "show max_connections"); got != want {
				t.Errorf("max_connections on %s = %s, want %s", node, got, want)
			}
		}
	}
	rules := query("node1", "show hba_file")
	settings := strings.Replace(rules, "pg_hba.conf", "postgresql.conf", 1)
	wantResult(t, c, "node1", "pcs resource files show db; pcs resource files diff db; pcs doctor; true", 0, "node3 have the same files", "!differ")

	sh(t, c, "node2", `echo "listen_addresses = 'localhost,node2'" >>`+settings)
	awaitOutput(t, c, "node2", "tail -n 1 "+settings, "include_if_exists") // the agent moves its line to the end, which makes the file newer
	wantResult(t, c, "node1", "pcs resource files diff db", 0, "!differ")
	sh(t, c, "node1", "echo 'host all shop samenet scram-sha-256' >>"+rules+"; echo 'max_connections = 150' >>"+settings)
	awaitVerdict(t, c, "node3", "at risk", "pg_hba.conf differs")
	wantResult(t, c, "node1", "pcs resource files diff db", 0, "+ max_connections = 150", "!listen_addresses")
	wantResult(t, c, "node1", "pcs resource files sync db", 0, "a restart is due for max_connections", "pcs postgresql restart db")
	wantResult(t, c, "node2", "stat -c %U "+rules+"; grep -h -e ^listen -e shop -e 'added by' "+rules+" "+settings, 0,
		"postgres\n", "localhost,node2", "all shop", "gpcs_replication", "include_if_exists")
	wantResult(t, c, "node1", "pcs postgresql restart db", 0, "!lowered")
	wantLimit("150")

	sh(t, c, "node1", "sed -i 's/= 150/= 60/' "+settings)
	wantResult(t, c, "node1", "pcs resource files sync db --force && pcs postgresql restart db", 0, "was lowered")
	wantLimit("60")

	for mistake, want := range map[string]string{
		"echo 'host all all samenet typo' >>" + rules:                 "invalid authentication method",
		"sed -i '/^local.*postgres/s/peer/reject/' " + rules:          "lock the cluster out",
		"echo 'shared_preload_libraries = nosuch' >>" + settings:      "nosuch",
		"echo \"unix_socket_directories = '/nowhere'\" >>" + settings: "/nowhere",
		"echo 'max_conections = 1' >>" + settings:                     "max_conections",
		"echo \"include = '/opt/none.conf'\" >>" + settings:           "none.conf",
	} {
		sh(t, c, "node1", "cp "+rules+" /tmp/rules; cp "+settings+" /tmp/settings; "+mistake)
		wantResult(t, c, "node1", "pcs resource files sync db --force", 1, want)
		sh(t, c, "node1", "cat /tmp/rules >"+rules+"; cat /tmp/settings >"+settings)
	}
	wantResult(t, c, "node1", "pcs resource files diff db; pcs resource failcount show", 0, "!differ", "No failcounts")
}
