package loadconf

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/cluster"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qdevice/conn"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/conf"
)

// parseQuorumSection returns the configuration of a three-node cluster with the given quorum section.
func parseQuorumSection(t *testing.T, quorum string) cluster.Config {
	t.Helper()
	c, err := conf.ParseCorosync([]byte(`totem {
  version: 2
  cluster_name: hacl
  config_version: 7
}
nodelist {
  node {
    ring0_addr: a
    nodeid: 1
  }
  node {
    ring0_addr: b
    nodeid: 2
  }
  node {
    ring0_addr: c
    nodeid: 3
    quorum_votes: 2
  }
}
quorum {
  provider: corosync_votequorum
` + quorum + "\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	cfg := cluster.Config{Name: c.ClusterName()}
	applyQuorumConfig(&cfg, c, slog.New(slog.DiscardHandler))
	return cfg
}

func TestDeviceConfig_ReadsAllOptions(t *testing.T) {
	cfg := parseQuorumSection(t, "device {\n model: net\n votes: 1\n net {\n host: arbiter\n }\n }")
	want := &cluster.Device{Commands: conn.Commands{}, Config: qdevice.Config{Host: "arbiter:5403", TieBreaker: wire.TieBreaker{Mode: wire.Lowest},
		Algorithm: wire.FFSplit, KeepActive: true, TLS: wire.TLSAvailable, Timeout: 10 * time.Second, Sync: 30 * time.Second, Connect: 8 * time.Second,
		Heuristics: qdevice.Heuristics{Timeout: 5 * time.Second, Sync: 15 * time.Second, Interval: 30 * time.Second}}}
	if diff := cmp.Diff(want, cfg.Device); diff != "" || cfg.DeviceVotes != 1 || cfg.Expected != 0 || cfg.Version != 7 || cfg.DeviceError != "" {
		t.Errorf("defaults: %+v\n%s", cfg, diff)
	}
	cfg = parseQuorumSection(t, `two_node: 1
  last_man_standing: 1
  device {
    model: net
    timeout: 2000
    sync_timeout: 8000
    net {
      host: fd00::1
      port: 5404
      algorithm: lms
      tie_breaker: 3
      tls: required
      force_ip_version: 6
      connect_timeout: 1500
      keep_active_partition_tie_breaker: off
    }
    heuristics {
      mode: on
      timeout: 1200
      exec_ping: /bin/ping -c 1 gateway
    }
  }`)
	want = &cluster.Device{Commands: conn.Commands{"exec_ping": "/bin/ping -c 1 gateway"}, Config: qdevice.Config{Host: "[fd00::1]:5404", IPVersion: 6,
		TieBreaker: wire.TieBreaker{Mode: wire.ByID, Node: 3}, TieBreakerSet: true, Algorithm: wire.LMS, TLS: wire.TLSRequired,
		Timeout: 2 * time.Second, Sync: 8 * time.Second, Connect: 1500 * time.Millisecond,
		Heuristics: qdevice.Heuristics{Mode: qdevice.Always, Timeout: 1200 * time.Millisecond, Sync: 4 * time.Second, Interval: 6 * time.Second}}}
	if diff := cmp.Diff(want, cfg.Device); diff != "" || cfg.DeviceVotes != 3 || cfg.TwoNode || cfg.Window != 0 {
		t.Errorf("all options: %+v\n%s", cfg, diff)
	}
}

// An unusable device leaves the other quorum options in effect. An invalid value does not disable the device.
func TestDeviceConfig_ReportsInvalidValues(t *testing.T) {
	for device, want := range map[string]string{
		"model: disk":                            "model 'disk' is not supported",
		"model: net\n net {\n algorithm: lms\n}": "no host is configured",
		"model: net\n votes: 1\n net {\n host: x\n algorithm: test\n}": "algorithm=ffsplit",
	} {
		cfg := parseQuorumSection(t, "two_node: 1\n device {\n"+device+"\n}")
		if cfg.Device != nil || cfg.DeviceVotes != 0 || !cfg.TwoNode || !strings.Contains(cfg.DeviceError, want) {
			t.Errorf("%s: config = %+v, want no device and a warning containing %q", device, cfg, want)
		}
	}
	cfg := parseQuorumSection(t, `device {
    model: net
    timeout: soon
    net {
      host: x
      port: 70000
      tls: maybe
      tie_breaker: first
      connect_timeout: 5
    }
    heuristics {
      mode: sync
      exec_a: ping gateway
    }
  }`)
	for _, want := range []string{"timeout is 'soon', expected", "port is '70000', expected 1 to 65535",
		"tls is 'maybe', expected off or on or required (using on)",
		"tie_breaker is 'first'", "connect_timeout is '5', expected 1000 to 120000 ms (using 8000)", "exec_a: command"} {
		if cfg.Device == nil || !strings.Contains(cfg.DeviceError, want) {
			t.Errorf("warning does not contain %q: %s", want, cfg.DeviceError)
		}
	}
}
