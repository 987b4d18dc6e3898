package configfile

import (
	"bytes"
	"fmt"
	"slices"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"gpcs/internal/base/lazyregexp"
)

// harmlessTags are the tags that do not change the text of a value.
var harmlessTags = []string{"", "!!str", "!!int", "!!float", "!!bool", "!!null", "!!timestamp", "!!map", "!!seq", "!!merge"}

// loneTag matches the start of a node that has the tag "!", which may follow an anchor.
var loneTag = lazyregexp.Of(`\A(?:&[\w-]+(?:\s+#.*)*\s+)?!(?:\s|\z)`)

// checkTags refuses the values in which YAML reads the first word as a tag, which would be lost. For example, the
// shell command "! test -e FILE" would become its opposite.
func checkTags(data []byte, root *yaml.Node) error {
	if !bytes.ContainsRune(data, '!') {
		return nil
	}
	source := cursor{rest: data, line: 1, column: 1}
	var check func(n *yaml.Node) error
	check = func(n *yaml.Node) error {
		const remedy = "If the value starts with '!', put the whole value in quotes"
		switch {
		case !slices.Contains(harmlessTags, n.Tag):
			return &Error{n.Line, fmt.Sprintf("the YAML tag %s is not supported. %s", n.Tag, remedy)}
		case n.Kind == yaml.ScalarNode && loneTag().Match(source.advance(n.Line, n.Column)): // the decoder drops this tag
			return &Error{n.Line, "the YAML tag ! is not supported. " + remedy}
		}
		for _, child := range n.Content {
			if err := check(child); err != nil {
				return err
			}
		}
		return nil
	}
	return check(root)
}

// cursor is a position in a file. Like the decoder, it counts lines and characters from 1.
type cursor struct {
	rest         []byte
	line, column int
}

// advance moves forward to a position, and returns the text from there.
func (c *cursor) advance(line, column int) []byte {
	for len(c.rest) > 0 && (c.line < line || c.line == line && c.column < column) {
		r, size := utf8.DecodeRune(c.rest)
		c.rest = c.rest[size:]
		switch {
		case r == '\r' && bytes.HasPrefix(c.rest, []byte("\n")):
		case r == '\n', r == '\r', r == '\u0085', r == '\u2028', r == '\u2029':
			c.line, c.column = c.line+1, 1
		default:
			c.column++
		}
	}
	return c.rest
}
