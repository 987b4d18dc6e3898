package nodefacts

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/store"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/status/doctor"
)

// Node is the local node.
type Node struct {
	Root paths.Root
	Name string
	CIB  *cib.Document // nil if the node has none
	Now  time.Time
}

// SavedCIB returns the CIB that a stopped node would load, or nil if the node has never been started.
func SavedCIB(root paths.Root) (*cib.Document, error) {
	data, err := store.Newest(root.CIBDir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return cib.Parse(data)
}

func (n Node) corosyncConf() (*conf.Corosync, error) {
	data, err := bounded.ReadFile(n.Root.CorosyncConf(), bounded.SmallFile)
	if err != nil {
		return nil, err
	}
	return conf.ParseCorosync(data)
}

func (n Node) needs() doctor.Needs {
	if n.CIB == nil {
		return doctor.Needs{}
	}
	c, err := model.Unpack(n.CIB, n.Now.Unix())
	if err != nil {
		return doctor.Needs{} // doctor.CheckConfiguration reports the error
	}
	return doctor.NeedsOf(c, n.Name)
}

// Facts collects the "pcs doctor" data that is read from local files. It blocks if a file system hangs.
func (n Node) Facts() api.NodeFacts {
	facts := api.NodeFacts{Disks: n.disks()}
	key, err := bounded.ReadFile(n.Root.CorosyncAuthkey(), conf.MaxKey)
	if err == nil {
		facts.KeyDigest = digest(key, nil)
	}
	if c, err := n.corosyncConf(); err == nil {
		facts.ConfDigest = digest(nil, c.Bytes())
	}
	facts.SELinuxDenials, facts.LastDenial = n.selinuxDenials()
	if n.CIB != nil {
		for _, r := range watchdog.WithLocalCorosync(n.Root, watchdog.LocalTimeouts(n.Root)).WithCIB(n.CIB, n.Now.Unix()).Check() {
			facts.UnsafeTimeouts = append(facts.UnsafeTimeouts, r.Text)
		}
	}
	needs, installed := n.needs(), map[metadata.Name]bool{}
	for _, a := range needs.Agents {
		if _, checked := installed[a.Agent]; !checked {
			installed[a.Agent] = n.hasAgent(a.Agent)
		}
		if !installed[a.Agent] {
			facts.MissingAgents = append(facts.MissingAgents, api.ResourceFact{Resource: a.Resource, Name: a.Agent.String()})
		}
	}
	for _, s := range needs.Secrets {
		if _, err := (catalog.Finder{Root: n.Root}).Secret(s.Resource, s.Name, redact.StashedValue); err != nil {
			facts.MissingSecrets = append(facts.MissingSecrets, s)
		}
	}
	facts.EnabledUnits, facts.Files = n.enabledUnits(needs), n.files(needs, key)
	return facts
}

// digest returns a MAC of content. Unlike a plain hash, it cannot be used to brute-force the content of a file.
func digest(key, content []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("gpcs doctor\x00"))
	mac.Write(content)
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

func (n Node) files(needs doctor.Needs, key []byte) []api.FileFact {
	var files []api.FileFact
	byPath := map[string]api.FileFact{}
	for _, f := range needs.Files {
		state, seen := byPath[f.Path]
		if !seen {
			state = n.inspectFile(f.Path, needs, key)
			byPath[f.Path] = state
		}
		f.Missing, f.Digest = state.Missing, state.Digest
		files = append(files, f)
	}
	return files
}

// inspectFile returns the facts about a file, with Missing or Digest set. Neither is set if the file cannot be compared.
func (n Node) inspectFile(path string, needs doctor.Needs, key []byte) api.FileFact {
	name := n.Root.Join(path)
	if _, err := os.Lstat(name); err != nil {
		return api.FileFact{Missing: errors.Is(err, fs.ErrNotExist)}
	}
	target, err := filepath.EvalSymlinks(name)
	if err != nil || len(key) == 0 || needs.IsVolatile(filepath.Join("/", strings.TrimPrefix(target, n.Root.Join("/")))) {
		return api.FileFact{}
	}
	// Opening a device can have side effects, such as arming a watchdog.
	if info, err := os.Stat(target); err != nil || !info.Mode().IsRegular() || info.Size() > bounded.SmallFile {
		return api.FileFact{}
	}
	content, err := bounded.ReadFile(target, bounded.SmallFile)
	if err != nil {
		return api.FileFact{}
	}
	return api.FileFact{Digest: digest(key, content)}
}

func (n Node) hasAgent(name metadata.Name) bool {
	if (catalog.Finder{Root: n.Root}).Installed(name) {
		return true
	}
	if name.Standard != "systemd" && name.Standard != "service" {
		return false
	}
	// Package catalog does not find generated units or unit names that have a suffix.
	unit := doctor.UnitName(name.Type)
	template := unit
	if prefix, _, isInstance := strings.Cut(unit, "@"); isInstance {
		template = prefix + "@" + filepath.Ext(unit)
	}
	generated, _ := filepath.Glob(n.Root.Join("/run/systemd/generator*")) // the pattern is valid
	return slices.ContainsFunc(append(n.Root.UnitDirs(), generated...), func(dir string) bool {
		return exists(filepath.Join(dir, unit)) || exists(filepath.Join(dir, template))
	})
}

func (n Node) enabledUnits(needs doctor.Needs) []api.UnitFact {
	if !exists(n.Root.Join("/run/systemd/system")) { // see sd_booted(3)
		return nil
	}
	dirs, _ := filepath.Glob(n.Root.Join("/etc/systemd/system/*.target.wants")) // the pattern is valid
	return slices.DeleteFunc(slices.Clone(needs.Units), func(u api.UnitFact) bool {
		return strings.Contains(u.Unit, "/") || !slices.ContainsFunc(dirs, func(dir string) bool { return exists(filepath.Join(dir, u.Unit)) })
	})
}

// disks describes the file systems that hold the CIB, the daemon's state and the logs, without duplicates.
func (n Node) disks() []api.DiskFact {
	var disks []api.DiskFact
	seen := map[uint64]bool{}
	for _, dir := range []string{n.Root.CIBDir(), n.Root.StateDir(), n.Root.Join("/var/log")} {
		var file unix.Stat_t
		var system unix.Statfs_t
		if unix.Stat(dir, &file) != nil || seen[uint64(file.Dev)] || unix.Statfs(dir, &system) != nil || system.Blocks == 0 {
			continue
		}
		seen[uint64(file.Dev)] = true
		disks = append(disks, api.DiskFact{Path: dir, FreeBytes: int64(system.Bavail) * int64(system.Bsize),
			NoInodes: system.Files > 0 && system.Ffree == 0, ReadOnly: system.Flags&unix.ST_RDONLY != 0})
	}
	return disks
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}
