package docs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Page is a sequence of blocks that run on the same nodes.
type Page struct {
	File   string
	Line   int
	Name   string // distinguishes the database pages of one file, and may be empty
	Nodes  int
	Start  string // "nothing", "members", "tutorial"
	Extras []string
	Blocks []*Block
}

// ID returns the file of the page, followed by "#" and its name if it has one.
func (p *Page) ID() string {
	if p.Name == "" {
		return p.File
	}
	return p.File + "#" + p.Name
}

// Block is a fenced block of commands.
type Block struct {
	File, Lang string
	Line       int
	Text       string
	Place      string // "node1", "client", "host", "make", "lab", "clone"
	LabNode    string // the node, if Place is "lab"
	Fails      bool
	Before     []string // actions to run before the block
	Type       string   // input for the block's prompts
	Expect     []string // strings that the output must contain
	Output     string   // the output that the page shows, or ""
}

// At returns the position of the block as file:line.
func (b *Block) At() string { return fmt.Sprintf("%s:%d", b.File, b.Line) }

// Files returns the Markdown documents of a repository, relative to its root.
func Files(root string) ([]string, error) {
	var files []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "docs/*/*/*.md"} {
		found, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			return nil, err
		}
		for _, f := range found {
			name, err := filepath.Rel(root, f)
			if err != nil {
				return nil, err
			}
			files = append(files, name)
		}
	}
	return files, nil
}

// Read parses one document. It returns an error for anything that no test would run, such as a command outside an sh
// block or a malformed directive.
func Read(root, file string) ([]*Page, error) {
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		return nil, err
	}
	r := reader{file: file, page: &Page{File: file, Start: "nothing"}}
	for i, line := range strings.Split(string(text), "\n") {
		if err := r.line(i+1, line); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
	}
	switch {
	case r.block != nil:
		return nil, fmt.Errorf("%s: unterminated block", r.block.At())
	case r.next.Place != "" || r.next.Type != "" || len(r.next.Before) > 0:
		return nil, fmt.Errorf("%s: the last directive is not followed by a block", file)
	}
	return append(r.pages, r.page), nil
}

type reader struct {
	file  string
	pages []*Page
	page  *Page
	block *Block // the open block, or nil
	last  *Block // the most recently closed sh block
	next  Block  // the directives for the next block

	moreNodes []string // the nodes on which the next block runs after the first one
}

func (r *reader) line(n int, line string) error {
	trimmed := strings.TrimSpace(line)
	switch {
	case r.block != nil && trimmed == "```":
		b := r.block
		r.block = nil
		return r.addBlock(b)
	case r.block != nil:
		r.block.Text += line + "\n"
	case strings.HasPrefix(trimmed, "```"):
		b := r.next
		r.next = Block{}
		b.File, b.Line, b.Lang = r.file, n, strings.TrimPrefix(trimmed, "```")
		r.block = &b
	case strings.HasPrefix(trimmed, "<!--"):
		return r.comment(n, trimmed)
	case strings.HasPrefix(line, "    ") && command(line) != "":
		return fmt.Errorf("command %q is outside an sh block, so no test runs it", trimmed)
	}
	return nil
}

func (r *reader) addBlock(b *Block) error {
	moreNodes := r.moreNodes
	r.moreNodes = nil
	if b.Lang == "output" {
		if r.last == nil || r.last.Output != "" || r.last.Place == "make" {
			return fmt.Errorf("an output block must follow the sh block that prints it")
		}
		r.last.Output = b.Text
		return nil
	}
	if b.Lang != "sh" {
		for line := range strings.Lines(b.Text) {
			if word := command(line); word != "" && b.Lang != "text" && b.Lang != "yaml" {
				return fmt.Errorf("a block with the command %s does not have the language sh, so no test runs it", word)
			}
		}
		return nil
	}
	if b.Place == "" {
		b.Place = "node1"
	}
	if strings.HasPrefix(b.Place, "node") && r.page.Nodes == 0 {
		return fmt.Errorf("there is no %s: <!-- page: --> or <!-- on: --> is missing", b.Place)
	}
	r.page.Blocks, r.last = append(r.page.Blocks, b), b
	for _, node := range moreNodes {
		repeated := *b
		repeated.Place, repeated.Before = node, nil
		r.page.Blocks, r.last = append(r.page.Blocks, &repeated), &repeated
	}
	return nil
}

func (r *reader) comment(n int, line string) error {
	text, ok := strings.CutSuffix(strings.TrimPrefix(line, "<!--"), "-->")
	name, value, colon := strings.Cut(text, ":")
	name, value = strings.TrimSpace(name), strings.TrimSpace(value)
	if !ok || !colon || value == "" {
		return fmt.Errorf("malformed directive: %s", line)
	}
	switch name {
	case "page":
		return r.newPage(n, strings.Fields(value))
	case "on":
		args := strings.Fields(value)
		if args[len(args)-1] == "fails" {
			r.next.Fails, args = true, args[:len(args)-1]
		}
		if len(args) > 0 {
			r.next.Place = args[0]
		}
		if strings.HasPrefix(r.next.Place, "node") {
			r.moreNodes = args[1:]
		}
		if len(args) == 2 && args[0] == "lab" {
			r.next.LabNode = args[1]
		}
		if places := []string{"host", "make", "client", "lab", "clone"}; len(args) > 0 && !strings.HasPrefix(args[0], "node") && !slices.Contains(places, args[0]) ||
			r.next.Place == "lab" && r.next.LabNode == "" {
			return fmt.Errorf("no such place: %s", value)
		}
	case "do":
		r.next.Before = append(r.next.Before, value)
	case "type":
		r.next.Type = value
	case "expect":
		if r.last == nil {
			return fmt.Errorf("expect directive without a preceding block")
		}
		r.last.Expect = append(r.last.Expect, value)
	default:
		return fmt.Errorf("unknown directive %q", name)
	}
	return nil
}

func (r *reader) newPage(n int, args []string) error {
	if len(r.page.Blocks) > 0 {
		r.pages = append(r.pages, r.page)
	}
	r.page, r.last = &Page{File: r.file, Line: n, Start: "nothing"}, nil
	for _, word := range args {
		name, value, _ := strings.Cut(word, "=")
		switch name {
		case "nodes":
			var err error
			if r.page.Nodes, err = strconv.Atoi(value); err != nil {
				return err
			}
		case "name":
			r.page.Name = value
		case "start":
			r.page.Start = value
		case "bmc", "watchdog", "disk", "podman", "booth", "haproxy", "database":
			r.page.Extras = append(r.page.Extras, name)
		default:
			return fmt.Errorf("unknown page option %q", word)
		}
	}
	return nil
}

// commands lists the program names that identify a line as a command.
var commands = []string{"pcs", "gpcs", "gpcsd", "systemctl", "journalctl", "apt", "apt-get", "dnf", "make", "crm_mon", "crm_resource", "crm_attribute",
	"cibadmin", "crm_simulate", "stonith_admin", "attrd_updater", "corosync-cfgtool", "corosync-quorumtool", "crm_ticket", "curl",
	"sudo", "passwd", "firewall-cmd"}

// command returns the name of the program that a line runs, or "" if the line is not a command.
func command(line string) string {
	line = strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(strings.TrimSpace(line), "# "), "$ "))
	word, _, more := strings.Cut(line, " ")
	if !more || !slices.Contains(commands, word) {
		return ""
	}
	return word
}
