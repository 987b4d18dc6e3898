package configfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"gpcs/internal/base/charset"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// YAML keys of the secret references {env: NAME} and {file: PATH}.
const (
	keyEnv  = "env"
	keyFile = "file"
)

// Sources resolves references to secrets.
type Sources struct {
	Env  func(name string) (value string, isSet bool)
	File func(path string) ([]byte, error)
}

// Error is a problem in a configuration file.
type Error struct {
	Line int // 0 if the problem is not tied to one line
	Text string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

// File is a parsed configuration file.
type File struct {
	// config is the file as a <configuration> element. Elements have an ID only if the file specifies one.
	config *cib.Element
	lines  map[*cib.Element]int
	// unset maps each attribute that refers to an unset environment variable to the name of the variable.
	unset map[attribute]string
	// secrets holds the resolved values of the file's secret references.
	secrets []secret
}

// secret is the name and the value of a parameter or attribute.
type secret struct{ name, value string }

type attribute struct {
	element *cib.Element
	key     string
}

// Parse reads a configuration file. It stops at the first problem and returns it as an *Error.
func Parse(data []byte, sources Sources) (*File, error) {
	data = charset.Text(data)
	if err := checkPasted(data); err != nil {
		return nil, err
	}
	if err := checkLength(data); err != nil {
		return nil, err
	}
	// The decoder reads YAML 1.2, but refuses a directive that says so.
	data = versionDirective().ReplaceAll(data, []byte("${1}%YAML 1.1"))
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	var root, next yaml.Node
	if err := decoder.Decode(&root); err != nil && !errors.Is(err, io.EOF) {
		return nil, syntaxError(data, err)
	}
	if len(root.Content) == 0 || isNull(root.Content[0]) {
		return nil, &Error{Text: "the file is empty. Create one with 'pcs config export'"}
	}
	for err := decoder.Decode(&next); !errors.Is(err, io.EOF); err = decoder.Decode(&next) {
		if err != nil {
			return nil, syntaxError(data, err)
		}
		if !isNull(next.Content[0]) {
			return nil, &Error{next.Line, "the file must contain only one YAML document"}
		}
	}
	if err := checkTags(data, &root); err != nil {
		return nil, err
	}
	if err := new(expansion).expand(&root.Content[0], 0); err != nil {
		return nil, err
	}
	p := &parser{sources: sources, file: &File{lines: map[*cib.Element]int{}, unset: map[attribute]string{}}}
	p.file.config = p.element("configuration", root.Content[0], "")
	if p.err != nil {
		return nil, p.err
	}
	walk(p.file.config, addDefaultInterval)
	return p.file, nil
}

var versionDirective = lazyregexp.Of(`\A((?:[ \t]*(?:#.*)?\r?\n)*)%YAML 1\.2\b`)

// keyWithNoBreakSpace matches a line that has a no-break space in its indentation or right after its key.
var keyWithNoBreakSpace = lazyregexp.Of(`^(?: *\x{a0}|[ -]*[\w.-]+:\x{a0})`)

// checkPasted refuses the traces of copying from a web page, for which the decoder's errors would be misleading.
func checkPasted(data []byte) error {
	number := 0
	for line := range bytes.Lines(data) {
		switch number++; {
		case bytes.HasPrefix(line, []byte("```")):
			return &Error{number, "remove this Markdown code fence"}
		case keyWithNoBreakSpace().Match(line):
			return &Error{number, "replace the no-break space (U+00A0) with an ordinary space"}
		}
	}
	return nil
}

func syntaxError(data []byte, err error) error {
	e := &Error{Text: strings.TrimPrefix(err.Error(), "yaml: ")}
	if _, err := fmt.Sscanf(e.Text, "line %d:", &e.Line); err == nil {
		_, e.Text, _ = strings.Cut(e.Text, ": ")
	}
	for i, line := range strings.Split(string(data), "\n") {
		if strings.HasPrefix(strings.TrimLeft(line, " "), "\t") && strings.TrimSpace(line) != "" && (e.Line == 0 || e.Line == i || e.Line == i+1) {
			e.Line, e.Text = i+1, "indent with spaces, not with tabs"
			break
		}
	}
	e.Text = "invalid YAML: " + e.Text
	return e
}

// parser converts YAML nodes to CIB elements. After the first error, its results are incomplete.
type parser struct {
	sources Sources
	file    *File
	err     *Error
}

func (p *parser) fail(at *yaml.Node, format string, args ...any) {
	if p.err == nil {
		p.err = &Error{at.Line, fmt.Sprintf(format, args...)}
	}
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

type entry struct{ key, value *yaml.Node }

// entries returns the entries of a mapping, including those that it merges with "<<". A null counts as empty.
func (p *parser) entries(n *yaml.Node) []entry {
	if p.err != nil || isNull(n) {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		p.fail(n, "expected a mapping of the form 'key: value'")
		return nil
	}
	var own, merged []entry
	seen := map[string]int{}
	for i := 0; i < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		switch {
		case key.Tag == "!!merge" && value.Kind == yaml.SequenceNode:
			for _, source := range value.Content {
				merged = append(merged, p.entries(source)...)
			}
		case key.Tag == "!!merge":
			merged = append(merged, p.entries(value)...)
		case key.Kind != yaml.ScalarNode || key.Value == "":
			p.fail(key, "a mapping key must be a non-empty string")
		case seen[key.Value] != 0:
			p.fail(key, "%q is already defined on line %d", key.Value, seen[key.Value])
		default:
			seen[key.Value], own = key.Line, append(own, entry{key, value})
		}
	}
	for _, e := range merged {
		if seen[e.key.Value] == 0 {
			seen[e.key.Value], own = e.key.Line, append(own, e)
		}
	}
	return own
}

func (p *parser) items(n *yaml.Node) []*yaml.Node {
	if n.Kind != yaml.SequenceNode && !isNull(n) {
		p.fail(n, "expected a list")
		return nil
	}
	return n.Content
}

// text returns a scalar as it is written, so that 010 and "no" keep their spelling.
func (p *parser) text(n *yaml.Node) string {
	switch {
	case n.Kind != yaml.ScalarNode:
		p.fail(n, "expected a single value. Put it in quotes if it contains brackets or ': '")
	case isNull(n):
		p.fail(n, `a value is missing. Write "" for an empty value, and put a value that starts with # in quotes`)
	}
	return n.Value
}

func (p *parser) newElement(tag string, at *yaml.Node, pairs ...string) *cib.Element {
	e := cib.NewElement(tag, pairs...)
	p.file.lines[e] = at.Line
	return e
}

// element converts a mapping to an element. name is the mapping's key in a formNamed field, or "" in other fields.
func (p *parser) element(tag string, n *yaml.Node, name string) *cib.Element {
	e := p.newElement(tag, n)
	if name != "" {
		e.CreateAttr(nameAttribute(tag), name)
	}
	attrs := attributeKeys(tag, name != "")
	var values []entry
	for _, en := range p.entries(n) {
		key := en.key.Value
		i := slices.IndexFunc(vocabulary[tag], func(f field) bool { return f.key == key })
		switch {
		case i >= 0:
			p.field(e, vocabulary[tag][i], en)
		case slices.Contains(attrs, key) && en.value.Kind == yaml.ScalarNode && key != "value":
			p.setValue(e, key, en.value)
		case slices.Contains(attrs, key):
			values = append(values, en) // deferred, because the other attributes determine whether a value is secret
		case key == keyAgent && hasAgent(tag):
			p.setAgent(e, en.value)
		case key == keyWhen && tag == "rule":
			p.setConditions(e, en.value)
		case key != keyType || !hasType(tag):
			p.fail(en.key, "unknown key %q. The keys allowed here are: %s", key, strings.Join(allowedKeys(tag, name != ""), ", "))
		}
	}
	for _, en := range values {
		p.setValue(e, en.key.Value, en.value)
	}
	if tag == "primitive" && e.SelectAttr("class") == nil && e.SelectAttr("template") == nil {
		p.fail(n, "resource %q needs an agent, such as 'agent: ocf:heartbeat:IPaddr2', or a type, such as 'type: group'", name)
	}
	return e
}

// hasType reports whether the YAML mapping for an element may specify the element's tag with a "type" key.
func hasType(tag string) bool {
	return slices.ContainsFunc(vocabulary["configuration"], func(f field) bool { return len(f.tags) > 1 && slices.Contains(f.tags, tag) })
}

func allowedKeys(tag string, named bool) []string {
	keys := attributeKeys(tag, named)
	for _, f := range vocabulary[tag] {
		keys = append(keys, f.key)
	}
	for key, allowed := range map[string]bool{keyAgent: hasAgent(tag), keyWhen: tag == "rule", keyType: hasType(tag)} {
		if allowed {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

func (p *parser) field(parent *cib.Element, f field, en entry) {
	if f.wrapper != "" {
		wrapper := p.newElement(f.wrapper, en.key)
		parent.AddChild(wrapper)
		parent = wrapper
	}
	n, tag := en.value, f.tags[0]
	switch {
	case f.form == formOne:
		parent.AddChild(p.element(tag, n, ""))
	case f.form == formPairs:
		p.pairs(parent, n)
	case f.form == formSets && n.Kind != yaml.SequenceNode:
		set := p.newElement(tag, en.key)
		if tag == cib.PropertySet {
			set.CreateAttr("id", cib.PropertySetID)
		}
		parent.AddChild(set)
		p.pairs(set, n)
	case f.form == formNamed:
		for _, named := range p.entries(n) {
			e := p.element(p.tagOf(f, named), named.value, named.key.Value)
			p.file.lines[e] = named.key.Line
			parent.AddChild(e)
		}
	case f.form == formIDs:
		for _, item := range p.items(n) {
			parent.AddChild(p.newElement(tag, item, "id", p.text(item)))
		}
	default:
		for _, item := range p.items(n) {
			parent.AddChild(p.element(tag, item, ""))
		}
	}
}

// tagOf returns the XML tag for an entry of field f, as selected by the entry's "type" key.
func (p *parser) tagOf(f field, named entry) string {
	if !hasType(f.tags[0]) {
		return f.tags[0]
	}
	given, at := "primitive", named.key
	for _, en := range p.entries(named.value) {
		if en.key.Value == keyType {
			given, at = p.text(en.value), en.value
		}
	}
	var names []string
	for _, tag := range f.tags {
		if names = append(names, typeName(tag)); typeName(tag) == given {
			return tag
		}
	}
	p.fail(at, "the type of %q must be one of: %s", named.key.Value, strings.Join(names, ", "))
	return f.tags[0]
}

func (p *parser) pairs(set *cib.Element, n *yaml.Node) {
	for _, en := range p.entries(n) {
		pair := p.newElement("nvpair", en.key, "name", en.key.Value)
		set.AddChild(pair)
		p.setValue(pair, "value", en.value)
	}
}

// setValue sets an attribute from a scalar or from a reference to a secret.
func (p *parser) setValue(e *cib.Element, key string, n *yaml.Node) {
	if n.Kind != yaml.MappingNode {
		e.CreateAttr(key, p.text(n))
		if new(redact.Secrets).Holds(e, key) {
			p.fail(n, "this value is a secret and must not be stored in the file. Write {env: VARIABLE} or {file: PATH} instead")
		}
		return
	}
	reference := p.entries(n)
	if len(reference) != 1 || reference[0].key.Value != keyEnv && reference[0].key.Value != keyFile {
		p.fail(n, "expected a single value, {env: VARIABLE} or {file: PATH}")
		return
	}
	source, value := p.text(reference[0].value), ""
	if reference[0].key.Value == keyFile {
		data, err := p.sources.File(source)
		if err != nil {
			p.fail(n, "cannot read the secret in %q: %v", source, err)
		}
		value = strings.TrimSuffix(string(charset.Text(data)), "\n")
	} else if text, isSet := p.sources.Env(source); isSet {
		value = text
	} else {
		p.file.unset[attribute{e, key}] = source
	}
	if value == "" && p.file.unset[attribute{e, key}] == "" {
		p.fail(n, "the secret in %q is empty", source)
	}
	e.CreateAttr(key, value)
	p.file.secrets = append(p.file.secrets, secret{e.SelectAttrValue("name", key), value})
}

func (p *parser) setAgent(e *cib.Element, n *yaml.Node) {
	class, rest, _ := strings.Cut(p.text(n), ":")
	e.CreateAttr("class", class)
	if class == "ocf" {
		var provider string
		provider, rest, _ = strings.Cut(rest, ":")
		e.CreateAttr("provider", provider)
	}
	if rest == "" {
		p.fail(n, "%q is not a full agent name, such as ocf:heartbeat:IPaddr2, systemd:nginx or stonith:fence_ipmilan", n.Value)
	}
	e.CreateAttr("type", rest)
}

func (p *parser) setConditions(rule *cib.Element, n *yaml.Node) {
	parsed, reports := parseRule(p.text(n))
	if reports.Failed() {
		p.fail(n, "%s", reports[0].Text)
		return
	}
	for _, a := range parsed.Attr {
		rule.CreateAttr(a.Key, a.Value)
	}
	for _, child := range parsed.ChildElements() {
		rule.AddChild(child)
		walk(child, func(e *cib.Element) { p.file.lines[e] = n.Line })
	}
}
