package configfile

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// Difference is a setting that differs between two configurations. It never contains a secret.
type Difference struct {
	// Path names the setting by its keys in the file, such as "resources.vip.params.ip".
	Path string `json:"path"`
	// Old is empty if the setting is added, and New is empty if it is deleted.
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
}

// String returns the difference as a line that starts with "+", "-" or "~".
func (d Difference) String() string {
	switch {
	case d.Old == "":
		return "+ " + d.Path + ": " + d.New
	case d.New == "":
		return "- " + d.Path + ": " + d.Old
	}
	return "~ " + d.Path + ": " + d.Old + " -> " + d.New
}

// Diff returns the differences between the exported forms of two CIBs, including changed secrets. It masks secrets,
// including the values that the secret references in f resolved to. private may be nil.
func (f *File) Diff(before, after *cib.Document, private redact.PrivateParameters) ([]Difference, error) {
	secrets := redact.FromCIB(before, private)
	secrets.LearnCIB(after.Configuration(), private)
	for _, secret := range f.secrets {
		secrets.AddPrivate(secret.name, secret.value)
	}
	d := differ{before: export(before, secrets), after: export(after, secrets)}
	if d.before.err != nil {
		return nil, d.before.err
	}
	d.compare("", d.before.root, d.after.root)
	return d.list, nil
}

// Unprotected returns the sorted names of the settings that the file supplies through secret references, but that gpcs
// would not mask once they are in doc. private may be nil.
func (f *File) Unprotected(doc *cib.Document, private redact.PrivateParameters) []string {
	if len(f.secrets) == 0 {
		return nil
	}
	masked := slices.Collect(maps.Values(Secrets(doc, private)))
	var names []string
	for _, s := range f.secrets {
		if s.value != "" && s.value != redact.StashedValue && !slices.Contains(masked, s.value) {
			names = append(names, s.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

type differ struct {
	before, after *exporter
	list          []Difference
}

// show returns a node for display, with "(secret)" in place of each secret.
func (x *exporter) show(n *yaml.Node) string {
	return oneLine(x.replaceSecrets(n, func(string) string { return "(secret)" }))
}

// identity returns a comparison key. Two nodes have the same key if they have the same content, including secrets.
func (x *exporter) identity(n *yaml.Node) string {
	return oneLine(x.replaceSecrets(n, func(secret string) string { return secret }))
}

func (x *exporter) replaceSecrets(n *yaml.Node, replace func(string) string) *yaml.Node {
	if secret, ok := x.hidden[n]; ok {
		return &yaml.Node{Kind: yaml.ScalarNode, Value: replace(secret)}
	}
	out := &yaml.Node{Kind: n.Kind, Value: n.Value}
	for _, child := range n.Content {
		out.Content = append(out.Content, x.replaceSecrets(child, replace))
	}
	return out
}

func (d *differ) compare(path string, a, b *yaml.Node) {
	_, aSecret := d.before.hidden[a]
	_, bSecret := d.after.hidden[b]
	switch {
	case a.Kind == yaml.MappingNode && b.Kind == yaml.MappingNode && !aSecret && !bSecret:
		d.compareMappings(path, a, b)
	case d.before.identity(a) == d.after.identity(b):
	case a.Kind != yaml.SequenceNode || b.Kind != yaml.SequenceNode || !d.compareItems(path, a, b):
		d.list = append(d.list, Difference{path, d.before.show(a), d.after.show(b)})
	}
}

func (d *differ) compareMappings(path string, a, b *yaml.Node) {
	aKeys, aValues := index(a)
	bKeys, bValues := index(b)
	below := func(key string) string { return strings.TrimPrefix(path+"."+oneLine(scalar(key)), ".") }
	// If a section exists in only one CIB, compare it with an empty section, so that each entry gets its own line.
	isSection := func(n *yaml.Node) bool { return path == "" && n.Kind == yaml.MappingNode }
	for _, key := range aKeys {
		switch old := aValues[key]; {
		case bValues[key] != nil:
			d.compare(below(key), old, bValues[key])
		case isSection(old):
			d.compareMappings(below(key), old, &yaml.Node{})
		default:
			d.list = append(d.list, Difference{Path: below(key), Old: d.before.show(old)})
		}
	}
	for _, key := range bKeys {
		switch added := bValues[key]; {
		case aValues[key] != nil:
		case isSection(added):
			d.compareMappings(below(key), &yaml.Node{}, added)
		default:
			d.list = append(d.list, Difference{Path: below(key), New: d.after.show(added)})
		}
	}
	if strings.HasSuffix(path, ".resources") { // the members of a group start in this order
		oldOrder := slices.DeleteFunc(slices.Clone(aKeys), func(key string) bool { return bValues[key] == nil })
		newOrder := slices.DeleteFunc(slices.Clone(bKeys), func(key string) bool { return aValues[key] == nil })
		if !slices.Equal(oldOrder, newOrder) {
			d.list = append(d.list, Difference{path, "order " + strings.Join(aKeys, ", "), "order " + strings.Join(bKeys, ", ")})
		}
	}
}

func index(mapping *yaml.Node) (keys []string, values map[string]*yaml.Node) {
	values = map[string]*yaml.Node{}
	for i := 0; i < len(mapping.Content); i += 2 {
		keys, values[mapping.Content[i].Value] = append(keys, mapping.Content[i].Value), mapping.Content[i+1]
	}
	return keys, values
}

// compareItems records the items that are in only one of two lists. It returns false if the lists differ only in order.
func (d *differ) compareItems(path string, a, b *yaml.Node) bool {
	before := len(d.list)
	surplus := map[string]int{} // by identity, the number of items in b minus the number in a
	for _, item := range b.Content {
		surplus[d.after.identity(item)]++
	}
	for _, item := range a.Content {
		identity := d.before.identity(item)
		if surplus[identity]--; surplus[identity] < 0 {
			d.list = append(d.list, Difference{Path: path, Old: d.before.show(item)})
		}
	}
	for _, item := range b.Content {
		if identity := d.after.identity(item); surplus[identity] > 0 {
			surplus[identity]--
			d.list = append(d.list, Difference{Path: path, New: d.after.show(item)})
		}
	}
	return len(d.list) > before
}
