package configfile

import (
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"gpcs/internal/base/lazyregexp"
)

var (
	canonicalScalar = lazyregexp.Of(`^(true|false|0|-?[1-9][0-9]{0,14})$`)
	// yaml11Scalar matches text that YAML 1.1 parsers, such as Ansible's, read as a non-string type. Later
	// YAML versions read it as a string.
	yaml11Scalar = lazyregexp.Of(`^((?i:y|n|yes|no|on|off)|[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+|=|<<)$`)
)

// scalar returns a node for a CIB value. The value is quoted if another program might change it when it loads and
// saves the file, as it would change 010 to 8.
func scalar(text string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: text}
	if !canonicalScalar().MatchString(text) {
		n.Tag = "!!str"
	}
	if yaml11Scalar().MatchString(text) || strings.ContainsAny(text, "\r\n") {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

func add(mapping *yaml.Node, key string, value *yaml.Node) {
	mapping.Content = append(mapping.Content, scalar(key), value)
}

// maxLineLength is the approximate length up to which a mapping or list is written on one line.
// It leaves room for an order constraint with the ID that pcs generates.
const maxLineLength = 140

// chooseStyle selects the one-line flow style for n or its descendants if they fit on a line. Sections and their
// resources always have one line per key, unless compact is true. keyLength is the length of the key that precedes n.
func chooseStyle(n *yaml.Node, compact bool, keyLength, depth int) {
	if n.Kind == yaml.ScalarNode {
		return
	}
	nested := false
	for i, child := range n.Content {
		nested = nested || child.Kind == yaml.MappingNode && child.Style == 0 || n.Kind == yaml.MappingNode && i%2 == 0 && child.Value == keyAgent
	}
	if (compact || depth > 1 && !nested) && 2*depth+keyLength+len(oneLine(n)) <= maxLineLength {
		n.Style = yaml.FlowStyle
		return
	}
	for i, child := range n.Content {
		length := 0
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			length = len(n.Content[i-1].Value)
		}
		chooseStyle(child, false, length, depth+1)
	}
}

// oneLine returns n in flow style, for display.
func oneLine(n *yaml.Node) string {
	var parts []string
	switch n.Kind {
	case yaml.MappingNode:
		for i := 0; i < len(n.Content); i += 2 {
			parts = append(parts, oneLine(n.Content[i])+": "+oneLine(n.Content[i+1]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case yaml.SequenceNode:
		for _, item := range n.Content {
			parts = append(parts, oneLine(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	if quoted := strconv.Quote(n.Value); n.Value == "" || len(quoted) != len(n.Value)+2 || strings.ContainsAny(n.Value, " ,{}[]") {
		return quoted
	}
	return n.Value
}
