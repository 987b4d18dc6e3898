package nodefacts

import (
	"context"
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

	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/store"
	"gpcs/internal/conf"
	"gpcs/internal/fence/device"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/status/doctor"
)

// Node is the local node.
type Node struct {
	Root    paths.Root
	Machine machine.Machine
	Name    string
	CIB     *cib.Document // nil if the node has none
	Now     time.Time
	// FenceDevice runs an action of a fence device other than fencing. It may be nil.
	FenceDevice func(context.Context, api.FenceDeviceRequest) (api.FenceDeviceResult, error)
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
	needs := n.needs()
	facts := n.resourceFacts(needs)
	facts.Disks, facts.MachineIDs = n.disks(), device.MachineIDs(n.Root)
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
	facts.MissingAlertAgents, facts.Files, facts.AgentFiles = n.missingAlertAgents(), n.files(needs, key), n.agentFiles(needs, key)
	return facts
}

// resourceFacts returns the facts about the resources' prerequisites that need no comparison with other nodes.
func (n Node) resourceFacts(needs doctor.Needs) api.NodeFacts {
	return api.NodeFacts{
		Standby: needs.Standby, DisabledResources: needs.Disabled,
		MissingAgents: n.missingAgents(needs), MissingPrograms: n.missingPrograms(needs), MissingSecrets: n.missingSecrets(needs),
		EnabledUnits: n.enabledUnits(needs), MaskedUnits: n.maskedUnits(needs),
		BootMounts: n.bootMounts(needs), ForeignMounts: n.foreignMounts(needs),
	}
}

func (n Node) missingSecrets(needs doctor.Needs) []api.ResourceFact {
	return slices.DeleteFunc(slices.Clone(needs.Secrets), func(s api.ResourceFact) bool {
		_, err := catalog.Finder{Root: n.Root}.Secret(s.Resource, s.Name, redact.StashedValue)
		return err == nil
	})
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
		return api.FileFact{Missing: errors.Is(err, fs.ErrNotExist) && !n.leadsToMount(path, needs)}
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

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}
