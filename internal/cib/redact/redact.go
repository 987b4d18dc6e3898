// Package redact masks secrets in everything that is not the configuration itself: reports, the history, logs,
// metrics and the responses of the web UIs. docs/secrets.md describes the rules for administrators.
//
// A secret is recognized in three ways: by the name of its parameter (names.go), by the private flag in the metadata
// of its agent (cib.go), or by the syntax around it inside an option list, connection string or URL (scan.go).
// Secrets collects the recognized values, so that they are also masked in text that quotes them without a name.
package redact

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"gpcs/internal/cib"
)

// Mark replaces a secret.
const Mark = "******"

// minLength is the length of the shortest value that is searched for in other text. Shorter values would match
// unrelated text.
const minLength = 4

// Secrets is a set of secret values. The zero value is empty and ready to use. It is not safe for concurrent use.
type Secrets struct {
	// untrimmed holds the secrets that were added with white space at either end, as a random binary key can have. That
	// white space changes their base64 form.
	untrimmed map[string]bool

	values map[string]bool
	// short holds the values that are shorter than minLength. Only AgentOutput searches for them.
	short map[string]bool
	// private holds the parameters that are secret even though their names do not look secret.
	private map[parameter]bool
	// identifiers holds the resource IDs and node names of the CIB. A value that is part of an identifier is not
	// searched for: it is visible anyway, and masking the identifier would reveal that it is a password.
	identifiers map[string]bool
	replacer    *strings.Replacer // nil if it has to be rebuilt
}

type parameter struct{ name, value string }

// Add adds secret values.
func (s *Secrets) Add(values ...string) {
	for _, whole := range values {
		v := strings.TrimSpace(whole)
		if v != whole && len(v) >= minLength && !s.untrimmed[whole] && !isPlaceholder(v) {
			s.untrimmed, s.replacer = insert(s.untrimmed, whole), nil
		}
		switch {
		case s.values[v] || isPlaceholder(v):
		case len(v) >= minLength:
			s.values, s.replacer = insert(s.values, v), nil
		case v != "" && !slices.Contains(switches, strings.ToLower(v)):
			s.short = insert(s.short, v)
		}
	}
}

// switches lists the short boolean values. They are not secrets, even if the parameter's name suggests one.
var switches = []string{"0", "1", "y", "n", "yes", "no", "on", "off"}

// isPlaceholder reports whether the value of a secret parameter is only a boolean or a reference to a value stored
// elsewhere.
func isPlaceholder(value string) bool {
	return strings.Contains(value, Mark) || value == StashedValue || strings.EqualFold(value, "true") ||
		strings.EqualFold(value, "false")
}

func insert[K comparable](set map[K]bool, key K) map[K]bool {
	if set == nil {
		set = map[K]bool{}
	}
	set[key] = true
	return set
}

// AddPrivate adds a parameter that is secret regardless of its name.
func (s *Secrets) AddPrivate(name, value string) {
	s.private = insert(s.private, parameter{name, value})
	s.Add(value)
}

// LearnParameter adds the value of a parameter if its name is secret, and otherwise the secrets inside the value.
func (s *Secrets) LearnParameter(name, value string) {
	if isSecretParameter(name, value) {
		s.Add(value)
		return
	}
	s.learn(value, inValue)
}

// Learn scans the text of a file or log, and adds the secrets found in its assignments and URLs.
func (s *Secrets) Learn(text []byte) { s.learn(string(text), inFile) }

func (s *Secrets) learn(text string, mode scanMode) {
	for _, m := range s.scan(text, mode) {
		if !m.certain {
			continue
		}
		secret := text[m.start:m.end]
		s.Add(secret, strings.ReplaceAll(secret, `\`, ""))
		if decoded, err := url.PathUnescape(secret); err == nil {
			s.Add(decoded)
		}
		// If the scanner cannot tell where a value ends, its match may be too long. Also add the part before the first
		// separator, which may be the actual secret.
		if end := strings.IndexAny(secret, separators+`"'`); end > 0 {
			s.Add(secret[:end])
		}
	}
}

// IsSecret reports whether the whole value of a parameter is secret.
func (s *Secrets) IsSecret(name, value string) bool {
	return isSecretParameter(name, value) || s.private[parameter{name, value}]
}

// Value returns the value of a parameter with its secrets masked.
func (s *Secrets) Value(name, value string) string {
	if value != "" && s.IsSecret(name, value) {
		return Mark
	}
	return s.mask(value, inValue)
}

// Value returns the value of a parameter, masking the secrets that can be recognized from its name or syntax alone.
func Value(name, value string) string { return new(Secrets).Value(name, value) }

// Text returns a message, exit reason or command line with its secrets masked.
func (s *Secrets) Text(text string) string { return s.mask(text, inSentence) }

// AgentOutput is like Text, but for the output of one agent. s must hold only that agent's secrets. AgentOutput also
// masks secrets shorter than minLength if they appear as whole words.
func (s *Secrets) AgentOutput(text string) string {
	text = s.Text(text)
	for _, v := range slices.Sorted(maps.Keys(s.short)) {
		if !s.identifiers[v] && strings.Trim(v, "*") != "" {
			text = maskWord(text, v)
		}
	}
	return text
}

// maskWord masks each occurrence of word that is not next to a letter or a digit.
func maskWord(text, word string) string {
	isWordRune := func(r rune, _ int) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	var out strings.Builder
	for i := 0; i < len(text); {
		if rest, found := strings.CutPrefix(text[i:], word); found && !isWordRune(utf8.DecodeLastRuneInString(text[:i])) &&
			!isWordRune(utf8.DecodeRuneInString(rest)) {
			out.WriteString(Mark)
			i += len(word)
		} else {
			out.WriteByte(text[i])
			i++
		}
	}
	return out.String()
}

// Hide returns the content of a file or log with its secrets masked. Unlike Text, it also masks "name: value".
func (s *Secrets) Hide(text []byte) []byte { return []byte(s.mask(string(text), inFile)) }

func (s *Secrets) mask(text string, mode scanMode) string {
	text = s.ReplaceKnown(text)
	matches := s.scan(text, mode)
	if len(matches) == 0 {
		return text
	}
	var out strings.Builder
	done := 0
	for _, m := range matches {
		out.WriteString(text[done:m.start])
		out.WriteString(Mark)
		done = m.end
	}
	return out.String() + text[done:]
}

// ReplaceKnown masks only the values that were added to s, in all their encodings.
func (s *Secrets) ReplaceKnown(text string) string {
	if len(s.values) == 0 || len(text) < minLength {
		return text
	}
	if s.replacer == nil {
		s.replacer = s.newReplacer()
	}
	return s.replacer.Replace(text)
}

func (s *Secrets) newReplacer() *strings.Replacer {
	identifiers := strings.Join(slices.Collect(maps.Keys(s.identifiers)), "\x00")
	var forms []string
	for v := range s.values {
		if !strings.Contains(identifiers, v) {
			forms = append(forms, encodings(v)...)
		}
	}
	for v := range s.untrimmed {
		forms = append(forms, binaryEncodings(v)...)
	}
	// Replace longer secrets first, because one secret may be a prefix of another.
	slices.SortFunc(forms, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	var pairs []string
	for _, form := range slices.Compact(forms) {
		pairs = append(pairs, form, Mark)
	}
	return strings.NewReplacer(pairs...)
}

// encodings returns the forms in which a value may appear in other text.
func encodings(v string) []string {
	unquote := func(s string) string { return s[1 : len(s)-1] }
	asJSON, _ := json.Marshal(v) // cannot fail for a string
	return append(binaryEncodings(v), v, xmlAttribute(v), unquote(string(asJSON)), unquote(strconv.Quote(v)),
		strings.ReplaceAll(v, "'", `'"'"'`), url.QueryEscape(v), url.PathEscape(v))
}

// binaryEncodings returns the base64 and hexadecimal forms of a value.
func binaryEncodings(v string) []string {
	asHex := hex.EncodeToString([]byte(v))
	return []string{base64.StdEncoding.EncodeToString([]byte(v)), base64.RawURLEncoding.EncodeToString([]byte(v)),
		asHex, strings.ToUpper(asHex)}
}

// xmlAttribute returns a value as the CIB stores it in an attribute.
func xmlAttribute(v string) string {
	_, text, _ := strings.Cut(string(cib.Line(cib.NewElement("a", "b", v))), `b="`)
	return text[:max(0, strings.LastIndexByte(text, '"'))]
}
