package auth

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/paths"
)

// DefaultPort is pcsd's port.
const DefaultPort = 2224

// Dest is one address of a host.
type Dest struct {
	Addr string `json:"addr"`
	Port int    `json:"port"`
}

// UnmarshalJSON implements json.Unmarshaler. Like pcs, it accepts the port as a number or as a string.
func (d *Dest) UnmarshalJSON(data []byte) error {
	var file struct {
		Addr string      `json:"addr"`
		Port json.Number `json:"port"`
	}
	if err := json.Unmarshal(data, &file); err != nil {
		return err
	}
	port, err := strconv.Atoi(cmp.Or(file.Port.String(), "0"))
	if err != nil {
		return fmt.Errorf("port '%s' of address '%s' is not a number", file.Port, file.Addr)
	}
	*d = Dest{file.Addr, port}
	return nil
}

// Host is a known-hosts entry: the addresses of a host and the token that it has issued.
type Host struct {
	Dests []Dest `json:"dest_list"`
	Token string `json:"token"`
	// Pin is the hex-encoded SHA-256 of the certificate that the host presented during 'pcs host auth'. pcs ignores
	// this field and drops it when it rewrites the file. If Pin is empty, the certificate is not checked, as in pcs.
	Pin string `json:"gpcs_certificate_sha256,omitempty"`
}

// KnownHosts is the content of a pcs known-hosts file.
type KnownHosts struct {
	FormatVersion int             `json:"format_version"`
	DataVersion   int             `json:"data_version"` // incremented on each change
	Hosts         map[string]Host `json:"known_hosts"`
	// Removed records the hosts that were removed, so that Merge does not restore them from an older copy.
	// It maps removalKey(name) to the data version of the removal. pcs and earlier releases drop it.
	Removed map[string]int `json:"gpcs_removed_hosts,omitempty"`
}

// ParseKnownHosts parses a known-hosts file. Empty input yields an empty host list.
func ParseKnownHosts(data []byte) (KnownHosts, error) {
	k := KnownHosts{FormatVersion: 1, Hosts: map[string]Host{}}
	if len(bytes.TrimSpace(data)) == 0 {
		return k, nil
	}
	if err := charset.JSON(data, &k); err != nil {
		return k, fmt.Errorf("unable to parse known-hosts file: %w", err)
	}
	if k.Hosts == nil {
		k.Hosts = map[string]Host{}
	}
	return k, nil
}

// Bytes returns the file content, formatted as pcsd formats it.
func (k KnownHosts) Bytes() []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	_ = e.Encode(k) // strings and numbers always encode
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// Copy returns a copy of k whose maps can be modified independently.
func (k KnownHosts) Copy() KnownHosts {
	k.Hosts, k.Removed = maps.Clone(k.Hosts), maps.Clone(k.Removed)
	return k
}

// Names returns the sorted host names.
func (k KnownHosts) Names() []string { return slices.Sorted(maps.Keys(k.Hosts)) }

// Change returns a copy of k with hosts added and removed, and with the next data version. A host that is added without
// a pin keeps its existing pin if its token is unchanged.
func (k KnownHosts) Change(add map[string]Host, remove []string) KnownHosts {
	k = k.Copy()
	for name, h := range add {
		if old, ok := k.Hosts[name]; ok && h.Pin == "" && old.Token == h.Token {
			h.Pin = old.Pin
		}
		k.Hosts[name] = h
		delete(k.Removed, removalKey(name))
	}
	k.DataVersion++
	for _, name := range remove {
		delete(k.Hosts, name)
		k.recordRemoval(removalKey(name), k.DataVersion)
	}
	return k
}

// maxRemovedHosts is the maximum number of entries in KnownHosts.Removed.
const maxRemovedHosts = 256

// removalKey returns a digest of a host's name. The name itself must not remain in the file, because scripts search for
// it to check whether the host is known.
func removalKey(name string) string { return digestOf(name)[:16] }

func (k *KnownHosts) recordRemoval(key string, version int) {
	if k.Removed == nil {
		k.Removed = map[string]int{}
	}
	k.Removed[key] = max(k.Removed[key], version)
	if len(k.Removed) > maxRemovedHosts {
		delete(k.Removed, slices.MinFunc(slices.Collect(maps.Keys(k.Removed)), func(a, b string) int {
			return cmp.Or(cmp.Compare(k.Removed[a], k.Removed[b]), cmp.Compare(a, b))
		}))
	}
}

// SameHosts reports whether both files have the same hosts, with the same addresses, tokens and pins.
func (k KnownHosts) SameHosts(other KnownHosts) bool {
	return maps.EqualFunc(k.Hosts, other.Hosts, func(a, b Host) bool {
		return a.Token == b.Token && a.Pin == b.Pin && slices.Equal(a.Dests, b.Dests)
	})
}

// Merge combines the copies of several nodes. The result does not depend on their order.
//
// Each host's entry comes from the highest-versioned copy that contains it, unless the host was removed later.
// A host that is only in an older copy is kept, because nodes increment their versions independently until they form a
// cluster. The version of the result is higher than that of every copy whose hosts differ from the result.
func (k KnownHosts) Merge(others []KnownHosts) KnownHosts {
	copies := append([]KnownHosts{k}, others...)
	slices.SortFunc(copies, func(a, b KnownHosts) int {
		if a.DataVersion != b.DataVersion {
			return cmp.Compare(b.DataVersion, a.DataVersion)
		}
		return bytes.Compare(a.Bytes(), b.Bytes())
	})
	merged := KnownHosts{FormatVersion: 1, DataVersion: copies[0].DataVersion, Hosts: map[string]Host{}}
	for _, c := range copies {
		for key, version := range c.Removed {
			merged.recordRemoval(key, version)
		}
	}
	for _, c := range copies {
		for name, host := range c.Hosts {
			newer, found := merged.Hosts[name]
			if removedAt, removed := merged.Removed[removalKey(name)]; !found && (!removed || c.DataVersion > removedAt) {
				merged.Hosts[name] = host
				delete(merged.Removed, removalKey(name))
			} else if found && newer.Pin == "" && newer.Token == host.Token {
				newer.Pin = host.Pin // pcs drops pins
				merged.Hosts[name] = newer
			}
		}
	}
	if slices.ContainsFunc(copies, func(c KnownHosts) bool { return c.DataVersion == merged.DataVersion && !c.SameHosts(merged) }) {
		merged.DataVersion++
	}
	return merged
}

// UpdateKnownHosts applies change to this node's known-hosts file under a lock, and returns the new content.
// It saves the file only if the version has changed. change must not modify the token store.
func UpdateKnownHosts(root paths.Root, change func(KnownHosts) (KnownHosts, error)) (next KnownHosts, err error) {
	err = WithConfigLock(root, func() error {
		old, err := LoadKnownHosts(root.KnownHosts())
		if err != nil {
			return err
		}
		if next, err = change(old); err != nil || next.DataVersion == old.DataVersion {
			return err
		}
		return next.Save(root.KnownHosts())
	})
	return next, err
}

// LoadKnownHosts reads a known-hosts file. A missing file yields an empty host list.
func LoadKnownHosts(file string) (KnownHosts, error) {
	data, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return KnownHosts{}, err
	}
	return ParseKnownHosts(data)
}

// Save writes k to file atomically, with mode 0600.
func (k KnownHosts) Save(file string) error { return atomicfile.Write(file, k.Bytes(), 0o600) }
