package conf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/charset"
)

// Attr is one "name: value" line.
type Attr struct{ Name, Value string }

// Section is one "name { ... }" block of corosync.conf. The root section is the whole file and has an empty name. As in
// pcs, the order of entries is preserved, but comments are not.
type Section struct {
	Name     string
	Attrs    []Attr
	Sections []*Section
}

// Syntax errors that ParseSections returns, in the wording of pcs.
var (
	errMissingClosing  = errors.New("missing closing brace")
	errUnexpectedClose = errors.New("unexpected closing brace")
	errMissingName     = errors.New("missing a section name before {")
	errAfterOpening    = errors.New("extra characters after {")
	errAroundClosing   = errors.New("extra characters before or after }")
	errNotALine        = errors.New("a line is not opening or closing a section or key: value")
	errTooDeep         = fmt.Errorf("sections are nested too deep, the limit is %d levels", maxNesting)
)

// LineError is a syntax error in one line.
type LineError struct {
	Line int // starts at 1
	Text string
	Err  error
}

func (e LineError) Error() string {
	text := e.Text
	if len(text) > 60 {
		text = strings.ToValidUTF8(text[:60], "") + "..."
	}
	return fmt.Sprintf("%v (line %d: '%s')", e.Err, e.Line, text)
}

// Unwrap returns the underlying error.
func (e LineError) Unwrap() error { return e.Err }

// ParseSections parses a file in corosync.conf syntax by the rules of Corosync's parser. Sections open and close on
// separate lines, and "#" starts a comment line. Any error is a LineError.
func ParseSections(data []byte) (*Section, error) {
	root := &Section{}
	r := lineReader{lines: strings.Split(string(charset.Text(data)), "\n")}
	if err := r.parseSection(root, 0); err != nil {
		return nil, err
	}
	return root, nil
}

// maxNesting limits the nesting of sections, which bounds the recursion of the parser. A real corosync.conf has only a
// few levels.
const maxNesting = 64

type lineReader struct {
	lines []string
	read  int
}

// errorAt returns a LineError for the line with the given number.
func (r *lineReader) errorAt(line int, err error) error {
	return LineError{line, strings.TrimSpace(r.lines[line-1]), err}
}

// parseSection parses lines into s up to its closing brace. depth is the nesting level of s.
func (r *lineReader) parseSection(s *Section, depth int) error {
	opened := r.read
	if depth > maxNesting {
		return r.errorAt(opened, errTooDeep)
	}
	for r.read < len(r.lines) {
		line := strings.TrimSpace(r.lines[r.read])
		r.read++
		switch {
		case line == "" || line[0] == '#':
		case strings.Contains(line, "{"):
			sub, err := openSection(line)
			if err != nil {
				return r.errorAt(r.read, err)
			}
			s.Sections = append(s.Sections, sub)
			if err := r.parseSection(sub, depth+1); err != nil {
				return err
			}
		case strings.Contains(line, "}"):
			if line != "}" {
				return r.errorAt(r.read, errAroundClosing)
			}
			if depth == 0 {
				return r.errorAt(r.read, errUnexpectedClose)
			}
			return nil
		default:
			name, value, ok := strings.Cut(line, ":")
			if !ok {
				return r.errorAt(r.read, errNotALine)
			}
			s.Attrs = append(s.Attrs, Attr{strings.TrimSpace(name), strings.TrimSpace(value)})
		}
	}
	if depth > 0 {
		return r.errorAt(opened, errMissingClosing)
	}
	return nil
}

func openSection(line string) (*Section, error) {
	i := strings.LastIndex(line, "{")
	if strings.TrimSpace(line[i+1:]) != "" {
		return nil, errAfterOpening
	}
	name := strings.TrimSpace(line[:i])
	if name == "" {
		return nil, errMissingName
	}
	return &Section{Name: name}, nil
}

// String formats the section as pcs does, with four spaces per level and an empty line between blocks.
func (s *Section) String() string {
	var b strings.Builder
	s.print(&b, "")
	return b.String()
}

func (s *Section) print(b *strings.Builder, indent string) {
	for _, a := range s.Attrs {
		b.WriteString(indent + a.Name + ": " + a.Value + "\n")
	}
	for i, sub := range s.Sections {
		if i > 0 || len(s.Attrs) > 0 {
			b.WriteString("\n")
		}
		b.WriteString(indent + sub.Name + " {\n")
		sub.print(b, indent+"    ")
		b.WriteString(indent + "}\n")
	}
}

// Copy returns a deep copy.
func (s *Section) Copy() *Section {
	c := &Section{Name: s.Name, Attrs: slices.Clone(s.Attrs)}
	for _, sub := range s.Sections {
		c.Sections = append(c.Sections, sub.Copy())
	}
	return c
}

// Get returns the last value of an attribute, which is the one corosync uses.
func (s *Section) Get(name string) (string, bool) {
	for _, a := range slices.Backward(s.Attrs) {
		if a.Name == name {
			return a.Value, true
		}
	}
	return "", false
}

// Add appends an attribute.
func (s *Section) Add(name, value string) { s.Attrs = append(s.Attrs, Attr{name, value}) }

// Set replaces all values of an attribute with one value. It keeps the position of the first occurrence, and appends a
// new attribute at the end.
func (s *Section) Set(name, value string) {
	first := slices.IndexFunc(s.Attrs, func(a Attr) bool { return a.Name == name })
	s.Unset(name)
	if first < 0 {
		first = len(s.Attrs)
	}
	s.Attrs = slices.Insert(s.Attrs, first, Attr{name, value})
}

// Unset removes every value of an attribute.
func (s *Section) Unset(name string) {
	s.Attrs = slices.DeleteFunc(s.Attrs, func(a Attr) bool { return a.Name == name })
}

// All returns the subsections with the given name. If below is not empty, it descends along those names and returns the
// sections at the end of that path.
func (s *Section) All(name string, below ...string) []*Section {
	var found []*Section
	for _, sub := range s.Sections {
		switch {
		case sub.Name != name:
		case len(below) > 0:
			found = append(found, sub.All(below[0], below[1:]...)...)
		default:
			found = append(found, sub)
		}
	}
	return found
}

// Child appends an empty subsection and returns it.
func (s *Section) Child(name string) *Section {
	sub := &Section{Name: name}
	s.Sections = append(s.Sections, sub)
	return sub
}

// ensure returns the subsections with the given name, and creates one if there is none.
func (s *Section) ensure(name string) []*Section {
	if found := s.All(name); len(found) > 0 {
		return found
	}
	return []*Section{s.Child(name)}
}

func (s *Section) remove(sub *Section) {
	s.Sections = slices.DeleteFunc(s.Sections, func(x *Section) bool { return x == sub })
}

// prune recursively removes empty subsections.
func (s *Section) prune() {
	s.Sections = slices.DeleteFunc(s.Sections, func(sub *Section) bool {
		sub.prune()
		return len(sub.Attrs)+len(sub.Sections) == 0
	})
}

// SectionOption is an option in corosync.conf, with the name of its section.
type SectionOption struct{ Section, Name, Value string }

// SectionOptions returns the options of all top-level and interface sections. It omits other subsections, such as
// nodes, the quorum device and logging subsystems.
func (c *Corosync) SectionOptions() []SectionOption {
	var out []SectionOption
	add := func(s *Section) {
		for _, a := range s.Attrs {
			out = append(out, SectionOption{s.Name, a.Name, a.Value})
		}
	}
	for _, s := range c.root.Sections {
		add(s)
		for _, inner := range s.All("interface") {
			add(inner)
		}
	}
	return out
}
