// Package getopt parses command lines in the style of getopt_long(3). pcs and
// the Pacemaker tools use the same parser, each with its own Dialect.
//
// Options and arguments may be mixed in any order, short options may be
// combined ("-ab"), and "--" ends the options.
package getopt

import (
	"errors"
	"fmt"
	"strings"
)

// Kind says whether an option takes a value.
type Kind int

const (
	// NoValue marks an option that takes no value.
	NoValue Kind = iota
	// RequiredValue takes an attached value, or else the next argument.
	RequiredValue
	// OptionalValue takes an attached value. In the short form, it also takes
	// the next argument if that argument does not start with a dash.
	OptionalValue
)

// Option describes one option. It has a long name, a short name, or both.
type Option struct {
	Long  string // without the dashes
	Short byte   // 0 if there is none
	Kind  Kind
	// Exact prevents the option from being abbreviated, so that adding it does not make an abbreviation of an older
	// option ambiguous.
	Exact bool
}

// Name returns the short form ("-f") if there is one, or else the long form ("--force").
func (o Option) Name() string {
	if o.Short != 0 {
		return fmt.Sprintf("-%c", o.Short)
	}
	return "--" + o.Long
}

// Dialect holds the parsing rules that differ between programs.
type Dialect struct {
	// Abbreviations allows any unique prefix of a long name.
	Abbreviations bool
	// StrictFlags rejects "--flag=value" for an option that takes no value.
	StrictFlags bool
	// Reserved, if set, selects arguments that start with a dash but are not parsed
	// as options. They are returned as tokens with Reserved set.
	Reserved func(word string) bool
	// Skip, if set, is called with an argument that has an unknown option. The rest of that argument is then ignored.
	Skip func(word string)
}

// Token is one option or one argument of a command line.
type Token struct {
	Option *Option // nil for an argument
	Value  string  // the option's value, or the argument
	// Joined is true if the value directly followed a short option, as in "-fvalue".
	Joined bool
	// Reserved is true if Dialect.Reserved selected the argument.
	Reserved bool
}

// Problem is the reason why a command line cannot be parsed.
type Problem int

// The problems that Parse reports.
const (
	Unknown Problem = iota
	Ambiguous
	MissingValue
	UnexpectedValue
)

// Error is a syntax error in a command line.
type Error struct {
	Problem Problem
	Option  string // with dashes and without a value
	Word    string // the whole argument that contains the option
}

func (e *Error) Error() string {
	return "option " + e.Option + " " + [...]string{
		Unknown:         "not recognized",
		Ambiguous:       "not a unique prefix",
		MissingValue:    "requires argument",
		UnexpectedValue: "must not have an argument",
	}[e.Problem]
}

// Parse splits argv into tokens. If two options have the same name, the first
// one applies. On a syntax error, Parse returns the tokens that precede the
// error, and an *Error.
func (d Dialect) Parse(options []Option, argv []string) ([]Token, error) {
	p := parser{Dialect: d, options: options, rest: argv}
	for len(p.rest) > 0 {
		var err error
		switch word := p.next(); {
		case word == "--":
			for len(p.rest) > 0 {
				p.tokens = append(p.tokens, Token{Value: p.next()})
			}
		case len(word) < 2 || word[0] != '-':
			p.tokens = append(p.tokens, Token{Value: word})
		case d.Reserved != nil && d.Reserved(word):
			p.tokens = append(p.tokens, Token{Value: word, Reserved: true})
		case word[1] == '-':
			err = p.parseLong(word)
		default:
			err = p.parseShort(word)
		}
		if syntax, ok := errors.AsType[*Error](err); ok && syntax.Problem == Unknown && d.Skip != nil {
			d.Skip(syntax.Word)
		} else if err != nil {
			return p.tokens, err
		}
	}
	return p.tokens, nil
}

type parser struct {
	Dialect
	options []Option
	rest    []string
	tokens  []Token
}

func (p *parser) next() string {
	word := p.rest[0]
	p.rest = p.rest[1:]
	return word
}

func (p *parser) parseLong(word string) error {
	name, value, hasValue := strings.Cut(word[2:], "=")
	matches := p.matchLong(name)
	if len(matches) == 0 {
		return &Error{Unknown, "--" + name, word}
	}
	if len(matches) > 1 {
		return &Error{Ambiguous, "--" + name, word}
	}
	option := matches[0]
	switch {
	case option.Kind == NoValue && hasValue && p.StrictFlags:
		return &Error{UnexpectedValue, "--" + option.Long, word}
	case option.Kind == RequiredValue && !hasValue:
		if len(p.rest) == 0 {
			return &Error{MissingValue, "--" + option.Long, word}
		}
		value = p.next()
	}
	p.tokens = append(p.tokens, Token{Option: option, Value: value})
	return nil
}

// matchLong returns the option with this name, or else all options that the name abbreviates.
func (p *parser) matchLong(name string) []*Option {
	var matches []*Option
	for i := range p.options {
		switch option := &p.options[i]; {
		case option.Long == "":
		case option.Long == name:
			return []*Option{option}
		case p.Abbreviations && !option.Exact && strings.HasPrefix(option.Long, name):
			matches = append(matches, option)
		}
	}
	return matches
}

func (p *parser) parseShort(word string) error {
	for letters := word[1:]; letters != ""; {
		name := fmt.Sprintf("-%c", letters[0])
		token := Token{Option: p.matchShort(letters[0])}
		letters = letters[1:]
		switch {
		case token.Option == nil:
			return &Error{Unknown, name, word}
		case token.Option.Kind == NoValue:
		case letters != "":
			token.Value, token.Joined, letters = letters, true, ""
		case token.Option.Kind == OptionalValue:
			if len(p.rest) > 0 && !strings.HasPrefix(p.rest[0], "-") {
				token.Value = p.next()
			}
		case len(p.rest) == 0:
			return &Error{MissingValue, name, word}
		default:
			token.Value = p.next()
		}
		p.tokens = append(p.tokens, token)
	}
	return nil
}

func (p *parser) matchShort(letter byte) *Option {
	for i := range p.options {
		if letter != 0 && p.options[i].Short == letter {
			return &p.options[i]
		}
	}
	return nil
}
