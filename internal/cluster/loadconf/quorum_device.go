package loadconf

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cluster"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qdevice/conn"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/conf"
)

// applyDeviceConfig sets the quorum device of cfg from corosync.conf. An unusable device is omitted, so quorum is
// calculated without it. Problems are described in cfg.DeviceError.
func applyDeviceConfig(cfg *cluster.Config, c *conf.Corosync) {
	cfg.Version, _ = strconv.ParseUint(optionOr(c, "totem", "config_version", "0"), 10, 64)
	d := c.Device()
	if d == nil {
		return
	}
	device, problems, err := readDevice(d, cfg.Name)
	if err != nil {
		cfg.DeviceError = "The quorum device is not used, and quorum depends only on the votes of the nodes: " + err.Error()
		return
	}
	if len(problems) > 0 {
		cfg.DeviceError = "corosync.conf has invalid quorum device options: " + strings.Join(problems, "; ") +
			". Correct them with 'pcs quorum device update'"
	}
	cfg.Device, cfg.DeviceVotes = device, deviceVotes(d, device.Algorithm, c.Votes())
	cfg.Expected = 0 // calculated from the votes of the nodes and the device
	// These options are incompatible with a quorum device; see votequorum(5).
	cfg.TwoNode, cfg.TieBreaker, cfg.Window, cfg.Downscale = false, nil, 0, false
}

func optionOr(c *conf.Corosync, section, name, fallback string) string {
	if v, ok := c.Option(section, name); ok {
		return v
	}
	return fallback
}

// deviceVotes returns the configured votes of the quorum device. The default is 1 for ffsplit. For the other
// algorithms, it is enough votes to make a single node quorate.
func deviceVotes(d *conf.Device, algorithm wire.Algorithm, votes map[uint32]int) int {
	if n, err := strconv.Atoi(d.Options["votes"]); err == nil && n > 0 {
		return n
	}
	if algorithm == wire.FFSplit {
		return 1
	}
	sum := 0
	for _, n := range votes {
		sum += n
	}
	return max(sum-1, 1)
}

// Limits for timeouts and intervals, from corosync-qdevice(8).
const (
	minTimeout, maxTimeout, maxInterval = time.Second, 2 * time.Minute, time.Hour
)

// deviceOptions reads the options of one quorum device section. It replaces an invalid value with the default and
// records the problem.
type deviceOptions struct {
	values   map[string]string
	prefix   string
	problems *[]string
}

func (o deviceOptions) reportInvalid(name, want string) {
	*o.problems = append(*o.problems, fmt.Sprintf("%s%s is '%s', expected %s", o.prefix, name, o.values[name], want))
}

// duration reads an option in milliseconds. The default is clamped to the valid range.
func (o deviceOptions) duration(name string, fallback, minimum, maximum time.Duration) time.Duration {
	fallback = min(max(fallback, minimum), maximum)
	if o.values[name] == "" {
		return fallback
	}
	ms, err := strconv.ParseInt(o.values[name], 10, 32)
	if v := time.Duration(ms) * time.Millisecond; err == nil && v >= minimum && v <= maximum {
		return v
	}
	o.reportInvalid(name, fmt.Sprintf("%d to %d ms (using %d)", minimum.Milliseconds(), maximum.Milliseconds(), fallback.Milliseconds()))
	return fallback
}

// enumOption reads an option whose value must be one of the keys of values.
func enumOption[T any](o deviceOptions, name string, values map[string]T, fallback string) T {
	v, ok := values[o.values[name]]
	if !ok {
		if o.values[name] != "" {
			o.reportInvalid(name, strings.Join(slices.Sorted(maps.Keys(values)), " or ")+" (using "+fallback+")")
		}
		return values[fallback]
	}
	return v
}

// readDevice reads all options of corosync-qdevice(8). It also returns a description of each invalid value that it
// ignored. An error means that the device cannot be used at all.
func readDevice(d *conf.Device, name string) (*cluster.Device, []string, error) {
	const recreate = "'pcs quorum device remove', then 'pcs quorum device add model net host=... algorithm=ffsplit'"
	if d.Model != "net" {
		return nil, nil, fmt.Errorf("model '%s' is not supported, only 'net' is; to use a qnetd server, run %s", d.Model, recreate)
	}
	var problems []string
	general, netw, checks := deviceOptions{d.Options, "", &problems}, deviceOptions{d.ModelOpts, "", &problems},
		deviceOptions{d.Heuristic, "heuristics ", &problems}
	algorithm, known := algorithms[d.ModelOpts["algorithm"]]
	switch {
	case !known:
		return nil, nil, fmt.Errorf("algorithm '%s' is not supported; run 'pcs quorum device update model algorithm=ffsplit'", d.ModelOpts["algorithm"])
	case d.ModelOpts["host"] == "":
		return nil, nil, fmt.Errorf("no host is configured; run %s", recreate)
	case name == "":
		return nil, nil, errors.New("the qnetd server requires a cluster name, but none is configured; set totem.cluster_name in corosync.conf")
	}
	out := &cluster.Device{}
	out.Algorithm = algorithm
	out.Host = net.JoinHostPort(strings.Trim(d.ModelOpts["host"], "[]"), strconv.Itoa(netw.port()))
	out.IPVersion = enumOption(netw, "force_ip_version", map[string]int{"0": 0, "4": 4, "6": 6}, "0")
	out.TLS = enumOption(netw, "tls", map[string]wire.TLS{"on": wire.TLSAvailable, "off": wire.TLSUnsupported, "required": wire.TLSRequired}, "on")
	out.KeepActive = enumOption(netw, "keep_active_partition_tie_breaker", map[string]bool{"on": true, "off": false}, "on")
	out.TieBreaker, out.TieBreakerSet = netw.tieBreaker(), d.ModelOpts["tie_breaker"] != ""
	out.Timeout = general.duration("timeout", conf.DefaultDeviceTimeout, time.Millisecond, maxInterval)
	out.Sync = general.duration("sync_timeout", conf.DefaultDeviceSync, time.Millisecond, maxInterval)
	out.Connect = netw.duration("connect_timeout", out.Timeout*8/10, minTimeout, maxTimeout)
	out.Heuristics = qdevice.Heuristics{
		Mode:     enumOption(checks, "mode", map[string]qdevice.Mode{"off": qdevice.Off, "sync": qdevice.AtChanges, "on": qdevice.Always}, "off"),
		Timeout:  checks.duration("timeout", out.Timeout/2, minTimeout, maxTimeout),
		Sync:     checks.duration("sync_timeout", out.Sync/2, minTimeout, maxTimeout),
		Interval: checks.duration("interval", 3*out.Timeout, minTimeout, maxInterval),
	}
	out.Commands = heuristicCommands(d.Heuristic)
	if len(out.Commands) == 0 {
		out.Heuristics.Mode = qdevice.Off
	}
	if err := out.Commands.Check(); err != nil && out.Heuristics.Mode != qdevice.Off {
		problems = append(problems, "heuristics "+err.Error()+", so the heuristics always fail")
	}
	return out, problems, nil
}

// algorithms lists the algorithms of the model net. It omits "test", which gives the vote to every partition.
var algorithms = map[string]wire.Algorithm{"": wire.FFSplit, "ffsplit": wire.FFSplit, "lms": wire.LMS, "2nodelms": wire.TwoNodeLMS}

const qnetdPort = 5403

func (o deviceOptions) port() int {
	if o.values["port"] == "" {
		return qnetdPort
	}
	port, err := strconv.ParseUint(o.values["port"], 10, 16)
	if err != nil || port == 0 {
		o.reportInvalid("port", fmt.Sprintf("1 to 65535 (using %d)", qnetdPort))
		return qnetdPort
	}
	return int(port)
}

func (o deviceOptions) tieBreaker() wire.TieBreaker {
	switch v := o.values["tie_breaker"]; v {
	case "", "lowest":
	case "highest":
		return wire.TieBreaker{Mode: wire.Highest}
	default:
		if id, err := strconv.ParseUint(v, 10, 32); err == nil && id > 0 {
			return wire.TieBreaker{Mode: wire.ByID, Node: uint32(id)}
		}
		o.reportInvalid("tie_breaker", "lowest, highest or a node ID (using lowest)")
	}
	return wire.TieBreaker{Mode: wire.Lowest}
}

func heuristicCommands(heuristics map[string]string) conn.Commands {
	out := conn.Commands{}
	for name, line := range heuristics {
		if strings.HasPrefix(name, "exec_") && line != "" {
			out[name] = line
		}
	}
	return out
}
