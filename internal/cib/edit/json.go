package edit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf16"
)

// MarshalJSON encodes the pairs as one JSON object, keeping their order.
func (p Pairs) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	b.WriteByte('{')
	for i, pair := range p {
		if i > 0 {
			b.WriteByte(',')
		}
		b.Write(jsonText(pair.Name))
		b.WriteByte(':')
		b.Write(jsonText(pair.Value))
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

// UnmarshalJSON decodes a JSON object into pairs, keeping their order. An empty object yields nil.
func (p *Pairs) UnmarshalJSON(data []byte) error {
	var values map[string]string
	if err := json.Unmarshal(data, &values); err != nil {
		return err
	}
	*p = nil
	d := json.NewDecoder(bytes.NewReader(data))
	_, _ = d.Token() // the opening brace; data is valid, as checked above
	for len(values) > 0 && d.More() {
		name, _ := d.Token()
		value, _ := d.Token()
		text, _ := value.(string)
		*p = append(*p, Pair{Name: name.(string), Value: text})
	}
	return nil
}

// jsonText encodes s as a JSON string without HTML escaping. Encoding a string cannot fail.
func jsonText(s string) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(s)
	return bytes.TrimRight(b.Bytes(), "\n")
}

// JSONLine encodes v as JSON on one line, formatted like the output of pcs (Python's json module). A space follows each
// comma and colon, and non-ASCII characters are escaped.
func JSONLine(v any) string {
	return asciiJSON(compactJSON(v), ", ", ": ")
}

// JSONIndented encodes v as JSON, indented by two spaces per level. Non-ASCII characters are escaped.
func JSONIndented(v any) string {
	var b bytes.Buffer
	if err := json.Indent(&b, compactJSON(v), "", "  "); err != nil {
		panic("edit: generated invalid JSON: " + err.Error())
	}
	return asciiJSON(b.Bytes(), ",", ":")
}

// compactJSON encodes v without HTML escaping. It panics on failure, because callers pass only encodable types.
func compactJSON(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		panic("edit: encode JSON: " + err.Error())
	}
	return bytes.TrimRight(b.Bytes(), "\n")
}

// asciiJSON escapes non-ASCII characters in data, and replaces the commas and colons outside strings.
func asciiJSON(data []byte, comma, colon string) string {
	var b strings.Builder
	inString, escaped := false, false
	for _, r := range string(data) {
		switch {
		case r > 0x7e && r < 0x10000 && r != 0x7f:
			fmt.Fprintf(&b, `\u%04x`, r)
		case r >= 0x10000:
			hi, lo := utf16.EncodeRune(r)
			fmt.Fprintf(&b, `\u%04x\u%04x`, hi, lo)
		case r == ',' && !inString:
			b.WriteString(comma)
		case r == ':' && !inString:
			b.WriteString(colon)
		default:
			b.WriteRune(r)
		}
		if r == '"' && !escaped {
			inString = !inString
		}
		escaped = r == '\\' && !escaped
	}
	return b.String()
}
