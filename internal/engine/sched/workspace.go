package sched

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// workspace holds the working copies of the nodes and resources, which all stages of one scheduler run share. The
// embedded model is never modified. A field that shadows a field of the model is the working copy of it.
type workspace struct {
	*model.Cluster
	Nodes     []*node
	Resources []*resource // top-level resources, in assignment order
	All       []*resource
	opts      Options
	recheckBy int64 // Unix time at which the scheduler must run again; 0 if none
	scores    []ScoreLine

	expectPromotable bool // see variant
	sparesDependents bool // see spareDependents
}

// node is the working state for a node.
type node struct {
	*model.Node
	model.NodeStatus // mutable copy
	Connection       *resource
	assigned         int   // number of resources assigned so far
	reconnecting     int   // assigned connections to remote nodes that were shut down or fenced; see resourceCount
	free             []int // remaining capacity, parallel to Utilization; see freeCapacity
	keepsAccessAsIs  bool  // its unfencing must not run; fenceAction sets it when it creates that action
	isPostponed      bool  // see variant.postponed
	// probeAll sets these fields before it creates the probes on the node.
	skipsDiscovery bool     // discovery is turned off for all resources
	marked         []string // see markedOn
}

// resource is the working state for a resource.
type resource struct {
	*model.Resource
	model.ResourceStatus // mutable copy

	Parent, ContainedBy *resource
	Children, Fillers   []*resource // clone instances are sorted in assignment order
	Replicas            []*replica  // bundles only
	InnerClone          *resource   // implicit clone of a bundle's primitive, or nil
	top                 *resource
	detached            []*resource // former Children of a group; see detachMarkedMembers

	RunningOn, DanglingMigrations []*node
	activeNodes                   []*node // nodes on which the resource or a descendant is active
	LockNode                      *node
	LockTime                      int64
	PartialSource, PartialTarget  *node
	outdatedOn                    *node // where the resource runs with parameters that require a restart, or nil

	// State of the node assignment.
	Priority           int // for a promotable instance, the promotion priority so far
	promotionPriority  int // final promotion priority, used for sorting
	Allowed            model.NodeTable
	placed             []int // clones and bundles only: number of instances assigned to each node
	ExclusiveDiscovery bool
	// colocThis holds the colocations in which the resource is the dependent, and colocWith those in which it is the
	// primary.
	colocThis, colocWith []*colocation
	locations            []*model.Location
	provisional          bool // assignment is not final yet
	assigning            bool // assignment is in progress; breaks colocation cycles
	mergingOnto          bool // a score merge is visiting the resource; breaks colocation cycles
	choosingRoles        bool // promotable clone whose promotion order is being or has been computed
	assignedTo           *node
	assignedScore        int      // score with which assignedTo was chosen
	checks               []string // IDs of the checks that the placement follows; see followChecks
	checkBans            []*node  // nodes that the verdicts of these checks rule out

	// The resource's actions and related state.
	actions         []*action // newest last
	keys            []taskKey // cache for key
	versions        versions
	instanceIndexes [2]instanceIndex // by assigned node and by current node; see instancesOn
	memberCache     memberStateCache

	knownNowhere bool // the resource's state is not known on any node
	cloneActs    cloneActions
	reload       bool
	keepExpected bool // active on several nodes with multiple-active=stop_unexpected
	// abandonsMigration is true if the resource counts as active on two nodes only because its migration cannot continue.
	abandonsMigration bool
}

// replica is one container of a bundle together with its associated resources.
type replica struct {
	Container, IP, Connection, Inner *resource // all except Container may be nil
	Node                             *node
}

func newWorkspace(c *model.Cluster, opts Options) *workspace {
	ws := &workspace{Cluster: c, opts: opts}
	nodes, resources := make([]node, len(c.Nodes)), make([]resource, len(c.All))
	for i, n := range c.Nodes {
		nodes[i] = node{Node: n, NodeStatus: n.NodeStatus}
		ws.Nodes = append(ws.Nodes, &nodes[i])
	}
	cells := make(model.NodeTable, len(c.Nodes)*len(c.All))
	for i, r := range c.All {
		allowed := cells[i*len(c.Nodes):][:len(c.Nodes):len(c.Nodes)]
		copy(allowed, r.Allowed)
		resources[i] = resource{Resource: r, ResourceStatus: r.ResourceStatus, Allowed: allowed, Priority: r.Priority,
			ExclusiveDiscovery: r.ExclusiveDiscovery, LockTime: r.LockTime, provisional: true}
		ws.All = append(ws.All, &resources[i])
	}
	for _, n := range ws.Nodes {
		n.Connection = ws.resource(n.Node.Connection)
	}
	for _, r := range ws.All {
		ws.linkResource(r)
	}
	ws.Resources = ws.resourcesOf(c.Resources)
	return ws
}

// linkResource sets the references in r to the working copies of the resources and nodes.
func (ws *workspace) linkResource(r *resource) {
	src := r.Resource
	r.Parent, r.ContainedBy, r.top = ws.resource(src.Parent), ws.resource(src.ContainedBy), ws.resource(src.Top())
	r.Children, r.Fillers = ws.resourcesOf(src.Children), ws.resourcesOf(src.Fillers)
	r.activeNodes = ws.nodesOf(src.CurrentNodes())
	if r.Kind == model.Bundle { // a bundle is active where its containers are
		r.activeNodes = nil
		for _, rep := range src.Replicas {
			r.activeNodes = append(r.activeNodes, ws.nodesOf(rep.Container.RunningOn)...)
		}
	}
	r.RunningOn, r.DanglingMigrations, r.LockNode = ws.nodesOf(src.RunningOn), ws.nodesOf(src.DanglingMigrations), ws.node(src.LockNode)
	r.PartialSource, r.PartialTarget = ws.node(src.PartialSource), ws.node(src.PartialTarget)
	r.knownNowhere = !slices.Contains(r.Known, true)
	if r.Kind >= model.Clone {
		r.placed = make([]int, len(ws.Nodes))
	}
	r.InnerClone = ws.resource(src.InnerClone)
	for _, rep := range src.Replicas {
		r.Replicas = append(r.Replicas, &replica{Container: ws.resource(rep.Container), IP: ws.resource(rep.IP),
			Connection: ws.resource(rep.Connection), Inner: ws.resource(rep.Inner), Node: ws.node(rep.Node)})
	}
}

// resource returns the working state of r, or nil if r is nil.
func (ws *workspace) resource(r *model.Resource) *resource {
	if r == nil {
		return nil
	}
	return ws.All[r.Index]
}

func (ws *workspace) resourcesOf(list []*model.Resource) []*resource {
	return mapSlice(list, ws.resource)
}

// node returns the working state of n, or nil if n is nil.
func (ws *workspace) node(n *model.Node) *node {
	if n == nil {
		return nil
	}
	return ws.Nodes[n.Index]
}

func (ws *workspace) nodesOf(list []*model.Node) []*node { return mapSlice(list, ws.node) }

// mapSlice returns the result of applying convert to each element of list, or nil if list is empty.
func mapSlice[From, To any](list []From, convert func(From) To) []To {
	if len(list) == 0 {
		return nil
	}
	out := make([]To, len(list))
	for i, item := range list {
		out[i] = convert(item)
	}
	return out
}

// taskKey caches the operation key of a non-recurring task.
type taskKey struct{ task, key string }

// key returns the operation key of a non-recurring task of r. Keys are cached, because all orderings and most lookups
// use them.
func (r *resource) key(task string) string {
	for _, k := range r.keys {
		if k.task == task {
			return k.key
		}
	}
	if r.keys == nil {
		r.keys = make([]taskKey, 0, 8) // enough for a plain primitive
	}
	key := ophistory.OpKey(r.ID, task, 0)
	r.keys = append(r.keys, taskKey{task, key})
	return key
}

// eachLeaf calls do for each descendant of r that has no children, or for r itself if it has none.
func (r *resource) eachLeaf(do func(*resource)) {
	for _, k := range r.Children {
		k.eachLeaf(do)
	}
	if len(r.Children) == 0 {
		do(r)
	}
}

// modelNode returns the underlying model node, or nil if n is nil.
func (n *node) modelNode() *model.Node {
	if n == nil {
		return nil
	}
	return n.Node
}

// status returns the ResourceStatus of r, or nil if r is nil.
func (r *resource) status() *model.ResourceStatus {
	if r == nil {
		return nil
	}
	return &r.ResourceStatus
}

// banFrom bans r and its descendants from n, or from all nodes if n is nil.
func (ws *workspace) banFrom(r *resource, n *node) { ws.addScore(r, n, -model.Infinity) }

// addScore adds score for n to the node tables of r and its descendants. If n is nil, it does so for all nodes.
func (ws *workspace) addScore(r *resource, n *node, score int) {
	for _, k := range r.Children {
		ws.addScore(k, n, score)
	}
	ws.AddNodeScore(r.Allowed, n.modelNode(), score)
	if n == nil && score <= -model.Infinity {
		r.assignedTo = nil
		r.placementChanged()
	}
}

// nativeRules reports whether the scheduling rules in which gpcs differs from Pacemaker are enabled.
func (ws *workspace) nativeRules() bool { return !ws.opts.PacemakerCompat }
