package doctor

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

func checkFencing(in Cluster, c *model.Cluster) []finding.Finding {
	members := in.Corosync.NodeNames()
	if len(members) < 2 {
		return nil
	}
	if !c.Config.Fencing {
		name := fencingProperty(in.CIB, "enabled")
		return []finding.Finding{finding.FencingDisabled.Warningf("Fencing is disabled, so a node that stops responding can corrupt shared data").
			WithEvidence("%s is false", name).
			WithRemedy(remedy.After("test the fence devices, then run", remedy.SetProperty{Name: name, Value: "true"}).
				Or(remedy.Advise("%s", protectionAdvice(in))))}
	}
	targets := slices.Clone(members)
	for _, n := range c.Nodes {
		if n.Kind == model.RemoteNode {
			targets = append(targets, n.Name)
		}
	}
	var found []finding.Finding
	for _, r := range fence.ReadinessOf(in.CIB, members, targets, nil, in.Now.Unix()) {
		if r.Readiness == fence.Unfenceable {
			found = append(found, unfenceable(c, r, targets))
		}
	}
	for _, d := range in.FenceTests {
		for _, node := range d.ReportsOff() {
			found = append(found, finding.FenceWrongMachine.Errorf("The fence device %s reports that %s is off, so it would not stop that node",
				d.Device, node).
				ForResource(d.Device).OnNodes(node).WithEvidence("%s is a running member, and the agent skips the power-off of a machine that it regards as off", node).
				WithFix("correct the address or the plug with 'pcs stonith update %s'", d.Device))
		}
		if !d.WorksNowhere() && len(d.OnlyTargets()) == 0 {
			continue
		}
		f := finding.FenceDeviceFailing.Errorf("The fence device %s fails on every node that would need to run it", d.Device).ForResource(d.Device).
			WithFix("correct the device with 'pcs stonith update %s', then run: pcs stonith cleanup %s", d.Device, d.Device)
		for _, n := range d.Nodes {
			if n.Tested && n.Error != "" {
				f = f.WithEvidence("%s: %s%s", n.Node, n.Error, testAge(n.TriedMS, in.Now))
			}
		}
		found = append(found, f)
	}
	if timeout := c.Config.Duration("fencing-timeout"); timeout < minActionTimeout {
		name := fencingProperty(in.CIB, "timeout")
		found = append(found, finding.TimeoutUnsafe.Warningf("The fencing timeout is too short").About(name).WithEvidence("%s is %v", name, timeout).
			WithRemedy(remedy.Run(remedy.SetProperty{Name: name, Value: "60s"}).Or(remedy.Advise("raise %s to 60s or more", name))))
	}
	return found
}

// testAge returns a remark about the age of a device test, unless the test is recent.
func testAge(triedMS int64, now time.Time) string {
	if age := now.Sub(time.UnixMilli(triedMS)); triedMS > 0 && age > time.Minute {
		return fmt.Sprintf(" (last tested %v ago)", age.Round(time.Second))
	}
	return ""
}

// fencingProperty returns the name of a fencing property. The newer name takes precedence, so it is returned if the CIB
// uses it.
func fencingProperty(doc *cib.Document, suffix string) string {
	if cib.ContainsPair(doc.Find("crm_config"), "fencing-"+suffix) {
		return "fencing-" + suffix
	}
	return "stonith-" + suffix
}

// protectionAdvice says how a cluster without fence devices can get fencing.
func protectionAdvice(in Cluster) string {
	if in.Pacemaker {
		return "create a fence device for each node with 'pcs stonith create', test them, and then enable fencing"
	}
	c := in.Corosync
	const otherwise = ". Alternatively, create a fence device for each node with 'pcs stonith create' first"
	if len(c.NodeNames())%2 == 0 && c.Device() == nil && !c.Quorum().AutoTieBreaker {
		return "install gpcs on one more host, and run 'pcs cluster protect --witness <host>'" + otherwise
	}
	return "run 'pcs cluster protect', which uses the nodes' watchdogs" + otherwise
}

// unfenceable returns the finding for a node that no device can fence. targets lists all nodes that need a device.
func unfenceable(c *model.Cluster, r fence.TargetReadiness, targets []string) finding.Finding {
	f := finding.NodeUnfenceable.Errorf("No device can fence %s, so its resources would not be recovered", r.Target).
		OnNodes(r.Target).WithEvidence("%s", r.Reason)
	for _, device := range primitives(c) {
		if !device.IsFenceDevice {
			continue
		}
		id, params := device.ConfiguredID(), c.Params(device, nil)
		for _, name := range []string{"pcmk_host_list", "pcmk_host_map"} {
			if listed, renamed := misnamedTarget(params.Get(name), name == "pcmk_host_map", r.Target, targets); listed != "" {
				step := remedy.SetParameters{Resource: id, IsFenceDevice: true, Values: edit.Pairs{{Name: name, Value: renamed}}}
				if name == "pcmk_host_list" && params.Get("pcmk_host_map") == "" {
					// The agent may know the machine by the listed name.
					step.Values = step.Values.With("pcmk_host_map", r.Target+":"+listed)
				}
				return f.WithEvidence("%s of %s has %s, but the node's name in the cluster is %s", name, id, listed, r.Target).
					WithRemedy(remedy.Run(step).Or(remedy.Advise("replace %s by %s in %s of %s", listed, r.Target, name, id)))
			}
		}
	}
	for _, device := range primitives(c) {
		if !device.IsFenceDevice {
			continue
		}
		id, hosts := device.ConfiguredID(), strings.FieldsFunc(c.Params(device, nil).Get("pcmk_host_list"), isHostSeparator)
		if device.TargetRole == model.RoleStopped && (len(hosts) == 0 || slices.Contains(hosts, r.Target)) {
			return f.WithEvidence("the device %s is disabled", id).
				WithRemedy(remedy.After("if it works, run", remedy.Enable{Resource: id, IsFenceDevice: true}).Or(remedy.Advise("repair and enable %s", id)))
		}
		if strangers := slices.DeleteFunc(hosts, func(name string) bool { return c.Node(name) != nil }); len(strangers) > 0 {
			f = f.WithEvidence("pcmk_host_list of %s has %s, which the cluster does not have as a node", id, joinNames(strangers))
		}
	}
	if len(c.FenceDevices()) == 0 {
		return f.WithFix("create or enable a fence device for it: pcs stonith create ID AGENT pcmk_host_list=%s ...", shellWord(r.Target))
	}
	return f.WithFix("check the host lists, constraints and levels of the fence devices, or add a device: pcs stonith create ID AGENT pcmk_host_list=%s ...",
		shellWord(r.Target))
}

func isHostSeparator(r rune) bool { return strings.ContainsRune(";, \t", r) }

// hostEntry matches the node name of an entry in pcmk_host_list or pcmk_host_map, with what precedes and follows it.
var hostEntry = regexp.MustCompile(`(^|[;,\s])([^;,\s:=]+)([:=]?)`)

// misnamedTarget looks in a host list or a host map for a name that is not a node, and differs from target only in its
// domain. It returns that name and the corrected text, or "" if there is none.
func misnamedTarget(text string, isMap bool, target string, nodes []string) (listed, renamed string) {
	short := func(name string) string {
		if _, err := netip.ParseAddr(name); err != nil {
			name, _, _ = strings.Cut(name, ".")
		}
		return strings.ToLower(name)
	}
	for _, at := range hostEntry.FindAllStringSubmatchIndex(text, -1) {
		name, isKey := text[at[4]:at[5]], at[7] > at[6]
		isNode := slices.ContainsFunc(nodes, func(node string) bool { return strings.EqualFold(node, name) })
		if isKey == isMap && !isNode && short(name) == short(target) {
			return name, text[:at[4]] + target + text[at[5]:]
		}
	}
	return "", ""
}
