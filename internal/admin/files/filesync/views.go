package filesync

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/linediff"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/filepaths"
)

// Overview describes the files of a resource on each node.
type Overview struct {
	Resource string `json:"resource"`
	// Added and Excluded have the administrator's paths.
	Added    []string       `json:"added,omitempty"`
	Excluded []string       `json:"excluded,omitempty"`
	Nodes    []NodeOverview `json:"nodes"`
}

// NodeOverview describes the files on one node. If Error is set, only Node is set too.
type NodeOverview struct {
	Node     string            `json:"node"`
	Error    string            `json:"error,omitempty"`
	Paths    []string          `json:"paths,omitempty"` // only those that exist
	Files    int               `json:"files"`
	Bytes    int64             `json:"bytes"`
	Notes    []string          `json:"notes,omitempty"`
	Versions []api.FileVersion `json:"versions,omitempty"`
}

// Overview lists the paths and the kept versions.
func (g *Group) Overview(ctx context.Context, rules []filepaths.Rule) Overview {
	const maxLeftOut = 20
	o := Overview{Resource: g.Resource}
	for _, r := range rules {
		if r.Resource == g.Resource && r.Effect == filepaths.Include {
			o.Added = append(o.Added, r.Path)
		} else if r.Resource == g.Resource {
			o.Excluded = append(o.Excluded, r.Path)
		}
	}
	for i, err := range g.list(ctx) {
		n := g.Nodes[i]
		if err != nil {
			o.Nodes = append(o.Nodes, NodeOverview{Node: n.Name, Error: strings.TrimPrefix(err.Error(), n.Name+": ")})
			continue
		}
		view := NodeOverview{Node: n.Name, Versions: n.versions}
		for _, root := range n.manifest.Roots {
			if slices.ContainsFunc(n.manifest.Entries, func(e api.FileEntry) bool { return files.Contains(root, e.Path) }) {
				view.Paths = append(view.Paths, root)
			}
		}
		for _, e := range n.manifest.Entries {
			if e.Kind != api.KindLeftOut {
				view.Files, view.Bytes = view.Files+1, view.Bytes+e.Size
			} else if note := files.DescribeLeftOut(e); len(view.Notes) < maxLeftOut && !slices.Contains(n.manifest.Notes, note) {
				view.Notes = append(view.Notes, note)
			}
		}
		view.Notes = append(view.Notes, n.manifest.Notes...)
		o.Nodes = append(o.Nodes, view)
	}
	return o
}

// Comparison lists the differences between one node and each of the others.
type Comparison struct {
	Resource    string       `json:"resource"`
	From        string       `json:"from"`
	Nodes       []string     `json:"nodes"` // the other nodes that were compared
	Differences []Difference `json:"differences"`
}

// Difference is one path that differs between Comparison.From and Node.
type Difference struct {
	Node string `json:"node"`
	Path string `json:"path"`
	// Summary is a predicate, such as "is missing on node2".
	Summary string `json:"summary"`
	// Lines has the lines that only From has, after "+ ", and those that only Node has, after "- ". It is empty for keys, and for binary
	// and large files.
	Lines []string `json:"lines,omitempty"`
}

// Compare returns the differences from one node.
func (g *Group) Compare(ctx context.Context, from string) (Comparison, error) {
	const maxShownFiles = 20
	c := Comparison{Resource: g.Resource, From: from, Nodes: []string{}, Differences: []Difference{}}
	if err := g.listRequired(ctx, from); err != nil {
		return c, err
	}
	source, shown := g.node(from), 0
	for _, target := range g.Nodes {
		for _, note := range target.manifest.Notes {
			if target == source || !slices.Contains(source.manifest.Notes, note) {
				g.Env.Report(report.NewWarning(codeNote, target.Name+": "+printable.Line(note)))
			}
		}
		if target == source {
			continue
		}
		c.Nodes = append(c.Nodes, target.Name)
		g.Env.Report(unmatchedRoots(source, target)...)
		for _, change := range files.Changes(source.manifest, target.manifest) {
			if change.Old.Identity() == change.New.Identity() {
				continue
			}
			d := Difference{Node: target.Name, Path: change.Path, Summary: summarize(change, from, target.Name)}
			if old, next := change.Old, change.New; old != nil && next != nil && old.Content != next.Content && shown < maxShownFiles {
				d.Lines = g.differingLines(ctx, source, target, change)
				shown++
			}
			c.Differences = append(c.Differences, d)
		}
	}
	return c, nil
}

func summarize(c api.FileChange, source, target string) string {
	switch {
	case c.Old == nil:
		return "is missing on " + target
	case c.New == nil:
		return "is missing on " + source
	case c.Old.Kind != c.New.Kind:
		return fmt.Sprintf("is a %s on %s, and a %s on %s", c.New.Kind, source, c.Old.Kind, target)
	case c.Old.Content == c.New.Content:
		return fmt.Sprintf("has %s on %s, and %s on %s", files.Attributes(c.New), source, files.Attributes(c.Old), target)
	case c.Old.Kind == api.KindLink:
		return fmt.Sprintf("leads to %s on %s, and to %s on %s", c.New.Content, source, c.Old.Content, target)
	case c.IsNewer:
		return "differs, and is newer on " + target
	case c.New.ModifiedMS > c.Old.ModifiedMS:
		return "differs, and is newer on " + source
	}
	return "differs"
}

func (g *Group) differingLines(ctx context.Context, source, target *Node, c api.FileChange) (lines []string) {
	const maxLines = 40
	old, isOldShown := g.showableText(ctx, target, c.Old)
	next, isNextShown := g.showableText(ctx, source, c.New)
	if !isOldShown || !isNextShown {
		return nil
	}
	for _, line := range linediff.Compare(old, next) {
		if len(lines) == maxLines {
			return append(lines, "...")
		} else if strings.HasPrefix(line, "+") || strings.HasPrefix(line, "-") {
			if at := secretWord().FindStringIndex(line); at != nil {
				line = line[:at[1]] + " (the rest is hidden)"
			}
			lines = append(lines, printable.Line(line))
		}
	}
	return lines
}

// showableText returns the lines of a file, and whether they may be shown.
func (g *Group) showableText(ctx context.Context, n *Node, e *api.FileEntry) ([]string, bool) {
	const maxSize = 128 << 10
	isPrivate := e.Owner != "" && e.Mode&0o004 == 0
	if e.Kind != api.KindFile || e.Size > maxSize || isPrivate || mayBeSecret(e.Path, nil) {
		return nil, false
	}
	response, err := g.call(ctx, n, api.FileRequest{Action: api.FilesRead, Pieces: []api.FilePiece{{Path: e.Path, Length: e.Size}}})
	if err != nil || !utf8.Valid(response.Data) || bytes.ContainsRune(response.Data, 0) || mayBeSecret(e.Path, response.Data) {
		return nil, false // the summary still names the file
	}
	// A node's own lines are no difference, and can have the password for replication.
	return slices.DeleteFunc(strings.Split(strings.TrimSuffix(string(response.Data), "\n"), "\n"), func(line string) bool {
		return g.IsOwnLine != nil && g.IsOwnLine(e.Path, line)
	}), true
}

// secretWord matches a word after which a line may have a password.
var secretWord = lazyregexp.Of(`(?i)(passw|passphrase|secret|token|authorization|api_?key|stats auth)\w*`)

// mayBeSecret reports whether a file's name or content suggests a private key or a list of passwords.
func mayBeSecret(name string, content []byte) bool {
	name = strings.ToLower(name)
	base := path.Base(name)
	return slices.Contains([]string{".key", ".pem", ".p12", ".pfx", ".jks", ".jwk", ".keytab"}, path.Ext(base)) || strings.Contains(name, "priv") ||
		strings.Contains(base, "passw") || strings.Contains(base, "secret") || base == ".pgpass" || strings.HasPrefix(base, ".env") ||
		bytes.Contains(bytes.ToUpper(content), []byte("PRIVATE KEY")) || bytes.Contains(content, []byte("Private-Lines:")) ||
		bytes.Contains(content, []byte(`"kty"`))
}

// String returns the text for a terminal.
func (o Overview) String() string {
	var b strings.Builder
	for _, name := range o.Added {
		fmt.Fprintf(&b, "Added: %s\n", printable.Line(name))
	}
	for _, name := range o.Excluded {
		fmt.Fprintf(&b, "Excluded: %s\n", printable.Line(name))
	}
	for _, n := range o.Nodes {
		if n.Error != "" {
			fmt.Fprintf(&b, "%s: %s\n", n.Node, n.Error)
			continue
		}
		fmt.Fprintf(&b, "%s: %d files, %d KiB\n", n.Node, n.Files, (n.Bytes+1023)>>10)
		for _, line := range slices.Concat(n.Paths, n.Notes) {
			fmt.Fprintf(&b, "  %s\n", printable.Line(line))
		}
		for _, v := range n.Versions {
			fmt.Fprintf(&b, "  version %s reverts %d of them: %s\n", v.Name, v.Changes, v.Archive)
		}
	}
	return b.String()
}

// String returns the text for a terminal.
func (c Comparison) String() string {
	var b strings.Builder
	for _, node := range c.Nodes {
		differences := slices.DeleteFunc(slices.Clone(c.Differences), func(d Difference) bool { return d.Node != node })
		if len(differences) == 0 {
			fmt.Fprintf(&b, "%s and %s have the same files\n", c.From, node)
			continue
		}
		fmt.Fprintf(&b, "%s (+) and %s (-) differ:\n", c.From, node)
		for _, d := range differences {
			fmt.Fprintf(&b, "  %s\n", printable.Line(d.Path+" "+d.Summary))
			for _, line := range d.Lines {
				fmt.Fprintf(&b, "    %s\n", line)
			}
		}
	}
	if len(c.Nodes) == 0 {
		return "There is no other node to compare " + c.From + " with\n"
	}
	return b.String()
}
