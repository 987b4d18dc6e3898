// Package redact masks secrets in everything that is not the configuration itself: reports, the history, logs,
// metrics and the responses of the web UIs. docs/operate/security.md describes the rules for administrators.
//
// A secret is recognized in three ways: by the name of its parameter (names.go), by the private flag in the metadata
// of its agent (cib.go), or by the syntax around it inside an option list, connection string or URL (scan.go).
// Secrets collects the recognized values, so that they are also masked where they are quoted without a name.
//
// A password can be an ordinary word, and masking that word everywhere would damage the text and reveal the password.
// The search for a known value therefore depends on who wrote the text:
//
//   - In a field of the configuration (Value), a command line (Command) or a response (Filter), a known value is masked
//     only if it is too unusual to be there by coincidence. See isDistinctive.
//   - In text from an agent or a user (Text), an ordinary value is masked too, if it is a whole word.
//   - In the output of the secret's own agent (AgentOutput) and in the files of a report (Hide), every occurrence is masked.
package redact

import (
	"maps"
	"net/url"
	"slices"
	"strings"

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
	// identifiers holds the IDs and names of the CIB's objects. A value that is part of an identifier is not
	// searched for: it is visible anyway, and masking the identifier would reveal that it is a password.
	identifiers map[string]bool
	// minorIDs holds the IDs of operations, nvpairs and their sets. They are numerous and consist of other names, so
	// only a value that equals one of them is not searched for.
	minorIDs map[string]bool
	// named holds every parameter whose whole value is secret.
	named map[parameter]bool
	// quotable maps a text that contains a secret, such as a URL with a password, to its masked form. See Filter.
	quotable map[string]string
	// doc is the CIB that was passed to FromCIB, or nil.
	doc *cib.Document

	search *search // nil if it has to be rebuilt
}

type parameter struct{ name, value string }

// Add adds secret values.
func (s *Secrets) Add(values ...string) {
	for _, whole := range values {
		v := strings.TrimSpace(whole)
		if v != whole && len(v) >= minLength && !s.untrimmed[whole] && !isPlaceholder(v) {
			s.untrimmed, s.search = insert(s.untrimmed, whole), nil
		}
		switch {
		case s.values[v] || isPlaceholder(v):
		case len(v) >= minLength:
			s.values, s.search = insert(s.values, v), nil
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
	s.addNamed(name, value)
}

func (s *Secrets) addNamed(name, value string) {
	if value != "" && !isPlaceholder(value) {
		s.named = insert(s.named, parameter{name, value})
	}
	s.Add(value)
}

// LearnParameter adds the value of a parameter if its name is secret, and otherwise the secrets inside the value.
func (s *Secrets) LearnParameter(name, value string) {
	if isSecretParameter(name, value) {
		s.addNamed(name, value)
		return
	}
	if s.learn(value, inValue) {
		s.addQuotable(value, s.maskSyntax(value, inValue))
	}
}

func (s *Secrets) addQuotable(text, masked string) {
	if s.quotable == nil {
		s.quotable = map[string]string{}
	}
	if s.quotable[text] != masked {
		s.quotable[text], s.search = masked, nil
	}
}

// Learn scans the text of a file or log, and adds the secrets found in its assignments and URLs.
func (s *Secrets) Learn(text []byte) { s.learn(string(text), inFile) }

// learn adds the secrets that the syntax of text identifies, and reports whether there are any.
func (s *Secrets) learn(text string, mode scanMode) (found bool) {
	for _, m := range s.scan(text, mode) {
		if !m.certain {
			continue
		}
		secret := text[m.start:m.end]
		found = true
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
	return found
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

// Command returns a command line with its secrets masked. It finds them by their position, as in name=value or
// "--name password --value secret". Other arguments that equal an ordinary password are kept.
func (s *Secrets) Command(line string) string {
	for p := range s.named {
		if len(p.value) >= minLength && strings.Contains(line, p.value) && !s.identifiers[p.value] && namesSeparately(line, p.name) {
			line = maskWord(line, p.value)
		}
	}
	return s.mask(line, inFile)
}

// namesSeparately reports whether a command line has the name of a parameter other than in the form name=value.
func namesSeparately(line, name string) bool {
	line = strings.ReplaceAll(line, name+"=", "")
	return maskWord(line, name) != line
}

// Text returns text from an agent or a user, such as an exit reason, with its secrets masked. Do not use it for a
// message that gpcs composes.
func (s *Secrets) Text(text string) string { return s.maskSyntax(s.MaskWords(text), inSentence) }

// Note is like Text, but for the reason that a user gives for a change. It also masks "name: value".
func (s *Secrets) Note(text string) string { return s.maskSyntax(s.MaskWords(text), inFile) }

// AgentOutput is like Text, but for the output of one agent. s must hold only that agent's secrets. AgentOutput also
// masks secrets inside other words, and secrets shorter than minLength if they appear as whole words.
func (s *Secrets) AgentOutput(text string) string {
	text = s.maskSyntax(s.ReplaceKnown(text), inSentence)
	for _, v := range slices.Sorted(maps.Keys(s.short)) {
		if !s.identifiers[v] && strings.Trim(v, "*") != "" {
			text = maskWord(text, v)
		}
	}
	return text
}

// Hide returns the content of a file or log with every occurrence of a secret masked. It also masks "name: value".
func (s *Secrets) Hide(text []byte) []byte {
	return []byte(s.maskSyntax(s.ReplaceKnown(string(text)), inFile))
}

// mask masks the distinctive secrets in text, and those that its syntax identifies.
func (s *Secrets) mask(text string, mode scanMode) string {
	return s.maskSyntax(s.maskDistinctive(text), mode)
}

// maskSyntax masks the secrets that the syntax of text identifies.
func (s *Secrets) maskSyntax(text string, mode scanMode) string {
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
