package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// ResourceTest describes how a node verifies that it can run a resource.
type ResourceTest struct {
	Resource string
	Agent    metadata.Name
	// Params holds the resource's parameters, and Meta the meta attributes that the agent gets from the cluster.
	Params, Meta option.Values
	Unit         string // the systemd unit that the resource names, if any
	// Validate is true if the agent's validate-all action has a meaningful result on the node.
	Validate bool
	// Probe is true if the agent may be asked whether the service runs.
	Probe bool
	// Active is true if the cluster runs the resource on the node.
	Active bool
	// Stopped is true if the cluster has probed the resource on the node, and regards it as stopped there.
	Stopped bool
	// AwaitsAddress is true if the resource depends on a virtual IP that is not on the node. Addresses lists those
	// that are known.
	AwaitsAddress bool
	Addresses     []string
	// AwaitsFiles is true if it depends on any other resource that does not run on the node.
	AwaitsFiles bool
	// VirtualIPs maps the addresses of all virtual IP resources to their IDs. The tests of a node share the map.
	VirtualIPs map[string]string
}

// TestsOf returns the tests of the resources that may run on a node. It omits the resources that the cluster does not
// manage, because the administrator may be changing their software. It returns nil for a node that is not online.
func TestsOf(c *model.Cluster, node string) []ResourceTest {
	n := c.Node(node)
	if n == nil || !n.Online || n.Unclean || n.ShuttingDown {
		return nil
	}
	deps, storage, state := readDependencies(c), indexStorage(c), stateOn(c, n)
	placement := placementOf(c, deps)
	virtualIPs, running := map[string]string{}, map[string]bool{}
	for _, r := range primitives(c) {
		if state.active[r.ConfiguredID()] {
			for _, key := range serviceKeys(c, r, n) {
				running[key] = true
			}
		}
		if address, ok := addressOf(r, c.Params(r, n)); ok {
			virtualIPs[address.String()] = r.ConfiguredID()
		}
	}
	var tests []ResourceTest
	for _, r := range primitives(c) {
		id := r.ConfiguredID()
		if r.InBundle() || r.IsRemoteConnection || r.IsFenceDevice || !isManagedOn(c, r, n) || !placement.allows(r, n) {
			continue
		}
		t := ResourceTest{Resource: id, Agent: agentOf(r), Params: c.Params(r, n), Meta: agentMeta(r), VirtualIPs: virtualIPs,
			Active: state.active[id] && !r.Failed, Stopped: state.probed[id] && !state.active[id] && placement.isProbed(r, n)}
		// A probe would find the instance that the cluster runs under the other name.
		t.Stopped = t.Stopped && !slices.ContainsFunc(serviceKeys(c, r, n), func(key string) bool { return running[key] })
		if r.Class == "systemd" || r.Class == "service" {
			t.Unit = unitname.Full(r.Type)
		}
		if !state.active[id] {
			t.addAbsent(c, n, state, reachable(r, deps.after, deps.with), storage.providersOf(r, t.Params))
		}
		if r.Class == "ocf" && !isIntrusive(r) && !r.IsCheck() && !builtin.Has(r.Class, r.Provider, r.Type) {
			// DRBD's agent deletes the promotion score if its validation fails, which must not hit a running instance.
			t.Validate = !(r.Promotable && state.active[id]) && !t.AwaitsFiles && !(t.AwaitsAddress && r.Has(trait.Network))
			// The monitors of cloned agents set promotion scores and other node attributes.
			t.Probe = t.Stopped && !isCloned(r) && (r.Provider != "pacemaker" || r.Has(trait.HarmlessProbe))
		}
		if t.Probe = t.Probe || t.Stopped && r.Class == "lsb"; t.Validate || t.Probe || t.Unit != "" {
			tests = append(tests, t)
		}
	}
	return tests
}

// serviceKeys returns keys that are equal for resources that may control the same service on n: its units, and its
// agent together with its parameters.
func serviceKeys(c *model.Cluster, r *model.Resource, n *model.Node) (keys []string) {
	for _, unit := range unitsOf(r) {
		keys = append(keys, unit.Unit)
	}
	if params := c.Params(r, n); len(params) > 0 {
		keys = append(keys, fmt.Sprint(agentOf(r), params.Map()))
	}
	return keys
}

// addAbsent records the dependencies and the storage providers that do not run on n.
func (t *ResourceTest) addAbsent(c *model.Cluster, n *model.Node, state nodeState, deps []dependency, providers []*model.Resource) {
	for _, p := range providers {
		deps = append(deps, dependency{on: p})
	}
	for _, d := range deps {
		id := d.on.ConfiguredID()
		if state.active[id] && (!d.promoted || state.promoted[id]) {
			continue
		}
		t.AwaitsFiles = t.AwaitsFiles || mayProvideFiles(d.on)
		t.AwaitsAddress = t.AwaitsAddress || d.on.Has(trait.Network)
		if address, ok := addressOf(d.on, c.Params(d.on, n)); ok {
			t.Addresses = appendNew(t.Addresses, address.String())
		}
	}
}

// Explains reports whether an absent virtual IP explains the output of a failed validation. For example, "nginx -t"
// binds the addresses in its configuration.
func (t ResourceTest) Explains(output string) bool {
	mentions := func(text string) bool { return strings.Contains(output, text) }
	// Without Addresses, the absent resource may provide any address.
	if _, isForeign := ForeignListener(output, slices.Collect(maps.Keys(t.VirtualIPs))); isForeign && len(t.Addresses) > 0 {
		return false
	}
	return mentions(bindFailure) || slices.ContainsFunc(t.Addresses, mentions)
}

// MissingAddress returns the virtual IP resource whose address the service failed to bind according to output, or "".
func (t ResourceTest) MissingAddress(output string) string {
	for line := range strings.Lines(output) {
		for _, address := range slices.Sorted(maps.Keys(t.VirtualIPs)) {
			if strings.Contains(line, bindFailure) && containsAddress(line, address) {
				return t.VirtualIPs[address]
			}
		}
	}
	return ""
}

// nodeState holds the state of the primitives on one node, by configured ID.
type nodeState struct{ probed, active, promoted map[string]bool }

func stateOn(c *model.Cluster, n *model.Node) nodeState {
	s := nodeState{map[string]bool{}, map[string]bool{}, map[string]bool{}}
	for _, r := range c.All {
		id := r.ConfiguredID()
		if n.Index < len(r.Known) && r.Known[n.Index] {
			s.probed[id] = true
		}
		if r.Kind == model.Primitive && (slices.Contains(r.RunningOn, n) || r.PendingNode == n) {
			s.active[id], s.promoted[id] = true, s.promoted[id] || r.Role == model.RolePromoted
		}
	}
	return s
}

// isManagedOn reports whether the cluster starts and stops r on n.
func isManagedOn(c *model.Cluster, r *model.Resource, n *model.Node) bool {
	return r.Managed && !r.Maintenance && !c.Config.Maintenance && !n.Maintenance
}

func agentOf(r *model.Resource) metadata.Name {
	return metadata.Name{Standard: r.Class, Provider: r.Provider, Type: r.Type}
}

// agentMeta returns the meta attributes of r, including those that the scheduler adds for a clone. Agents such as DRBD's
// refuse to work without them.
func agentMeta(r *model.Resource) option.Values {
	meta := slices.Clone(r.Meta)
	if clone := r.Top(); isCloned(r) {
		meta.Set("clone", "0")
		meta.Set("clone-max", strconv.Itoa(clone.CloneMax))
		meta.Set("clone-node-max", strconv.Itoa(clone.CloneNodeMax))
		meta.Set("globally-unique", strconv.FormatBool(clone.Unique))
		meta.Set("notify", strconv.FormatBool(clone.Notify))
		for _, prefix := range []string{"promoted", "master"} {
			if clone.Promotable {
				meta.Set(prefix+"-max", strconv.Itoa(clone.PromotedMax))
				meta.Set(prefix+"-node-max", strconv.Itoa(clone.PromotedNodeMax))
			}
		}
	}
	return meta
}
