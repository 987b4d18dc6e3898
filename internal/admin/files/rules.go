package files

import (
	"errors"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gpcs/internal/admin/property"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/filepaths"
)

// NodeDirectories hold the state of one node, or files that other commands distribute. They never belong to a resource.
var NodeDirectories = []string{"/boot", "/dev", "/proc", "/run", "/sys", "/var/log", "/var/run", "/etc/corosync", "/etc/pacemaker",
	"/var/lib/corosync", "/var/lib/gpcs", "/var/lib/pacemaker", "/var/lib/pcsd"}

// systemDirectories mix the files of many programs. Only a path below them can belong to a resource.
var systemDirectories = []string{"/", "/bin", "/etc", "/etc/default", "/etc/sysconfig", "/etc/systemd", unitDirectory, "/home", "/lib", "/lib64",
	"/root", "/sbin", "/tmp", "/usr", "/usr/bin", "/usr/lib", "/usr/lib64", "/usr/sbin", "/var", "/var/lib"}

func checkPath(name string) error {
	if !path.IsAbs(name) || name != path.Clean(name) || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return errors.New("it must be an absolute path without '..' and without control characters")
	}
	return nil
}

func checkIncluded(name string) error {
	switch {
	case AnyContains(NodeDirectories, name):
		return errors.New("it belongs to each node, or to the cluster itself")
	case slices.Contains(systemDirectories, name):
		return errors.New("it has the files of other programs too. Name a file or directory below it")
	case strings.ContainsAny(name, "*?"):
		return errors.New("only exclusions can have wildcards. Name the directory")
	}
	return checkPath(name)
}

func checkRule(r filepaths.Rule) error {
	if r.Effect == filepaths.Include {
		return checkIncluded(r.Path)
	}
	if _, err := path.Match(r.Path, ""); err != nil {
		return errors.New("it is not a valid pattern")
	}
	return checkPath(r.Path)
}

// withoutFinalSlash accepts a directory as a shell completes it.
func withoutFinalSlash(name string) string {
	if trimmed := strings.TrimRight(name, "/"); trimmed != "" {
		return trimmed
	}
	return name
}

// AddRules includes or excludes paths. A rule replaces an earlier one for the same resource and path.
func AddRules(doc *cib.Document, resource, effect string, paths []string) report.List {
	ids, set := edit.NewIDs(doc), filepaths.Set(doc)
	if first := property.FirstSet(doc); first == nil || first == set { // properties are written to the first set
		doc.Section("crm_config").InsertChildAt(0, cib.NewElement(cib.PropertySet, "id", ids.Unique(cib.PropertySetID)))
	}
	if set == nil {
		set = cib.NewElement(cib.PropertySet, "id", filepaths.SetID)
		doc.Section("crm_config").AddChild(set)
	}
	for _, name := range paths {
		rule := filepaths.Rule{Resource: resource, Path: withoutFinalSlash(name), Effect: effect}
		if err := checkRule(rule); err != nil {
			return report.Fatalf("cannot %s '%s': %v", effect, name, err)
		}
		ids.SetNvpair(set, edit.Pair{Name: rule.Key(), Value: effect})
	}
	return nil
}

// RemoveRules removes the rules for paths.
func RemoveRules(doc *cib.Document, resource string, paths []string) report.List {
	set := filepaths.Set(doc)
	for _, name := range paths {
		key := filepaths.Rule{Resource: resource, Path: withoutFinalSlash(name)}.Key()
		if set == nil || edit.FindNvpair(set, key) == nil {
			return report.Fatalf("'%s' was neither added to the files of '%s' nor excluded from them. To leave a default path out, "+
				"use 'pcs resource files exclude'", name, resource)
		}
		set.RemoveChild(edit.FindNvpair(set, key))
	}
	if set != nil && len(set.ChildElements()) == 0 {
		set.Parent().RemoveChild(set)
	}
	return nil
}
