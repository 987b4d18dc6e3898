package redact

import (
	"slices"
	"strings"
)

// scanMode is the kind of text that is scanned. It determines which syntax is recognized and where an unquoted value
// ends.
type scanMode int

const (
	// inSentence scans prose. In this mode, "name: word" is not an assignment, and a value ends at white space.
	inSentence scanMode = iota
	// inFile scans a configuration file or log. It is like inSentence, but "name: value" is an assignment.
	inFile
	// inValue scans the value of one parameter. A secret in it may contain spaces, and ends where the next setting
	// begins.
	inValue
)

// separators separate the items of an option list, connection string or URL query.
const separators = ",;& \t"

// match is the position of a secret in a text.
type match struct {
	start, end int
	// certain is false if the match may be an ordinary word, as in "password: required". An uncertain match is masked
	// in place, but is not searched for in other text.
	certain bool
}

type scanner struct {
	text    string
	mode    scanMode
	secrets *Secrets
}

// scan returns the secrets that can be recognized from the syntax of text, in order and without overlap.
func (s *Secrets) scan(text string, mode scanMode) []match {
	if !strings.ContainsAny(text, "=:-") {
		return nil
	}
	sc := scanner{text, mode, s}
	var matches []match
	for i := 0; i < len(text); {
		end := sc.nameEnd(i)
		if end == i {
			i++
			continue
		}
		if m := sc.after(i, end); m.end > m.start {
			matches, end = append(matches, m), max(end, m.end)
		}
		i = end
	}
	return matches
}

// at returns the byte at position i, or 0 outside the text.
func (sc scanner) at(i int) byte {
	if i < 0 || i >= len(sc.text) {
		return 0
	}
	return sc.text[i]
}

func isOneOf(c byte, set string) bool { return strings.IndexByte(set, c) >= 0 }

func (sc scanner) skip(i int, set string) int {
	for isOneOf(sc.at(i), set) {
		i++
	}
	return i
}

func (sc scanner) nameEnd(i int) int {
	for c := sc.at(i); c|0x20 >= 'a' && c|0x20 <= 'z' || c >= '0' && c <= '9' || isOneOf(c, "_-."); c = sc.at(i) {
		i++
	}
	return i
}

// maxWord bounds the search for the end of a URL, so that a long text without spaces is scanned in linear time.
const maxWord = 2048

// word returns the text from position i to the next white space or double quote.
func (sc scanner) word(i int) string {
	rest := sc.text[i:min(len(sc.text), i+maxWord)]
	if end := strings.IndexAny(rest, " \t\r\n\""); end >= 0 {
		return rest[:end]
	}
	return rest
}

// after returns the secret that the name at text[start:end] introduces. The match is empty if there is none.
func (sc scanner) after(start, end int) match {
	name := sc.text[start:end]
	if strings.HasPrefix(sc.text[end:], "://") {
		return sc.userInfo(end + len("://"))
	}
	if m := sc.assignment(start, end); m.end > m.start {
		return m
	}
	if name[0] == '-' {
		return sc.option(start, end)
	}
	// Connection strings also have user:password@host without a scheme.
	if sc.mode == inValue && sc.at(end) == ':' && !slices.Contains(schemesWithoutSlashes, name) &&
		!strings.Contains(sc.word(end), "@sha256:") && !strings.Contains(sc.word(end), "://") {
		return sc.userInfo(start)
	}
	return match{}
}

// schemesWithoutSlashes lists the URI schemes whose addresses, such as mailto:joe@host, would be mistaken for
// user:password@host.
var schemesWithoutSlashes = []string{"mailto", "sip", "sips", "xmpp", "systemd", "service"}

// userInfo returns the password in the user:password@host at position i. The password extends to the last "@", because
// users do not always percent-encode "/" and "@".
func (sc scanner) userInfo(i int) match {
	word := sc.word(i)
	if next := strings.Index(word, "://"); next >= 0 {
		word = word[:next]
	}
	if token, _, found := strings.Cut(word, "@"); found && !strings.ContainsAny(token, ":/?[") && len(token) >= minTokenLength {
		return match{i, i + len(token), true}
	}
	user, rest, _ := strings.Cut(word, ":")
	at := strings.LastIndexByte(rest, '@')
	afterPort := strings.TrimLeft(rest, "0123456789")
	isPort := afterPort != rest && strings.HasPrefix(afterPort, "/")
	if at < 0 || isPort || strings.ContainsAny(user, "/[") {
		return match{}
	}
	start := i + len(user) + 1
	return match{start, start + at, true}
}

// urlQueryNames lists the parameter names that indicate a secret only in a URL query.
var urlQueryNames = []string{"key", "sig", "signature", "auth", "code"}

// assignment returns the secret, if any, in name=value, "name": "value" or name: value.
func (sc scanner) assignment(start, end int) match {
	name, i := sc.text[start:end], end
	quoted := isOneOf(sc.at(start-1), `"'`) && sc.at(sc.skip(i, `\`)) == sc.at(start-1)
	if quoted {
		i = sc.skip(i, `\`) + 1
	}
	i = sc.skip(i, " \t")
	sign, first := sc.at(i), sc.skip(i+1, " \t")
	switch {
	case sign == '=':
	case sign != ':', isOneOf(sc.at(first), "{["), sc.at(start-1) == '/':
		return match{}
	case !quoted && (sc.mode == inSentence || sc.mode == inValue && first == i+1):
		return match{}
	}
	if name == "name" {
		return sc.nvpair(first)
	}
	inQuery := isOneOf(sc.at(start-1), "?&") && slices.Contains(urlQueryNames, strings.ToLower(name))
	isUser := name == "user" || name == "username"
	if !inQuery && !isUser && !IsName(name) && len(sc.secrets.private) == 0 {
		return match{}
	}
	m := sc.value(first)
	m.certain = sign == '=' || quoted
	value := sc.text[m.start:m.end]
	switch {
	case inQuery, IsSecret(name, value), sc.secrets.private[parameter{name, value}]:
		if scheme, _, _ := strings.Cut(value, " "); scheme == "Bearer" || scheme == "Basic" {
			m = sc.value(sc.skip(m.start+len(scheme), " "))
		}
		return m
	case isUser && sc.mode == inValue && strings.Contains(value, "%"): // CIFS has user=name%password
		m.start += strings.IndexByte(value, '%') + 1
		return m
	}
	return match{}
}

// nvpair returns the secret, if any, in XML such as name="passwd" value="...". i is the position of the quoted name.
func (sc scanner) nvpair(i int) match {
	quote := sc.skip(i, `\`)
	if !isOneOf(sc.at(quote), `"'`) {
		return match{}
	}
	end := sc.nameEnd(quote + 1)
	next := sc.skip(end, `\"' `)
	if !strings.HasPrefix(sc.text[next:], "value=") || !IsName(sc.text[quote+1:end]) {
		return match{}
	}
	return sc.value(next + len("value="))
}

// option returns the secret, if any, in --password VALUE, curl's --user name:password and MySQL's -pPASSWORD.
func (sc scanner) option(start, end int) match {
	name, next := sc.text[start:end], sc.skip(end, " \t")
	if sc.mode == inValue && strings.HasPrefix(name, "-p") && isAttachedPassword(sc.word(start+2)) {
		return match{start + 2, start + 2 + len(sc.word(start+2)), false}
	}
	if next == end || sc.at(next) == '-' || start > 0 && !isOneOf(sc.at(start-1), " \t\n\"'=") {
		return match{}
	}
	if sc.mode == inValue && sc.isPasswordOption(name, start) {
		m := sc.value(next)
		m.certain = true
		return m
	}
	if name == "--user" || strings.HasSuffix(name, "u") && strings.LastIndexByte(name, '-') == 0 { // also the last of several short options
		m := sc.value(next)
		user, password, _ := strings.Cut(sc.text[m.start:m.end], ":")
		if strings.Trim(password, "0123456789") == "" || strings.Contains(user, " ") { // docker has --user UID:GID
			return match{}
		}
		return match{m.start + len(user) + 1, m.end, true}
	}
	verb, _, _ := strings.Cut(strings.TrimLeft(name, "-"), "-")
	if !IsName(name) || slices.Contains([]string{"no", "show", "ask", "skip"}, verb) {
		return match{}
	}
	m := sc.value(next)
	m.certain = sc.mode == inValue // in prose, the next word may be ordinary, as in "--password is required"
	return m
}

// isAttachedPassword reports whether the text after -p is neither a port nor the rest of a long option.
func isAttachedPassword(text string) bool {
	return len(text) >= minLength && !strings.Contains(text, "=") && strings.Trim(text, "0123456789:.") != "" &&
		strings.Trim(text, "abcdefghijklmnopqrstuvwxyz-") != ""
}

// value returns the value that begins at position i, without its quotes.
func (sc scanner) value(i int) match {
	if i >= len(sc.text) {
		return match{}
	}
	for _, quotes := range [][2]string{{`"`, `"`}, {`'`, `'`}, {`\"`, `\"`}, {"&quot;", "&quot;"}, {"{", "}"}} {
		if !strings.HasPrefix(sc.text[i:], quotes[0]) {
			continue
		}
		start := i + len(quotes[0])
		for end := start; end < len(sc.text) && (sc.text[end] != '\n' || sc.mode == inValue); end++ {
			if strings.HasPrefix(sc.text[end:], quotes[1]) {
				return match{start, end, true}
			}
			if sc.text[end] == '\\' {
				end++
			}
		}
	}
	end := i
	for end < len(sc.text) && !sc.endsValue(end) {
		if sc.text[end] == '\\' && end+1 < len(sc.text) && sc.text[end+1] != '\n' {
			end++
		}
		end++
	}
	return match{i, end, true}
}

// endsValue reports whether an unquoted value ends before position i. A password may contain a separator, so a
// separator ends it only if another setting follows.
func (sc scanner) endsValue(i int) bool {
	c := sc.at(i)
	switch {
	case c == '\n' || c == '\r':
		return true
	case c == '"' || c == '\'':
		next := sc.at(i + 1)
		return next == 0 || isOneOf(next, " \t\r\n") || sc.mode != inValue && isOneOf(next, ",/>}])")
	case (c == ' ' || c == '\t') && (sc.mode != inValue || sc.at(i+1) == '-'):
		return true
	case !isOneOf(c, separators) || isOneOf(sc.at(i-1), separators):
		return false
	}
	name := sc.skip(i, separators)
	end := sc.nameEnd(name)
	if c == ';' && sc.at(end) == ' ' { // ADO.NET has "Initial Catalog=shop"
		end = sc.nameEnd(end + 1)
	}
	return name == len(sc.text) || end > name && sc.at(end) == '='
}

// minTokenLength distinguishes the token in https://TOKEN@host from a user name.
const minTokenLength = 16

// passwordOptions holds the short option with which each of these programs takes a password. It means something else in others.
var passwordOptions = map[string]string{"redis-cli": "-a", "valkey-cli": "-a", "ldapwhoami": "-w", "ldapsearch": "-w", "mongo": "-p", "mongosh": "-p",
	"sqlcmd": "-P", "ipmitool": "-P", "sshpass": "-p", "mosquitto_pub": "-P", "mosquitto_sub": "-P"}

// isPasswordOption reports whether the option at start is the password option of a program earlier in the same command.
func (sc scanner) isPasswordOption(name string, start int) bool {
	const maxCommand = 512 // bytes
	if len(name) != 2 {
		return false
	}
	command := sc.text[max(0, start-maxCommand):start]
	words := strings.FieldsFunc(command[strings.LastIndexAny(command, ";|&\n")+1:], func(r rune) bool { return strings.ContainsRune(" \t\"'=/(`", r) })
	return slices.ContainsFunc(words, func(word string) bool { return passwordOptions[word] == name })
}
