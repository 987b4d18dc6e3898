package doctor

import (
	"path"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// localFilesystems lists the file system types that are corrupted if two nodes mount them at the same time.
var localFilesystems = []string{"btrfs", "exfat", "ext2", "ext3", "ext4", "f2fs", "jfs", "ntfs", "reiserfs", "vfat", "xfs", "zfs"}

// isExclusive reports whether only one node at a time may mount the file system of a Filesystem resource.
func isExclusive(params option.Values) bool {
	options := strings.Split(params.Get("options"), ",")
	return slices.Contains(localFilesystems, params.Get("fstype")) && !slices.Contains(options, "ro") && !slices.Contains(options, "bind")
}

// checkClonedFilesystems finds clones of a file system that is not cluster-aware. force_clones declares that each node
// has its own device.
func checkClonedFilesystems(c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	for _, r := range primitives(c) {
		if !isFilesystem(r) || !isCloned(r) || r.InBundle() {
			continue
		}
		if params, id := c.Params(r, nil), r.ConfiguredID(); isExclusive(params) && !builtin.OCFTrue(params.Get("force_clones")) {
			found = append(found, finding.FilesystemUnsafe.Errorf("%s is cloned, but %s is not a cluster file system", id, params.Get("fstype")).
				ForResource(id).WithEvidence("%s would be corrupted if several nodes mounted it, so the agent refuses to start", params.Get("device")).
				WithFix("take %s out of the clone %s, or use a cluster file system such as GFS2", id, r.Top().ID))
		}
	}
	return found
}

// checkDevices finds file systems whose device can be another disk after a reboot, or belongs to two resources.
func checkDevices(l layout) []finding.Finding {
	var found []finding.Finding
	users := map[string]*model.Resource{}
	for _, r := range l.filter(func(r *model.Resource) bool { return isFilesystem(r) && !l.c.ParamsVary(r) }) {
		params, id := l.c.Params(r, nil), r.ConfiguredID()
		device := params.Get("device")
		if strings.HasPrefix(device, "/dev/sd") || strings.HasPrefix(device, "/dev/dm-") || strings.HasPrefix(device, "/dev/nvme") {
			found = append(found, finding.FilesystemUnsafe.Notef("The device of %s can be another disk on another node or after a reboot", id).ForResource(id).
				About("name").WithEvidence("the kernel assigns names such as %s in the order of discovery", device).
				WithFix("at the next planned restart of %s, change its device to a path in /dev/disk/by-id", id))
		}
		if !isExclusive(params) || device == "" {
			continue
		}
		if other := users[device]; other != nil && l.stackOf(other) != l.stackOf(r) && !placementOf(l.c, l.deps).isPinned(l.c, r) {
			found = append(found, finding.FilesystemUnsafe.Warningf("Two nodes can mount %s at the same time", device).ForResource(id).About("device").
				WithEvidence("%s and %s have the same device, and are not colocated", other.ConfiguredID(), id).
				WithFix("correct the device of one of the resources"))
		}
		users[device] = r
	}
	return found
}

// mountPoint returns the directory on which r mounts a file system, or "" if r is not a Filesystem resource.
func mountPoint(r *model.Resource, params option.Values) string {
	if dir := params.Get("directory"); r.Type == trait.Filesystem.Type && path.IsAbs(dir) && path.Clean(dir) != "/" {
		return path.Clean(dir)
	}
	return ""
}

// storageIndex maps a mount point, or the device directory of a volume group, to the resources that provide it.
type storageIndex map[string][]*model.Resource

func indexStorage(c *model.Cluster) storageIndex {
	index := storageIndex{}
	for _, r := range primitives(c) {
		params := c.Params(r, nil)
		dir := mountPoint(r, params)
		if r.Has(trait.VolumeGroup) && params.Get("vgname")+params.Get("volgrpname") != "" {
			dir = path.Join("/dev", params.Get("vgname")+params.Get("volgrpname"), params.Get("lvname"))
		}
		if dir != "" && !r.InBundle() {
			index[dir] = append(index[dir], r)
		}
	}
	return index
}

// providers returns the resources, other than user, that provide the innermost storage that contains a file.
func (x storageIndex) providers(file string, user *model.Resource) []*model.Resource {
	for dir := path.Clean(file); path.IsAbs(dir) && dir != "/"; dir = path.Dir(dir) {
		if list := x[dir]; len(list) > 0 && !slices.Contains(list, user) {
			return list
		}
	}
	return nil
}

// checkStorageOrder finds resources that use a file system or a volume group of the cluster without being ordered after
// it, or without being placed with it.
func checkStorageOrder(c *model.Cluster, deps dependencies) []finding.Finding {
	var found []finding.Finding
	storage, placement := indexStorage(c), placementOf(c, deps)
	for _, r := range primitives(c) {
		if len(storage) == 0 || r.InBundle() || r.IsFenceDevice || r.TargetRole == model.RoleStopped || r.Has(trait.OnlyNamesPaths) {
			continue
		}
		for _, p := range c.Params(r, nil) {
			providers := storage.providers(p.Value, r)
			if len(providers) != 1 || redact.IsSecret(p.Name, p.Value) {
				continue
			}
			for _, f := range missingConstraints(c, placement, r, providers[0]) {
				found = append(found, f.ForResource(r.ConfiguredID()).WithEvidence("its parameter %s is %s", p.Name, p.Value))
			}
		}
	}
	return found
}

// missingConstraints returns a finding for the ordering and for the colocation, if r lacks them for its storage.
func missingConstraints(c *model.Cluster, p placement, r, storage *model.Resource) []finding.Finding {
	var found []finding.Finding
	id, storageID, first, then := r.ConfiguredID(), storage.ConfiguredID(), storage.Top().ID, r.Top().ID
	if !slices.ContainsFunc(reachable(r, p.deps.after), func(d dependency) bool { return d.on.ConfiguredID() == storageID }) {
		fix := remedy.Run(remedy.Order{First: first, Then: then}).Or(remedy.Advise("order %s after %s", then, first))
		if first == then {
			fix = remedy.Advise("move %s after %s in their group", id, storageID)
		}
		found = append(found, finding.DependencyMissing.Warningf("%s can start before %s, which provides its files", id, storageID).
			About("after "+storageID).WithRemedy(fix))
	}
	if !isCloned(storage) && !p.deps.placedTogether(r, storage) && !p.isPinned(c, r) {
		found = append(found, finding.DependencyMissing.Warningf("%s can run on another node than %s, which provides its files", id, storageID).
			About("with "+storageID).WithRemedy(remedy.Run(remedy.Colocate{Resource: then, With: first}).Or(remedy.Advise("colocate %s with %s", then, first))))
	}
	return found
}

// placedTogether reports whether colocations tie two primitives to each other or to a common third primitive.
func (d dependencies) placedTogether(a, b *model.Resource) bool {
	anchors := map[string]bool{a.ConfiguredID(): true}
	for _, dep := range reachable(a, d.with) {
		anchors[dep.on.ConfiguredID()] = true
	}
	return slices.ContainsFunc(append(reachable(b, d.with), dependency{on: b}), func(dep dependency) bool { return anchors[dep.on.ConfiguredID()] })
}

// providersOf returns the resources that provide the files that the parameters of r name.
func (x storageIndex) providersOf(r *model.Resource, params option.Values) []*model.Resource {
	var list []*model.Resource
	for _, p := range params {
		list = append(list, x.providers(p.Value, r)...)
	}
	return list
}
