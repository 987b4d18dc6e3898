package configfile

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// MaxSize is the maximum size of a configuration file in bytes.
const MaxSize = 16 << 20

// maxNodes and maxDepth, like MaxSize, limit the size of a file after its aliases are expanded.
const (
	maxNodes = 2_000_000
	maxDepth = 100
)

// checkLength refuses a file that has too many keys and values, before the decoder allocates about 200 bytes for each.
// It counts the characters that introduce them, also in strings and comments.
func checkLength(data []byte) error {
	count := 0
	for i, c := range data {
		switch c {
		case ',', '[', '{':
			count++
		case '-', '?', ':':
			if i+1 == len(data) || data[i+1] <= ' ' {
				count++
			}
		}
	}
	if count > maxNodes {
		return &Error{Text: fmt.Sprintf("the file is too large: it has about %d keys and values, and the limit is %d", count, maxNodes)}
	}
	return nil
}

// expansion measures a document with its aliases expanded.
type expansion struct {
	nodes int
	bytes int // the total length of the nodes' text
}

// expand replaces each alias in *at by the node to which it refers, without copying that node. It returns an error if
// the result exceeds a limit. An alias that refers to its own ancestor exceeds maxDepth.
func (x *expansion) expand(at **yaml.Node, depth int) error {
	line := (*at).Line
	if (*at).Kind == yaml.AliasNode {
		*at = (*at).Alias
	}
	n := *at
	x.nodes, x.bytes = x.nodes+1, x.bytes+len(n.Value)
	const tooLarge = "the file is too large after expanding its aliases: the limit is "
	switch {
	case x.nodes > maxNodes:
		return &Error{line, fmt.Sprintf(tooLarge+"%d keys and values", maxNodes)}
	case x.bytes > MaxSize:
		return &Error{line, fmt.Sprintf(tooLarge+"%d bytes", MaxSize)}
	case depth > maxDepth:
		return &Error{line, fmt.Sprintf("the file is too deeply nested after expanding its aliases: the limit is %d levels", maxDepth)}
	}
	for i := range n.Content {
		if err := x.expand(&n.Content[i], depth+1); err != nil {
			return err
		}
	}
	return nil
}
