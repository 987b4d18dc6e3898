// Package charset converts files from other editors and systems to the UTF-8 that the parsers expect. It handles
// byte-order marks, UTF-16, foreign line endings, and XML encoding declarations. It does no I/O.
package charset

import (
	"bytes"
	"fmt"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text normalizes the content of a configuration file. It removes a byte-order mark, converts UTF-16 to UTF-8, and
// converts all line endings to "\n".
func Text(data []byte) []byte {
	data, _ = decodeBOM(data)
	if !bytes.ContainsRune(data, '\r') {
		return data
	}
	return bytes.ReplaceAll(bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
}

// XML converts an XML document to UTF-8. It detects the encoding from the byte-order mark, the first characters or the
// declaration (XML 1.0, appendix F). If the declaration names an encoding other than UTF-8, XML removes that name.
func XML(data []byte) ([]byte, error) {
	text, decoded := decodeBOM(data)
	name, from, to := declaredEncoding(text)
	if name == "" || utf8Names[strings.ToLower(name)] {
		return text, nil
	}
	rest := text[to:]
	if !decoded {
		e, err := lookupEncoding(name)
		if err != nil {
			return nil, fmt.Errorf("line 1: unknown encoding %q. Save the file as UTF-8", name)
		}
		if known, _ := htmlindex.Name(e); strings.HasPrefix(known, "utf-16") {
			// The declaration is readable as ASCII, so it is stale: the file has already been converted from UTF-16.
			e = encoding.Nop
		}
		if rest, err = e.NewDecoder().Bytes(rest); err != nil {
			return nil, fmt.Errorf("decode text as %q, the encoding declared in line 1: %w", name, err)
		}
	}
	return append(append([]byte{}, text[:from]...), rest...), nil
}

var utf8Names = map[string]bool{"utf-8": true, "utf8": true}

// decodeBOM removes a byte-order mark and converts UTF-16 to UTF-8. decoded reports whether it did either, in which
// case text is known to be UTF-8.
func decodeBOM(data []byte) (text []byte, decoded bool) {
	withoutBOM := encoding.Nop
	switch { // XML in UTF-16 may lack the mark
	case bytes.HasPrefix(data, []byte("<\x00")):
		withoutBOM = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case bytes.HasPrefix(data, []byte("\x00<")):
		withoutBOM = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(withoutBOM.NewDecoder()), data)
	if err != nil || bytes.Equal(text, data) {
		return data, false
	}
	return text, true
}

// declaredEncoding returns the encoding named in the XML declaration. text[from:to] is the encoding attribute,
// including the whitespace before it.
func declaredEncoding(text []byte) (name string, from, to int) {
	if !bytes.HasPrefix(text, []byte("<?xml")) {
		return "", 0, 0
	}
	end := bytes.Index(text, []byte("?>"))
	if end < 0 {
		return "", 0, 0
	}
	head := string(text[:end])
	at := strings.Index(head, "encoding")
	if at < 0 {
		return "", 0, 0
	}
	value := strings.TrimLeft(head[at+len("encoding"):], " \t\r\n=")
	if value == "" || value[0] != '"' && value[0] != '\'' {
		return "", 0, 0
	}
	name, _, closed := strings.Cut(value[1:], value[:1])
	if !closed {
		return "", 0, 0
	}
	return name, len(strings.TrimRight(head[:at], " \t\r\n")), len(head) - len(value) + len(name) + 2
}

// dosCodePages holds the console code pages, which htmlindex does not know.
var dosCodePages = map[string]encoding.Encoding{"437": charmap.CodePage437, "850": charmap.CodePage850, "852": charmap.CodePage852, "858": charmap.CodePage858}

func lookupEncoding(name string) (encoding.Encoding, error) {
	name = strings.ToLower(name)
	if page := dosCodePages[strings.TrimPrefix(strings.TrimPrefix(name, "ibm"), "cp")]; page != nil {
		return page, nil
	}
	return htmlindex.Get(name)
}
