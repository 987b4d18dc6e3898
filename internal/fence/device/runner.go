package device

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/fence"
)

// Runner runs fence devices. It is safe for concurrent use.
type Runner struct {
	root paths.Root
	log  *slog.Logger

	// Node is the name of this cluster node, or "" on a remote node. Set it before the first use.
	Node string
	// Machine runs the installed agents. New sets it to machine.Local. Change it only before the first use.
	Machine machine.Machine
	// Tested is called with the result of each completed device test. err is nil if the device works. It may be called
	// concurrently, and must be set before the first use.
	Tested func(d fence.Device, err error)
	// Monitored is called after each successful Monitor, once the device is free again. Set it before the first use.
	Monitored func(id string, run fence.MonitorRun)
	// Identities is used to check which machine a BMC controls. It may be nil. Set it before the first use.
	Identities Identities

	mu        sync.Mutex                // guards the maps below
	meta      map[string]metadata.Agent // cached metadata, by agent name
	slotsByID map[string]*slots         // the current uses, by device ID
	backoffs  map[loginKey]backoff

	// suites is shared by all IPMI sessions; see session.suites.
	suites sync.Map
	// refusedLogins has a key for each configuration and address for which a BMC has refused the login of identifyBMC.
	// Keys are never removed, so only a changed configuration or a new daemon tries again.
	refusedLogins sync.Map
}

// New returns a Runner. log may be nil.
func New(root paths.Root, log *slog.Logger) *Runner {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &Runner{
		root:      root,
		log:       log,
		Machine:   machine.Local,
		Tested:    func(fence.Device, error) {},
		Monitored: func(string, fence.MonitorRun) {},
		meta:      map[string]metadata.Agent{},
		slotsByID: map[string]*slots{},
		backoffs:  map[loginKey]backoff{},
	}
}

// withSecrets returns d with its cibsecret placeholders replaced by the values stored on this node.
func (r *Runner) withSecrets(d fence.Device) (fence.Device, error) {
	params := maps.Clone(d.Params)
	for name, value := range params {
		plain, err := catalog.Finder{Root: r.root}.Secret(d.ID, name, value)
		if err != nil {
			return d, err
		}
		params[name] = plain
		if plain != value {
			d.Stashed = append(slices.Clip(d.Stashed), plain) // so that Device.Hide masks it
		}
	}
	d.Params = params
	return d, nil
}

// metadata returns an agent's metadata. Successful results are cached.
func (r *Runner) metadata(ctx context.Context, agent string) (metadata.Agent, error) {
	r.mu.Lock()
	m, known := r.meta[agent]
	r.mu.Unlock()
	if known {
		return m, nil
	}
	finder := catalog.Finder{Root: r.root, Machine: r.Machine}
	m, err := finder.Metadata(ctx, metadata.Name{Standard: "stonith", Type: agent})
	if err != nil {
		return m, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.meta[agent] = m
	return m, nil
}

// hasAction reports whether the device's agent has an action. It returns true if the metadata cannot be read, so that
// the caller tries the action.
func (r *Runner) hasAction(ctx context.Context, d fence.Device, action string) bool {
	if r.usesBuiltInIPMI(d) {
		return slices.Contains(ipmiActions, action)
	}
	m, err := r.metadata(ctx, d.Agent)
	return err != nil || slices.ContainsFunc(m.Actions, func(a metadata.Action) bool { return a.Name == action })
}

// supports reports whether the device can run one of the cluster's actions,
// either under its usual name or under a name from pcmk_ACTION_action.
func (r *Runner) supports(ctx context.Context, d fence.Device, action string) bool {
	isRenamed := d.Action(action) != action
	return isRenamed || r.hasAction(ctx, d, action)
}
