package auth

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/paths"
)

// Level is a pcsd permission level that a request can require.
type Level string

// Permission levels. Full includes all levels except Super, and Write includes Read.
const (
	None  Level = "none" // any user who has a token
	Read  Level = "read"
	Write Level = "write"
	Grant Level = "grant"
	Full  Level = "full"
	Super Level = "superuser"
)

// User is an authenticated user.
type User struct {
	Name   string
	Groups []string
}

// Super reports whether the user has unrestricted access.
func (u User) Super() bool { return u.Name == Superuser || u.Name == "root" }

// LookUp returns the named system user together with the user's groups.
func LookUp(root paths.Root, name string) (User, error) {
	groups, err := groupsOf(root, name)
	return User{Name: name, Groups: groups}, err
}

// Permission lists the access levels of a user or a group in the local cluster.
type Permission struct {
	Type  string   `json:"type"` // "user" or "group"
	Name  string   `json:"name"`
	Allow []string `json:"allow"`
}

// Allowed reports whether u has the access level need in the local cluster. The permissions come from
// pcs_settings.conf. If that file does not exist, pcsd's default applies: group haclient has read, write and grant.
func Allowed(root paths.Root, u User, need Level) (bool, error) {
	if u.Super() || need == None {
		return true, nil
	}
	if need == Super {
		return false, nil
	}
	list, err := Permissions(root)
	return err == nil && Grants(list, u, need), err
}

// Grants reports whether list gives u the level need, which is Read, Write, Grant or Full.
func Grants(list []Permission, u User, need Level) bool {
	return u.Super() || slices.ContainsFunc(list, func(p Permission) bool {
		applies := p.Type == "user" && p.Name == u.Name || p.Type == "group" && slices.Contains(u.Groups, p.Name)
		return applies && grants(p.Allow, need)
	})
}

func grants(allow []string, need Level) bool {
	return slices.Contains(allow, string(need)) || slices.Contains(allow, string(Full)) ||
		need == Read && slices.Contains(allow, string(Write))
}

// Permissions returns the permissions in pcs_settings.conf, or pcsd's default if that file does not exist.
func Permissions(root paths.Root) ([]Permission, error) {
	settings, err := LoadSettings(root)
	if errors.Is(err, fs.ErrNotExist) {
		return DefaultPermissions(), nil
	}
	return settings.Permissions.Local, err
}

// DefaultPermissions returns the permissions that apply without pcs_settings.conf.
func DefaultPermissions() []Permission {
	return []Permission{{"group", Group, []string{"grant", "read", "write"}}}
}

// Settings is the content of pcs_settings.conf. The web UI's cluster list is preserved without being parsed.
type Settings struct {
	Format      int             `json:"format_version"`
	Version     int             `json:"data_version"` // incremented on each change
	Clusters    json.RawMessage `json:"clusters"`
	Permissions struct {
		Local []Permission `json:"local_cluster"`
	} `json:"permissions"`
}

// LoadSettings reads this node's pcs_settings.conf.
func LoadSettings(root paths.Root) (Settings, error) {
	data, err := os.ReadFile(root.PcsSettings())
	if err != nil {
		return Settings{}, err
	}
	return ParseSettings(data)
}

// ParseSettings parses the content of pcs_settings.conf.
func ParseSettings(data []byte) (s Settings, err error) {
	if err := charset.JSON(data, &s); err != nil {
		return Settings{}, fmt.Errorf("unable to parse pcs_settings.conf: %w", err)
	}
	return s, nil
}

// WithPermissions returns a copy of s with the given permissions and the next data version.
func (s Settings) WithPermissions(list []Permission) Settings {
	s.Version++
	s.Permissions.Local = list
	return s
}

// Bytes returns the file content, formatted as pcsd formats it.
func (s Settings) Bytes() ([]byte, error) {
	if s.Format = 2; s.Clusters == nil {
		s.Clusters = json.RawMessage("[]")
	}
	return json.MarshalIndent(s, "", "  ")
}

// Save atomically replaces this node's pcs_settings.conf.
func (s Settings) Save(root paths.Root) error {
	data, err := s.Bytes()
	if err != nil {
		return err
	}
	return atomicfile.Write(root.PcsSettings(), data, 0o600)
}

// SameContent reports whether s and other are equal apart from their version and formatting.
func (s Settings) SameContent(other Settings) bool {
	other.Version = s.Version
	a, errA := s.Bytes()
	b, errB := other.Bytes()
	return errA == nil && errB == nil && bytes.Equal(a, b)
}

// UpdateSettings calls change with the result of LoadSettings under a lock. If change returns settings, they are saved.
func UpdateSettings(root paths.Root, change func(Settings, error) (*Settings, error)) error {
	return WithConfigLock(root, func() error {
		next, err := change(LoadSettings(root))
		if err != nil || next == nil {
			return err
		}
		return next.Save(root)
	})
}
