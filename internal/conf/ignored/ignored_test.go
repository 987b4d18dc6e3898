package ignored

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/conf"
)

func names(list []Finding) string {
	var out []string
	for _, f := range list {
		out = append(out, f.Name)
	}
	return strings.Join(out, " ")
}

func TestInCIB(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="a">
		<nvpair id="1" name="election-timeout" value="5s"/><nvpair id="2" name="cluster-ipc-limit" value="500"/>
		<nvpair id="3" name="no-quorum-policy" value="stop"/><nvpair id="4" name="election-timeout" value="6s"/></cluster_property_set></crm_config>
		<resources><primitive id="r"><instance_attributes id="i"><nvpair id="5" name="election-timeout" value="1"/></instance_attributes></primitive></resources>
		</configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	if got := names(InCIB(doc)); got != "election-timeout cluster-ipc-limit" {
		t.Errorf("InCIB() = %s, want election-timeout and cluster-ipc-limit", got)
	}
	if got := names(Unusual(InCIB(doc))); got != "election-timeout" {
		t.Errorf("Unusual() = %s, want election-timeout", got)
	}
	if got := names(InElement(doc.Root())); got != "election-timeout cluster-ipc-limit" {
		t.Errorf("InElement() = %s, want only the cluster properties", got)
	}
}

func TestInConf(t *testing.T) {
	parse := func(text string) *conf.Corosync {
		c, err := conf.ParseCorosync([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	// A typical corosync.conf from older tools and tutorials must not cause warnings.
	usual := parse("totem {\nversion: 2\ncluster_name: c\ntransport: knet\ntoken: 3000\ntoken_retransmits_before_loss_const: 10\nconsensus: 3600\n" +
		"crypto_cipher: aes256\ncrypto_hash: sha256\ninterface {\nringnumber: 0\nmcastport: 5405\nknet_link_priority: 2\nttl: 1\n}\n}\n" +
		"quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}\nlogging {\nto_logfile: yes\nlogfile: /var/log/corosync/corosync.log\n" +
		"to_syslog: yes\ntimestamp: on\ndebug: off\nlogger_subsys {\nsubsys: QUORUM\ndebug: off\n}\n}\n")
	if got := names(Unusual(InConf(usual))); got != "" {
		t.Errorf("findings in a typical file = %s, want none", got)
	}
	odd := parse("totem {\nheartbeat_failures_allowed: 3\nknet_compression_model: zlib\ninterface {\nlinknumber: 1\nknet_ping_interval: 100\n}\n}\n" +
		"logging {\nlogfile: /srv/log\n}\n")
	if got := names(Unusual(InConf(odd))); got != "heartbeat_failures_allowed knet_compression_model knet_ping_interval logfile" {
		t.Errorf("unexpected findings in a customized file: %s", got)
	}
	if got := names(Added(InConf(usual), InConf(parse(string(usual.Bytes())+"totem {\nhold: 5\n}\n")))); got != "hold" {
		t.Errorf("added findings = %s, want hold", got)
	}
	if text := Summary(Unusual(InConf(odd))); !strings.Contains(text, "'logfile'") || !strings.Contains(text, "cluster verify") || Summary(nil) != "" {
		t.Errorf("Summary() = %q, want it to name logfile and 'cluster verify', and to be empty without findings", text)
	}
}

// The engine, cluster, daemon and fencing code must not read any cluster property that is listed as ignored.
func TestIgnoredOptions_AreNotRead(t *testing.T) {
	for _, dir := range []string{"../../engine", "../../cluster", "../../daemon", "../../server", "../../fence"} {
		err := filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			code, err := os.ReadFile(name)
			for _, o := range ignoredOptions {
				if o.kind == Property && strings.Contains(string(code), `"`+o.name+`"`) {
					t.Errorf("%s reads %s", name, o.name)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
