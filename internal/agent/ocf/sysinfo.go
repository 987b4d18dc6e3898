package ocf

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/lazyregexp"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// sysInfo returns the SysInfo agent, which stores hardware details and free resources in node attributes.
func sysInfo() agent {
	return agent{describeSysInfo, map[string]action{
		"start": sysStart, "stop": sysStop, "monitor": sysMonitor, "reload-agent": noop, "validate-all": sysValidate,
	}}
}

func describeSysInfo(c *Call) meta {
	return meta{short: "SysInfo resource agent",
		long: "Updates these node attributes at each monitor: arch, os, cpu_info, cpu_speed (bogomips), cpu_cores, cpu_load, " +
			"ram_total, ram_free and free_swap (MiB), " +
			"root_free and DISK_free for each entry in disks (in disk_unit), and #health_disk for use with node-health-strategy.",
		params: []param{
			{name: "pidfile", group: "pidfile", kind: "string", value: withDefault(c.runDir() + "/SysInfo-" + c.instance()),
				short: "State file", long: "File that marks the resource as started."},
			{name: "delay", kind: "string", value: withDefault("0s"), short: "Dampening interval",
				long: "How long to wait for further changes before writing an attribute to the CIB."},
			{name: "disks", reloadable: true, kind: "string", short: "File systems to monitor",
				long: "Space-separated list of devices or paths whose free space is stored in an attribute, such as dev_sda1_free " +
					"for /dev/sda1. The root file system is always monitored, as root_free."},
			{name: "disk_unit", reloadable: true, kind: "select", value: withDefault("G"), short: "Unit of free space",
				long:    "B, K, M, G, T or P, in upper or lower case.",
				options: []string{"B", "b", "K", "k", "M", "m", "G", "g", "T", "t", "P", "p"}},
			{name: "min_disk_free", reloadable: true, kind: "string", value: withDefault(""), short: "Minimum free space",
				long: "The node attribute #health_disk is red if the free space of any file system is at or below this value, and " +
					"green otherwise. A number without a unit is in disk_unit."},
		},
		actions: []op{
			{name: "start", timeout: "20s"}, {name: "stop", timeout: "20s"}, {name: "monitor", timeout: "20s", interval: "60s"},
			{name: "reload-agent", timeout: "20s"}, {name: "meta-data", timeout: "5s"}, {name: "validate-all", timeout: "30s", depth: "0"},
		}}
}

func (c *Call) sysFile() string {
	return c.param("pidfile", filepath.Join(c.runDir(), "SysInfo-"+c.instance()))
}

func sysStart(ctx context.Context, c *Call) int {
	status := c.writeState(c.sysFile(), c.param("clone", "0"))
	if status == success {
		c.sysUpdate(ctx)
	}
	return status
}

func sysStop(_ context.Context, c *Call) int {
	removeFile(c.sysFile())
	return success
}

func sysMonitor(ctx context.Context, c *Call) int {
	text, _ := os.ReadFile(c.sysFile())
	clone := strings.TrimSpace(string(text))
	if clone == "" {
		removeFile(c.sysFile())
		return notRunning
	}
	if clone != c.param("clone", "0") && !builtin.OCFTrue(c.param("CRM_meta_globally_unique", "")) {
		return notRunning
	}
	c.sysUpdate(ctx)
	return success
}

func sysValidate(_ context.Context, c *Call) int {
	if v := c.param("min_disk_free", ""); v != "" && !diskSpace().MatchString(v) {
		c.logf("err", "invalid min_disk_free value '%s': expected a number with an optional unit", v)
		return errConfigured
	}
	return success
}

var diskSpace = lazyregexp.Of(`^[1-9][0-9]*[KkBbMmGgTtPp]?$`)

type fact struct{ name, value string }

// sysUpdate sets a node attribute for each value that can be read.
func (c *Call) sysUpdate(ctx context.Context) {
	facts := append(c.kernelFacts(), c.processorFacts()...)
	facts = append(facts, c.memoryFacts()...)
	facts = append(facts, c.diskFacts()...)
	option := "-v"
	if c.Action == "start" {
		option = "-B"
	}
	for _, f := range facts {
		if f.value == "" {
			continue
		}
		fmt.Fprintf(c.Stdout, "%s:\t%s\n", f.name, f.value)
		if status := c.updateAttribute(ctx, f.name, option, f.value, c.param("delay", "0"), "-S", "status"); status != 0 {
			c.logf("warn", "cannot set node attribute %s: exit status %d", f.name, status)
		}
	}
}

func (c *Call) kernelFacts() []fact {
	var u unix.Utsname
	if unix.Uname(&u) != nil {
		return nil
	}
	return []fact{{"arch", unix.ByteSliceToString(u.Machine[:])},
		{"os", unix.ByteSliceToString(u.Sysname[:]) + "-" + unix.ByteSliceToString(u.Release[:])}}
}

func (c *Call) processorFacts() []fact {
	info, _ := os.ReadFile(c.Root.Join("/proc/cpuinfo"))
	first := func(name string) string {
		for _, line := range strings.Split(string(info), "\n") {
			if key, v, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == name {
				return strings.TrimSpace(v)
			}
		}
		return ""
	}
	cores := strings.Count("\n"+string(info), "\nprocessor")
	load, _ := os.ReadFile(c.Root.Join("/proc/loadavg"))
	facts := []fact{{"cpu_info", first("model name")}, {"cpu_speed", first("bogomips")}}
	if cores > 0 {
		facts = append(facts, fact{"cpu_cores", strconv.Itoa(cores)})
	}
	if f := strings.Fields(string(load)); len(f) > 1 {
		facts = append(facts, fact{"cpu_load", f[1]}) // five-minute average
	}
	return facts
}

// memoryFacts returns the memory attributes in MiB, rounded up to a multiple of 50 so that they change rarely.
func (c *Call) memoryFacts() []fact {
	info, _ := os.ReadFile(c.Root.Join("/proc/meminfo"))
	of := func(name string) string {
		for _, line := range strings.Split(string(info), "\n") {
			f := strings.Fields(line)
			if len(f) < 2 || f[0] != name+":" {
				continue
			}
			if kib, err := strconv.ParseInt(f[1], 10, 64); err == nil {
				return strconv.FormatInt((kib/1024+49)/50*50, 10)
			}
		}
		return ""
	}
	return []fact{{"free_swap", of("SwapFree")}, {"ram_total", of("MemTotal")}, {"ram_free", of("Inactive")}}
}

func (c *Call) diskFacts() []fact {
	unit := c.param("disk_unit", "G")
	minimum, limited := int64(0), false
	if v := c.param("min_disk_free", ""); v != "" {
		if _, err := strconv.Atoi(v); err == nil {
			v += unit
		}
		minimum, limited = inUnit(mebibytes(v), unit), true
	}
	var facts []fact
	health := "green"
	for _, disk := range append([]string{"/"}, strings.Fields(c.param("disks", ""))...) {
		free, err := freeSpace(disk)
		if err != nil {
			c.logf("warn", "cannot determine the free space of %s: %v", disk, err)
			continue
		}
		n := inUnit(mebibytes(humanSize(free)), unit)
		facts = append(facts, fact{diskLabel(disk) + "_free", strconv.FormatInt(n, 10)})
		if limited && n <= minimum {
			health = "red"
		}
	}
	return append(facts, fact{"#health_disk", health})
}

// diskLabel converts a path to the form used in attribute names.
func diskLabel(path string) string {
	if path == "/" {
		return "root"
	}
	return strings.ReplaceAll(strings.TrimLeft(path, "/"), "/", "_")
}

// freeSpace returns the number of bytes available to unprivileged users on the file system at path. If path is a
// device, its mount point is used.
func freeSpace(path string) (int64, error) {
	if info, err := os.Stat(path); err == nil && info.Mode()&os.ModeDevice != 0 {
		mounts, _ := mountinfo.GetMounts(nil) // without the table, the file system of /dev is measured
		if i := slices.IndexFunc(mounts, func(m *mountinfo.Info) bool { return m.Source == path }); i >= 0 {
			path = mounts[i].Mountpoint
		}
	}
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return 0, err
	}
	return int64(st.Bavail) * st.Bsize, nil
}

const sizeUnits = "BKMGTP"

// humanSize formats a size as df -h does, rounded up to about three digits.
func humanSize(bytes int64) string {
	unit, scale := 0, int64(1)
	for unit+1 < len(sizeUnits) && bytes > 1023*scale {
		unit, scale = unit+1, scale*1024
	}
	if tenths := (bytes*10 + scale - 1) / scale; unit > 0 && tenths < 100 {
		return fmt.Sprintf("%d.%d%c", tenths/10, tenths%10, sizeUnits[unit])
	}
	return fmt.Sprintf("%d%c", (bytes+scale-1)/scale, sizeUnits[unit])
}

// mebibytes parses a size and returns it in MiB, rounded down. The default unit is G.
func mebibytes(size string) int64 {
	digits := strings.TrimRight(size, sizeUnits+strings.ToLower(sizeUnits))
	n, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		return 0
	}
	unit := cmp.Or(strings.ToUpper(strings.TrimPrefix(size, digits)), "G")
	return int64(math.Ldexp(n, 10*(strings.Index(sizeUnits, unit[:1])-2)))
}

// inUnit converts mebibytes to unit, rounding down.
func inUnit(mebibytes int64, unit string) int64 {
	power := strings.Index(sizeUnits, strings.ToUpper(unit))
	if power < 0 || len(unit) != 1 {
		power = 3
	}
	if power > 2 {
		return mebibytes >> (10 * (power - 2))
	}
	return mebibytes << (10 * (2 - power))
}
