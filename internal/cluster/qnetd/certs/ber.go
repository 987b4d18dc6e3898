package certs

import (
	"bytes"
	"encoding/asn1"
	"errors"
)

// NSS writes PKCS#12 files in BER, with indefinite lengths and constructed strings. Go reads only DER, so this file
// converts BER to DER.

var errBER = errors.New("not a valid PKCS#12 file")

// maxDepth limits the nesting of BER values.
const maxDepth = 32

// Parts of the first two bytes of a BER value; see X.690, section 8.1.
const (
	tagMask          = 0x1f
	constructedBit   = 0x20
	indefiniteLength = 0x80
)

// element is one BER value.
type element struct {
	class, tag  int
	parts       []element // children of a constructed value
	content     []byte    // content of a primitive value
	constructed bool
}

// readBER parses the first value in data, and returns it with the remaining bytes.
func readBER(data []byte, depth int) (e element, rest []byte, err error) {
	if len(data) < 2 || depth > maxDepth || data[0]&tagMask == tagMask { // PKCS#12 does not use multi-byte tags
		return e, nil, errBER
	}
	e = element{class: int(data[0] >> 6), constructed: data[0]&constructedBit != 0, tag: int(data[0] & tagMask)}
	if data[1] == indefiniteLength {
		if !e.constructed {
			return e, nil, errBER
		}
		e.parts, rest, err = readUntilEndOfContents(data[2:], depth+1)
		return e, rest, err
	}
	content, rest, err := cutDefinite(data[1:])
	if err != nil {
		return e, nil, err
	}
	if !e.constructed {
		e.content = content
		return e, rest, nil
	}
	for len(content) > 0 {
		var part element
		part, content, err = readBER(content, depth+1)
		if err != nil {
			return e, nil, err
		}
		e.parts = append(e.parts, part)
	}
	return e, rest, nil
}

// readUntilEndOfContents parses the children of a value with an indefinite length. Two zero bytes end them.
func readUntilEndOfContents(data []byte, depth int) (parts []element, rest []byte, err error) {
	for !bytes.HasPrefix(data, []byte{0, 0}) {
		var part element
		part, data, err = readBER(data, depth)
		if err != nil {
			return nil, nil, err
		}
		parts = append(parts, part)
	}
	return parts, data[2:], nil
}

// cutDefinite reads the definite length with which data begins, and returns that many bytes and the bytes after them.
func cutDefinite(data []byte) (content, rest []byte, err error) {
	length, data := uint64(data[0]), data[1:]
	if length > indefiniteLength { // the long form: the lower bits count the bytes of the length
		size := int(length - indefiniteLength)
		if size > 4 || size > len(data) {
			return nil, nil, errBER
		}
		length = 0
		for _, b := range data[:size] {
			length = length<<8 | uint64(b)
		}
		data = data[size:]
	}
	if length > uint64(len(data)) {
		return nil, nil, errBER
	}
	return data[:length], data[length:], nil
}

// joined returns the concatenated content of a constructed string.
func (e element) joined() []byte {
	out := e.content
	for _, part := range e.parts {
		out = append(out, part.joined()...)
	}
	return out
}

// der encodes the value with definite lengths and primitive strings.
func (e element) der() ([]byte, error) {
	value := asn1.RawValue{Class: e.class, Tag: e.tag}
	isString := e.class == asn1.ClassUniversal && e.tag == asn1.TagOctetString
	if !e.constructed || isString {
		value.Bytes = e.joined()
		return asn1.Marshal(value)
	}
	value.IsCompound = true
	for i, part := range e.parts {
		if e.isEncryptedContent(i) {
			part = element{class: part.class, tag: part.tag, content: part.joined()}
		}
		text, err := part.der()
		if err != nil {
			return nil, err
		}
		value.Bytes = append(value.Bytes, text...)
	}
	return asn1.Marshal(value)
}

// isEncryptedContent reports whether e.parts[i] is the third field of an EncryptedContentInfo, in constructed form.
// That field is an implicitly tagged string, recognizable only by its position.
func (e element) isEncryptedContent(i int) bool {
	if i != 2 || e.parts[0].tag != asn1.TagOID {
		return false
	}
	return e.parts[i].constructed && e.parts[i].class == asn1.ClassContextSpecific
}

// berToDER converts the first BER value in data to DER.
func berToDER(data []byte) ([]byte, error) {
	e, _, err := readBER(data, 0)
	if err != nil {
		return nil, err
	}
	return e.der()
}
