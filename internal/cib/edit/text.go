package edit

import (
	"fmt"
	"strings"

	"gpcs/internal/base/printable"
	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// QuoteFor quotes text if it contains any of chars.
func QuoteFor(text, chars string) string {
	switch {
	case !strings.ContainsAny(text, chars):
		return text
	case !strings.Contains(text, `"`):
		return `"` + text + `"`
	case !strings.Contains(text, "'"):
		return "'" + text + "'"
	}
	return `"` + strings.ReplaceAll(text, `"`, `\"`) + `"`
}

// NameValues formats pairs as "a=1 b=2", with quotes if needed.
func NameValues(pairs Pairs) string { return strings.Join(NameValueWords(pairs), " ") }

// NameValueWords is like NameValues, but returns one string per pair.
func NameValueWords(pairs Pairs) []string {
	words := make([]string, len(pairs))
	for i, p := range pairs {
		words[i] = QuoteFor(p.Name, "= ") + "=" + QuoteFor(p.Value, "= ")
	}
	return words
}

// IDSuffix returns " (id: ID)" if withIDs is true, and "" otherwise.
func IDSuffix(id string, withIDs bool) string {
	if !withIDs {
		return ""
	}
	return " (id: " + id + ")"
}

// Indent indents lines by two spaces. It escapes line breaks, so that a value cannot be mistaken for further lines.
func Indent(lines []string) []string {
	indented := make([]string, len(lines))
	for i, line := range lines {
		indented[i] = line
		if line != "" {
			indented[i] = "  " + printable.Line(line)
		}
	}
	return indented
}

// safeInShell are the characters that need no quoting in a shell.
const safeInShell = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_@%+=:,./-"

// ShellQuote quotes word for a POSIX shell. Control characters are written as printf substitutions, so that the result
// is safe to display.
func ShellQuote(word string) string {
	if word != "" && strings.Trim(word, safeInShell) == "" {
		return word
	}
	quoted := "'" + strings.ReplaceAll(word, "'", `'"'"'`) + "'"
	for _, r := range word {
		if printable.IsControl(r) && strings.ContainsRune(quoted, r) {
			octal := ""
			for _, b := range []byte(string(r)) {
				octal += fmt.Sprintf(`\%03o`, b)
			}
			quoted = strings.ReplaceAll(quoted, string(r), `'"$(printf '`+octal+`')"'`)
		}
	}
	return quoted
}

// ShellPairs formats pairs as shell-quoted arguments, such as a=1 or 'b=x y'.
func ShellPairs(pairs Pairs) []string {
	words := make([]string, len(pairs))
	for i, p := range pairs {
		words[i] = ShellQuote(p.Name + "=" + p.Value)
	}
	return words
}

// Capitalized returns word with its first letter in upper case and the rest in lower case.
func Capitalized(word string) string {
	if word == "" {
		return ""
	}
	return strings.ToUpper(word[:1]) + strings.ToLower(word[1:])
}

// Filter returns a new slice with the items of list for which keep returns true.
func Filter[T any](list []T, keep func(*T) bool) []T {
	kept := make([]T, 0, len(list))
	for _, item := range list {
		if keep(&item) {
			kept = append(kept, item)
		}
	}
	return kept
}

// TextOf calls write for each item of list and concatenates the resulting lines.
func TextOf[T any](list []T, write func(T) []string) []string {
	var lines []string
	for _, item := range list {
		lines = append(lines, write(item)...)
	}
	return lines
}

// OptionalPair returns a list with one pair, or nil if value is nil.
func OptionalPair(name string, value *string) Pairs {
	if value == nil {
		return nil
	}
	return Pairs{{name, *value}}
}

// Optional returns a pointer to the value of the named attribute, or nil if e does not have the attribute.
func Optional(e *cib.Element, name string) *string {
	if a := e.SelectAttr(name); a != nil {
		return &a.Value
	}
	return nil
}

// OptionalBool returns the value of a boolean attribute, or nil if it is missing or invalid.
func OptionalBool(e *cib.Element, name string) *bool {
	v := e.SelectAttrValue(name, "")
	if !value.IsBool(v) {
		return nil
	}
	b := value.True(v)
	return &b
}
