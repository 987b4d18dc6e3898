// Package printable escapes the characters in text from users and agents that could control a terminal or spoof
// output: C0 and C1 control characters, Unicode line separators, and bidirectional embeddings, overrides and isolates.
//
// Writer filters all output, but it must pass line breaks through. Code that prints one record per line therefore also
// calls Line.
package printable

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// IsControl reports whether r must be escaped. Tab and newline are not escaped.
func IsControl(r rune) bool {
	return r < ' ' && r != '\t' && r != '\n' || r >= 0x7f && r <= 0x9f || r >= 0x2028 && r <= 0x202e ||
		r >= 0x2066 && r <= 0x2069
}

// Formats of an escaped character. textNotation is valid in a JSON string, and xmlNotation is valid in XML.
const (
	textNotation = `\u%04x`
	xmlNotation  = `&#x%X;`
)

// Text escapes control characters and keeps line breaks.
func Text(text string) string { return escape(text, textNotation) }

// Line escapes control characters and line breaks, so that the text is one line.
func Line(text string) string { return Text(lineBreaks.Replace(text)) }

var lineBreaks = strings.NewReplacer("\n", `\n`, "\r", `\r`)

// Lines applies Line to each element in place, and returns the slice.
func Lines(lines []string) []string {
	for i := range lines {
		lines[i] = Line(lines[i])
	}
	return lines
}

func escape(text, notation string) string {
	var out strings.Builder
	done := 0
	for i := 0; i < len(text); {
		r, size := utf8.DecodeRuneInString(text[i:])
		if r == utf8.RuneError && size == 1 {
			r = rune(text[i]) // a terminal that does not use UTF-8 takes the bytes 0x80 to 0x9f as C1 controls
		}
		if IsControl(r) && !strings.HasPrefix(text[i:], "\r\n") {
			out.WriteString(text[done:i])
			fmt.Fprintf(&out, notation, r)
			done = i + size
		}
		i += size
	}
	if done == 0 {
		return text
	}
	return out.String() + text[done:]
}

// Writer escapes control characters and writes the result to W. It uses character references if the data is an XML
// document, and JSON escapes otherwise, so that parsers of both formats read the original data. A write must not end in
// the middle of a character.
type Writer struct{ W io.Writer }

// Write implements io.Writer.
func (w Writer) Write(data []byte) (int, error) {
	notation := textNotation
	if trimmed := bytes.TrimSpace(data); bytes.HasPrefix(trimmed, []byte("<")) && bytes.HasSuffix(trimmed, []byte(">")) {
		notation = xmlNotation
	}
	if _, err := io.WriteString(w.W, escape(string(data), notation)); err != nil {
		return 0, err
	}
	return len(data), nil
}
