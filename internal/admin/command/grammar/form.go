package grammar

import (
	"slices"
	"strings"

	"gpcs/internal/cib/edit"
)

// Form describes the arguments that may follow a command's fixed arguments, as a list of keywords that each introduce
// their own arguments. Read parses a command line according to the form in one pass, and Next provides completions.
type Form []Keyword

// Keyword describes a keyword, such as "meta", and the arguments that follow it.
type Keyword struct {
	Name  string // "" stands for the arguments before the first keyword
	Takes string // placeholder for its arguments: "resource id", or "meta options..." for any number
	Once  bool   // the keyword must not be repeated
	// Read parses and stores the keyword's arguments. It is called if the keyword is present, and always for the
	// keyword "".
	Read func(*Clause) error
	Then Form // the keywords that are nested in this one
	// Outer passes the arguments to the keyword of the same name in the enclosing form.
	Outer bool
}

// Clause holds the arguments that follow a keyword on a command line.
type Clause struct {
	Args        []string   // the arguments of all occurrences of the keyword
	Occurrences [][]string // the same arguments, grouped by occurrence

	keyword Keyword
	outer   *Clause
	nested  map[string]*Clause // the clauses of the nested keywords, by name
	order   []string           // the names of the nested keywords, in order of first occurrence
	open    *Clause            // the nested clause that receives the next argument, or nil
}

// Read parses args and calls the Read function of each keyword that is present, in the order of the form. Arguments
// before the first keyword are a usage error unless the form has a keyword named "".
func (f Form) Read(args []string) error {
	all := f.split(args)
	if _, takes := f.find(""); !takes && len(all.Args) > 0 {
		return ErrUsage
	}
	return f.read(all)
}

// split assigns each argument to the keyword that it follows, and returns the root clause. If two keywords have the
// same name, the innermost one applies: in "clone c meta a=1", meta belongs to the clone.
func (f Form) split(args []string) *Clause {
	all := &Clause{keyword: Keyword{Then: f}}
	for _, w := range args {
		if !all.tryKeyword(w) {
			all.innermost().add(w)
		}
	}
	return all
}

// tryKeyword reports whether arg is a keyword at this position. If it is, tryKeyword opens its clause.
func (s *Clause) tryKeyword(arg string) bool {
	if s.open != nil && s.open.tryKeyword(arg) {
		return true
	}
	k, known := s.keyword.Then.find(arg)
	if !known || arg == "" {
		return false
	}
	s.open = s.addOccurrence(k)
	if k.Outer {
		k, _ = s.outer.keyword.Then.find(arg)
		s.open = s.outer.addOccurrence(k)
	}
	return true
}

func (f Form) find(name string) (k Keyword, known bool) {
	at := slices.IndexFunc(f, func(k Keyword) bool { return k.Name == name })
	if at < 0 {
		return k, false
	}
	return f[at], true
}

// addOccurrence records an occurrence of the nested keyword k and returns its clause.
func (s *Clause) addOccurrence(k Keyword) *Clause {
	if s.nested[k.Name] == nil {
		if s.nested == nil {
			s.nested = map[string]*Clause{}
		}
		s.nested[k.Name] = &Clause{keyword: k, outer: s}
		s.order = append(s.order, k.Name)
	}
	clause := s.nested[k.Name]
	clause.Occurrences = append(clause.Occurrences, nil)
	return clause
}

// innermost returns the clause that receives the next argument.
func (s *Clause) innermost() *Clause {
	for s.open != nil {
		s = s.open
	}
	return s
}

func (s *Clause) add(arg string) {
	s.Args = append(s.Args, arg)
	if last := len(s.Occurrences) - 1; last >= 0 {
		s.Occurrences[last] = append(s.Occurrences[last], arg)
	}
}

// After returns the clause of a nested keyword, or nil if the keyword is absent.
func (s *Clause) After(keyword string) *Clause { return s.nested[keyword] }

func (f Form) read(all *Clause) error {
	for _, name := range all.order {
		if clause := all.nested[name]; clause.keyword.Once && len(clause.Occurrences) > 1 {
			return Fail("'%s' cannot be used more than once", name)
		}
	}
	for _, k := range f {
		clause := all
		if k.Name != "" {
			clause = all.nested[k.Name]
		}
		if clause == nil {
			continue
		}
		if k.Read != nil {
			if err := k.Read(clause); err != nil {
				return err
			}
		}
		if err := k.Then.read(clause); err != nil {
			return err
		}
	}
	return nil
}

// Next returns what may follow args, for completion. The result has the placeholder of the last keyword, such as
// "<resource id>". It also has the keywords that may follow, unless the last keyword still needs its argument.
func (f Form) Next(args []string) []string {
	all := f.split(args)
	last := all.innermost()
	var keywords []string
	for s := all; s != nil; s = s.open {
		for _, k := range s.keyword.Then {
			if k.Name != "" && !(k.Once && s.nested[k.Name] != nil) && !slices.Contains(keywords, k.Name) {
				keywords = append(keywords, k.Name)
			}
		}
	}
	takes := last.keyword.Takes
	if own, known := last.keyword.Then.find(""); known && takes == "" {
		takes = own.Takes
	}
	takes, several := strings.CutSuffix(takes, "...")
	switch {
	case several:
		return append([]string{"<" + takes + ">"}, keywords...)
	case takes != "" && len(last.Args) == 0:
		return []string{"<" + takes + ">"}
	}
	return keywords
}

// Follows returns, for each argument, the name of the keyword that it belongs to. The name is "" if the argument
// precedes all keywords or is itself a keyword.
func (f Form) Follows(args []string) []string {
	all := &Clause{keyword: Keyword{Then: f}}
	list := make([]string, len(args))
	for i, w := range args {
		if all.tryKeyword(w) {
			continue
		}
		list[i] = all.innermost().keyword.Name
	}
	return list
}

// Pairs returns a Keyword.Read function that stores name=value arguments in order.
func Pairs(to *edit.Pairs) func(*Clause) error {
	return func(s *Clause) (err error) {
		*to, err = ParsePairs(s.Args)
		return err
	}
}

// Map returns a Keyword.Read function that stores name=value arguments in a map.
func Map(to *map[string]string) func(*Clause) error {
	return func(s *Clause) (err error) {
		*to, err = ParseMap(s.Args)
		return err
	}
}

// LoosePairs returns a Keyword.Read function that stores the name=value arguments and ignores all others. See Loose.
func LoosePairs(to *edit.Pairs) func(*Clause) error {
	return func(s *Clause) error {
		*to = Loose(s.Args)
		return nil
	}
}

// One returns a Keyword.Read function that stores a single argument. The function returns message as an error unless
// there is exactly one argument.
func One(to *string, message string) func(*Clause) error {
	return func(s *Clause) error {
		if len(s.Args) != 1 {
			return MessageError(message)
		}
		*to = s.Args[0]
		return nil
	}
}

// Args returns a Keyword.Read function that stores the arguments unchanged.
func Args(to *[]string) func(*Clause) error { return Some(to, nil) }

// Some is like Args, but requires at least one argument. none is the error to return if there are no arguments.
func Some(to *[]string, none error) func(*Clause) error {
	return func(s *Clause) error {
		if *to = s.Args; len(s.Args) == 0 {
			return none
		}
		return nil
	}
}
