package wire

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
)

// Pacemaker stops escaping an attribute value after a non-ASCII letter such as é, and passes on agent output in any
// encoding. Pacemaker's own parser recovers from the resulting invalid XML. This file repairs such XML too, so that one
// bad value does not cause the whole message to be dropped.

var (
	entity = lazyregexp.Of(`^&(?:#([0-9]+)|#x([0-9a-fA-F]+)|amp|lt|gt|quot|apos);`)
	// afterValue matches the text that can follow the closing quote of a value.
	afterValue = lazyregexp.Of(`^(\s+[A-Za-z_][\w.:-]*="|\s*/?>(<|$))`)
)

// repairXML removes invalid characters from a message and escapes its attribute values.
func repairXML(text string) string {
	text = printable(text)
	var b strings.Builder
	for {
		begin := strings.Index(text, `="`)
		if begin < 0 {
			b.WriteString(text)
			return b.String()
		}
		b.WriteString(text[:begin+2])
		text = text[begin+2:]
		end := 0
		for end < len(text) && (text[end] != '"' || !afterValue().MatchString(text[end+1:])) {
			end++
		}
		escape(&b, text[:end])
		text = text[end:]
	}
}

// escape writes an attribute value, escaping the special characters that are not already escaped.
func escape(b *strings.Builder, text string) {
	for i, c := range text {
		switch {
		case c == '"':
			b.WriteString("&quot;")
		case c == '<':
			b.WriteString("&lt;")
		case c == '&' && !startsWithReference(text[i:]):
			b.WriteString("&amp;")
		default:
			b.WriteRune(c)
		}
	}
}

// startsWithReference reports whether text starts with a predefined entity, or with a reference to a
// character that XML allows.
func startsWithReference(text string) bool {
	m := entity().FindStringSubmatch(text)
	if m == nil || m[1]+m[2] == "" {
		return m != nil
	}
	base := 10
	if m[2] != "" {
		base = 16
	}
	code, err := strconv.ParseInt(m[1]+m[2], base, 32)
	return err == nil && utf8.ValidRune(rune(code)) && cib.DescribeInvalidText(string(rune(code))) == ""
}
