package e2e

import (
	"archive/tar"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/version"
	"gpcs/internal/sandbox"
	"gpcs/internal/server"
	"gpcs/test/internal/failover"
)

// plantedSecret matches the secrets of this test. The two that end in "Stashed" are moved out of the CIB by cibsecret.
var plantedSecret = regexp.MustCompile(`Tulip[A-Za-z]+`)

// secretsBelong matches the only places that may hold a secret that is in the CIB.
var secretsBelong = regexp.MustCompile(`^(` + strings.Join([]string{
	// The CIB itself, which requires read permission.
	`GET /api/gpcs/v1/cib`,
	`(pcs cluster cib|cibadmin|pcs( resource| alert| property)? config|pcs node attribute)\b.*`,
	// Machine-readable output that includes node attributes.
	`GET /api/gpcs/v1/state`,
	`(pcs status xml|crm_mon --output-as=xml)`,
	// Stored copies of the CIB, and the node attributes that survive a daemon restart.
	`/var/lib/pacemaker/(cib|pengine)/.*`,
	`/var/lib/gpcs/history/docs/.*`,
	`/run/gpcs/(status.xml|private.json)`,
}, "|") + `)$`)

// secretsBelongOnNode matches the files that may hold any secret, even a stashed one. These are cibsecret's own files,
// and the executor's records of each agent's last run, which are in memory-backed files.
var secretsBelongOnNode = regexp.MustCompile(`^(/var/lib/pacemaker/lrm/secrets/.*|/run/gpcs/agents/.*)$`)

// hostileText has control characters that clear the screen, reverse the text direction and start a forged line.
const hostileText = "x\u009b2J\u202e\nFORGED line"

// leakyAgent fails to start, and quotes all its parameters. Only its metadata shows that pin is a secret.
const leakyAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="leaky"><version>1.1</version><parameters>
<parameter name="pin" private="1"><content type="string"/></parameter></parameters>
<actions><action name="start" timeout="20s"/></actions></resource-agent>' ;;
monitor) exit 7 ;;
start) printf 'ocf-exit-reason:refused \033[31m\302\233 %s\n' "$(env | sed -n 's/^OCF_RESKEY_[a-z_]*=//p' | xargs)" >&2; exit 1 ;;
esac
`

var plantingCommands = [][]string{
	{"pcs", "alert", "create", "id=chat", "path=/usr/local/bin/alert", "options", "smtp_password=TulipAlert"},
	{"pcs", "alert", "recipient", "add", "chat", "value=https://chat.invalid/hooks/TulipWebhook"},
	{"pcs", "alert", "recipient", "add", "chat", "value=smtp://kim:TulipRecipient@mail.invalid", "description=" + hostileText},
	{"pcs", "resource", "create", "db", "ocf:heartbeat:leaky", "pin=TulipPrivate", "passwd=TulipName", "test_pass=TulipShort",
		"erlang_cookie=TulipCookie", "options=username=kim,password=TulipList,vers=3", "conninfo=user=a password=TulipConn port=1",
		"url=postgres://app:TulipURL@db/shop", "args=-v --password TulipOption", "login_token=TulipOldStashed", "--force", "--disabled"},
	{"pcs", "resource", "update", "db", "login_token=TulipNamedStashed", "harmless=TulipUnnamedStashed", "--force"},
	{"pcs", "resource", "create", "app", "ocf:pacemaker:Dummy", "fake=" + hostileText, "meta", "note=" + hostileText,
		"--reason", "\x1b[31m" + hostileText},
	{"crm_resource", "-r", "app", "--meta", "-p", "api_key", "-v", "TulipTool"},
	{"cibadmin", "-M", "-o", "resources", "-X",
		`<primitive id="app"><meta_attributes id="m"><nvpair id="m-s" name="secret" value="TulipXML"/></meta_attributes></primitive>`},
	{"pcs", "property", "set", "backup_secret=TulipProperty", "note=" + hostileText, "--force"},
	{"pcs", "node", "attribute", "node1", "ipmi_password=TulipAttribute", "bmc=https://a:TulipAttributeURL@bmc", "note=" + hostileText},
	{"pcs", "acl", "role", "create", "viewer", "description=" + hostileText},
	{"attrd_updater", "-n", "session_token", "-U", "TulipTransient"},
	{"attrd_updater", "-n", "peer_token", "-U", "TulipPrivateAttribute", "-p"},
	{"pcs", "constraint", "location", "db", "rule", "score=-INFINITY", "ipmi_password", "eq", "other"},
}

var inspectingCommands = []string{
	"pcs status --full", "pcs status --full --debug", "pcs status --output-format=json", "pcs status xml",
	"crm_mon -1 -A -f -o", "crm_mon --output-as=xml", "crm_mon --output-as=html --include=all", "crm_simulate -L -s", "crm_verify -L -V",
	"pcs history", "pcs history --full", "pcs history --output-format=json", "timeout 2 pcs history --follow --since 1h",
	"pcs blame", "pcs blame db", "pcs blame --output-format=json", "pcs why db", "pcs why db --output-format=json",
	"pcs plan --output-format=json -- resource delete db", "pcs plan -- undo", "pcs resource failcount show",
	"pcs config", "pcs resource config", "pcs resource config --output-format=cmd", "pcs resource config --output-format=json",
	"pcs alert config", "pcs property config", "pcs node attribute", "pcs cluster cib", "pcs config checkpoint view 1",
	"pcs resource meta app priority=1 --debug",
	"pcs cluster report /tmp/debug --debug", "pcs acl config",
}

// The test plants secrets of every kind on a node. They may then appear only in the allowed places, and values stashed
// with cibsecret only in cibsecret's files. Human-readable output must not contain control characters or forged lines.
func TestSecrets_AppearOnlyWhereTheyBelong(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 1)
	plantEverySecret(t, c)

	t.Run("files", func(t *testing.T) {
		must(t, c, "node1", "pcs", "cluster", "report", "/tmp/report")
		eventually(t, func() error { return errors.Join(searchFiles(t, c)...) }) // stashed values are removed in the background
	})
	t.Run("commands", func(t *testing.T) {
		commands := slices.Clone(inspectingCommands)
		for _, id := range changeIDs(t, c) {
			commands = append(commands, "pcs history "+id)
		}
		for _, line := range commands {
			r := runOn(t, c, "node1", "sh", "-c", line)
			if r.Stdout+r.Stderr == "" && !strings.HasPrefix(line, "crm_verify") || strings.Contains(r.Stderr, "Usage:") {
				t.Errorf("%s was not run as intended: %+v", line, r)
			}
			if err := errors.Join(searchSecrets(line, r.Stdout+r.Stderr), searchControls(line, r.Stdout+r.Stderr)); err != nil {
				t.Error(err)
			}
		}
	})
	t.Run("routes", func(t *testing.T) { searchRoutes(t, c) })
	t.Run("process list", func(t *testing.T) {
		// Opening the FIFO blocks the command.
		pid := sh(t, c, "node1", `mkfifo /tmp/fifo; pcs -f /tmp/fifo resource update db passwd=TulipProcess >/dev/null 2>&1 & echo $!`)
		defer runOn(t, c, "node1", "kill", pid)
		eventually(t, func() error {
			list := sh(t, c, "node1", `cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' ' '`)
			if !strings.Contains(list, "update db passwd=******") {
				return fmt.Errorf("the process list lacks the masked command: %s", list)
			}
			return searchSecrets("the process list", list)
		})
	})
	t.Run("the configuration keeps its data", func(t *testing.T) {
		for line, want := range map[string]string{
			"cibsecret get db harmless":                     "TulipUnnamedStashed",
			"crm_resource -r db -g url":                     "postgres://app:TulipURL@db/shop",
			"crm_resource -r app -g fake":                   hostileText,
			"pcs config backup | tar -tj | grep -x cib.xml": "cib.xml",
			"pcs cluster cib >/tmp/c.xml; CIB_file=/tmp/c.xml crm_resource -r app -g fake":                                                   hostileText,
			`pcs() { printf '%s\n' "$@"; }; eval "$(command pcs resource config app --output-format=cmd)" | grep -A1 ^fake=`:                 "fake=" + hostileText,
			"cibadmin -Q --output-to /tmp/out.xml; stat -c %a /tmp/out.xml /var/lib/pacemaker/lrm/secrets /var/lib/pacemaker/lrm/secrets/db": "600\n700\n700",
		} {
			if got := sh(t, c, "node1", line); got != want {
				t.Errorf("%s printed %q, want %q", line, got, want)
			}
		}
	})
}

func plantEverySecret(t *testing.T, c *failover.Cluster) {
	t.Helper()
	for path, text := range map[string]string{"/usr/lib/ocf/resource.d/heartbeat/leaky": leakyAgent,
		"/usr/local/bin/alert": "#!/bin/sh\necho \"cannot reach $CRM_alert_recipient with $smtp_password\"; exit 1\n"} {
		must(t, c, "node1", "sh", "-c", `printf %s "$1" >"$2" && chmod 755 "$2"`, "sh", text, path)
	}
	for _, argv := range plantingCommands {
		must(t, c, "node1", argv...)
	}
	// The values must have reached every kind of stored CIB before they are stashed.
	eventually(t, func() error {
		if r := runOn(t, c, "node1", "sh", "-c", `cd /var/lib; grep -q UnnamedStashed pacemaker/cib/cib.xml &&
			zcat gpcs/history/docs/*.gz | grep -q UnnamedStashed && bzcat -f pacemaker/pengine/pe-input-* | grep -q UnnamedStashed`); r.Code != 0 {
			return fmt.Errorf("the CIB was not stored everywhere: %s", r.Stderr)
		}
		return nil
	})
	sh(t, c, "node1", "cibsecret stash db login_token && cibsecret stash db harmless && pcs resource enable db")
	eventually(t, func() error {
		if r := runOn(t, c, "node1", "sh", "-c", `pcs history | grep -q refused && grep -q 'cannot reach' /var/log/gpcsd.log`); r.Code != 0 {
			return errors.New("the failures of the agents were not recorded")
		}
		return nil
	})
	runOn(t, c, "node1", "curl", "-sk", "-d", "username=TulipTypedAsUserName", "-d", "password=TulipWrong", "https://node1:2224/remote/auth")
}

// searchSecrets returns an error if text contains a secret that is not allowed in the named place.
func searchSecrets(place, text string) error {
	if secretsBelongOnNode.MatchString(place) {
		return nil
	}
	for _, at := range plantedSecret.FindAllStringIndex(text, -1) {
		if secret := text[at[0]:at[1]]; strings.HasSuffix(secret, "Stashed") || !secretsBelong.MatchString(place) {
			return fmt.Errorf("%s has %s: %q", place, secret, text[max(0, at[0]-120):at[1]])
		}
	}
	return nil
}

func searchControls(command, text string) error {
	if i := strings.IndexFunc(text, printable.IsControl); i >= 0 && !strings.HasPrefix(command, "crm_mon --output-as") {
		return fmt.Errorf("%s prints a control character: %q", command, text[max(0, i-120):i+2])
	}
	if i := strings.Index(text, "\nFORGED"); i >= 0 && !strings.HasSuffix(command, "=cmd") { // in cmd output, the newline is inside shell quotes
		return fmt.Errorf("%s prints a forged line: %q", command, text[max(0, i-120):i])
	}
	return nil
}

func changeIDs(t *testing.T, c *failover.Cluster) []string {
	t.Helper()
	var ids []string
	for _, m := range regexp.MustCompile(`"id":"(c[0-9][^"]*)"`).FindAllStringSubmatch(sh(t, c, "node1", "pcs history --output-format=json"), -1) {
		ids = append(ids, m[1])
	}
	if len(ids) < len(plantingCommands)/2 {
		t.Fatalf("the history has the changes %q, want one for most of the %d commands", ids, len(plantingCommands))
	}
	return ids
}

// searchFiles searches every file that was written on the node, including a report.
func searchFiles(t *testing.T, c *failover.Cluster) []error {
	t.Helper()
	var errs []error
	names := ""
	search := func(name string, mode fs.FileMode, data []byte) {
		if z, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
			data, _ = io.ReadAll(z) // the file may be incomplete
		} else if bytes.HasPrefix(data, []byte("BZh")) {
			data, _ = io.ReadAll(bzip2.NewReader(bytes.NewReader(data)))
		}
		names += name + "\n"
		errs = append(errs, searchSecrets(name, string(data)))
		if plantedSecret.Match(data) && mode&0o044 != 0 {
			errs = append(errs, fmt.Errorf("%s holds a secret and has mode %o", name, mode))
		}
	}
	// The upper layers of the node's overlays hold everything that it wrote to its disk.
	disks, _ := filepath.Glob(filepath.Join(sandbox.BaseDir, c.Name(), "node1", "disk*"))
	for _, disk := range disks {
		upper, mountPoint := os.DirFS(filepath.Join(disk, "upper")), "/"+strings.TrimPrefix(filepath.Base(disk)[len("disk"):], "-")
		errs = append(errs, fs.WalkDir(upper, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			info, err := entry.Info()
			data, readErr := fs.ReadFile(upper, name)
			if err == nil && readErr == nil {
				search(filepath.Join(mountPoint, name), info.Mode(), data)
			}
			return errors.Join(err, readErr)
		}))
	}
	memory := tar.NewReader(strings.NewReader(runOn(t, c, "node1", "tar", "-cP", "--one-file-system", "/run", "/tmp", "/dev/shm").Stdout))
	for h, err := memory.Next(); err == nil; h, err = memory.Next() {
		data, _ := io.ReadAll(memory) // if the archive is truncated, the check for required files below fails
		search(h.Name, fs.FileMode(h.Mode), data)
	}
	for _, want := range []string{".raw\n", "/pe-input-", "/history/docs/", ".jsonl\n", "/gpcsd.log\n", "/run/gpcs/", "/tmp/report.tar.bz2\n"} {
		if !strings.Contains(names, want) {
			errs = append(errs, fmt.Errorf("no file like %q was searched", want))
		}
	}
	return errs
}

// searchRoutes requests every route that accepts GET, and the previews. The user may only read, so routes that would
// change something reject the request.
func searchRoutes(t *testing.T, c *failover.Cluster) {
	sh(t, c, "node1", `useradd -M -G haclient reader && echo reader:reader | chpasswd && echo '{"format_version": 2, "data_version": 99, "clusters": [],
		"permissions": {"local_cluster": [{"type": "user", "name": "reader", "allow": ["read"]}]}}' >/var/lib/pcsd/pcs_settings.conf`)
	token := sh(t, c, "node1", "curl -sk -d username=reader -d password=reader https://node1:2224/remote/auth")
	ids := changeIDs(t, c)
	succeeded := map[string]bool{}
	request := func(method, path, body string) {
		argv := []string{"curl", "-sk", "-w", "\n%{http_code}", "-b", "token=" + token, "https://node1:2224" + path}
		if body != "" {
			argv = append(argv, "-d", body)
		}
		if strings.HasPrefix(path, api.PathEvents) || path == api.PathIdle { // these wait for the cluster
			argv = append(argv, "-m", "2")
		}
		response := runOn(t, c, "node1", argv...).Stdout
		succeeded[path] = strings.HasSuffix(response, "\n200")
		if err := searchSecrets(method+" "+path, response); err != nil {
			t.Error(err)
		}
	}
	fill := strings.NewReplacer("{cluster}", "my_cluster", "{id}", "db", "{agent}", "ocf:heartbeat:leaky", "{command}", "cluster_status")
	for _, pattern := range server.New(server.Options{Root: paths.Root(t.TempDir()), Log: slog.New(slog.DiscardHandler)}).Patterns("GET") {
		switch pattern {
		case api.PathEventDetail:
			for _, id := range ids {
				request("GET", strings.Replace(pattern, "{id}", id, 1)+"?config=1", "")
			}
		case api.PathEvents:
			request("GET", pattern+"?since="+ids[len(ids)-1], "")
		default:
			request("GET", fill.Replace(pattern), "")
		}
	}
	request("POST", api.PathWhatIf, `{"lost": "node1"}`)
	request("POST", api.PathPlan, `{"command": "resource.delete", "params": {"resource_id": "db"}}`)
	for _, path := range []string{api.PathCIB, api.PathStatus, api.PathConfig, api.PathHistory, api.PathBlame, api.PathMetrics, api.PathPlan,
		api.PathWhatIf, "/managec/my_cluster/cluster_status"} {
		if !succeeded[path] {
			t.Errorf("the request for %s did not succeed, so its response was not searched", path)
		}
	}
}

// A cluster report covers all nodes and contains no secret: neither the planted ones nor the cluster's keys and tokens.
func TestReport_HasAllNodesAndNoSecret(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	secrets := plantSecrets(t, c)
	expectOutput(t, c, "pcs cluster report /root/r1", "Collected results are available in /root/r1.tar.bz2")
	sh(t, c, "node1", "mkdir /root/out && tar -xf /root/r1.tar.bz2 -C /root/out")
	for _, s := range secrets {
		if r := runOn(t, c, "node1", "grep", "-rFl", "--", s, "/root/out"); r.Code != 1 || r.Stdout != "" {
			t.Errorf("secret %q is in %s", s, r.Stdout)
		}
	}
	for _, node := range c.Nodes() {
		for file, want := range map[string]string{"cib.xml": `name="passwd" value="******"`, "etc/corosync/corosync.conf": "cluster_name: my_cluster",
			"state.json": `"running": true`, "status.txt": "ocf:heartbeat:Dummy", "var/log/gpcsd.log": "an agent said ******", "versions.txt": "gpcs " + version.Version,
			"addresses.txt": "192.168.1."} {
			if text := runOn(t, c, "node1", "cat", "/root/out/r1/"+node+"/"+file).Stdout; !strings.Contains(text, want) {
				t.Errorf("%s of %s lacks %q:\n%.600s", file, node, want, text)
			}
		}
	}

	for line, want := range map[string]string{
		"pcs cluster report /root/r1":                                 "File '/root/r1.tar.bz2' already exists, use --overwrite to override",
		"pcs cluster report /root/r2 --to 2026-1-1":                   "--to cannot be used without --from",
		"pcs cluster report /root/r2 --from yesterday":                "'yesterday' is not a valid from value",
		"pcs cluster report":                                          "Usage: pcs cluster report",
		"pcs cluster report /root/r2 --from 2026-11-2 --to 2026-11-1": "--to is before --from",
	} {
		if r := runOn(t, c, "node1", strings.Fields(line)...); r.Code != 1 || !strings.Contains(r.Stdout+r.Stderr, want) {
			t.Errorf("%s: status %d\n%s%s\nwant %s", line, r.Code, r.Stdout, r.Stderr, want)
		}
	}
	expectOutput(t, c, "pcs cluster report /root/r1 --overwrite", "Collected results are available")
	must(t, c, "node1", "pcs", "cluster", "report", "--from", "2001-1-1 0:0:0", "--to", "2001-1-2 0:0:0", "/root/old")
	if log := sh(t, c, "node1", "tar -xOf /root/old.tar.bz2 old/node1/var/log/gpcsd.log 2>/dev/null | grep -c time= || true"); log != "0" {
		t.Errorf("the report has %s log lines that are newer than --to", log)
	}
	if _, err := c.Kill("node2"); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, c, "pcs cluster report /root/r3", "unable to collect the report from node 'node2'")
	must(t, c, "node1", "pcs", "cluster", "destroy")
	if r := runOn(t, c, "node1", "pcs", "cluster", "report", "/root/r4"); r.Code != 1 || r.Stderr != "Error: cluster is not configured on this node\n" {
		t.Errorf("without a cluster: status %d, %s", r.Code, r.Stderr)
	}
}

// plantSecrets puts secrets into the configuration, files and logs of two nodes. It returns them together with the
// nodes' own keys and tokens.
func plantSecrets(t *testing.T, c *failover.Cluster) []string {
	t.Helper()
	for _, argv := range [][]string{
		{"pcs", "resource", "create", "probe", "ocf:heartbeat:Dummy", "fake=x"},
		{"pcs", "alert", "create", "id=mail", "path=/bin/true", "options", "smtp_password=planted-in-alert"},
		{"pcs", "node", "attribute", "node2", "api_token=planted-in-attribute"},
	} {
		must(t, c, "node1", argv...)
	}
	must(t, c, "node1", "cibadmin", "--modify", "--scope", "resources", "--xml-text",
		`<primitive id="probe"><instance_attributes id="probe-i"><nvpair id="probe-i-p" name="passwd" value="planted&amp;in `+
			`params"/></instance_attributes></primitive>`)
	secrets := []string{"planted-in-alert", "planted-in-attribute", "planted&in params", "planted&amp;in params", "planted-on-disk"}
	for _, node := range c.Nodes() {
		sh(t, c, node, "mkdir -p /var/lib/pacemaker/lrm/secrets/probe && printf planted-on-disk >/var/lib/pacemaker/lrm/secrets/probe/passwd")
		var hosts struct {
			Known map[string]struct{ Token string } `json:"known_hosts"`
		}
		if err := json.Unmarshal([]byte(sh(t, c, node, "cat /var/lib/pcsd/known-hosts")), &hosts); err != nil || len(hosts.Known) != 2 {
			t.Fatalf("known-hosts of %s: %v, %v", node, hosts, err)
		}
		for _, h := range hosts.Known {
			secrets = append(secrets, h.Token)
		}
		secrets = append(secrets, sh(t, c, node, "base64 -w0 /etc/corosync/authkey"), sh(t, c, node, "grep ^hacluster /etc/shadow | cut -d: -f2"))
		for _, s := range secrets {
			must(t, c, node, "sh", "-c", `echo "an agent said $1" >>/var/log/gpcsd.log`, "sh", s)
		}
	}
	return secrets
}
