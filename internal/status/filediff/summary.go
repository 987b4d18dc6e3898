// Package filediff finds the differences between the files of a resource from short summaries. It does no I/O.
package filediff

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"slices"
	"strings"

	"gpcs/internal/api"
)

// maxNodes limits the size of a summary. The directories that do not fit have only a digest.
const maxNodes = 400

// unlistedDirectory is FileNode.Own of a directory that has no entry in its manifest.
var unlistedDirectory = digest("")

// item is a node of the complete hash tree.
type item struct {
	api.FileNode
	identity string
	children []*item
}

// Summarize returns a summary with the hash trees of a manifest's roots. Each directory must precede its content.
func Summarize(m *api.FileManifest) api.FileSummary {
	s := api.FileSummary{Roots: hashTrees(m, (*api.FileEntry).IdentityWithoutGrants), HasGrants: m.HasGrants}
	if slices.ContainsFunc(m.Entries, func(e api.FileEntry) bool { return e.FileGrants != api.FileGrants{} }) {
		s.RootsWithGrants = hashTrees(m, (*api.FileEntry).Identity)
	}
	return s
}

func hashTrees(m *api.FileManifest, identity func(*api.FileEntry) string) []api.FileNode {
	byPath := map[string]*item{}
	var roots []*item
	for _, root := range m.Roots {
		byPath[root] = &item{FileNode: api.FileNode{Name: root}}
		roots = append(roots, byPath[root])
	}
	for i := range m.Entries {
		e := &m.Entries[i]
		it := byPath[e.Path]
		if it == nil {
			dir := path.Dir(e.Path)
			for byPath[dir] == nil && dir != "/" { // a manifest may omit directories
				dir = path.Dir(dir)
			}
			parent := byPath[dir]
			if parent == nil {
				continue
			}
			it = &item{FileNode: api.FileNode{Name: strings.TrimPrefix(e.Path, dir+"/")}}
			byPath[e.Path], parent.children, parent.IsDirectory = it, append(parent.children, it), true
		}
		it.identity, it.IsDirectory, it.IsLeftOut = identity(e), e.Kind == api.KindDirectory, e.Kind == api.KindLeftOut
	}
	for _, root := range roots {
		root.hash()
	}
	for queue, count := slices.Clone(roots), 0; len(queue) > 0; queue = queue[1:] {
		if it := queue[0]; it.IsDirectory && count+len(it.children) <= maxNodes {
			it.Own, queue, count = digest(it.identity), append(queue, it.children...), count+len(it.children)
		}
	}
	return export(roots)
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

func (it *item) hash() {
	if it.IsLeftOut {
		return
	}
	slices.SortFunc(it.children, func(a, b *item) int { return strings.Compare(a.Name, b.Name) })
	var text strings.Builder
	text.WriteString(it.identity)
	for _, child := range it.children {
		if child.hash(); child.Digest != "" {
			fmt.Fprintf(&text, "\n%q %s", child.Name, child.Digest)
		}
	}
	if text.Len() > 0 {
		it.Digest = digest(text.String())
	}
}

func export(items []*item) (nodes []api.FileNode) {
	for _, it := range items {
		if it.Own != "" {
			it.Children = export(it.children)
		}
		nodes = append(nodes, it.FileNode)
	}
	return nodes
}
