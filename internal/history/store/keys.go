package store

import (
	"bytes"
	"encoding/json"
	"slices"

	"gpcs/internal/history"
)

// The index finds records by keys, which are hashes taken from a record's JSON without decoding it. A lookup can return
// false positives but no false negatives, so callers must check the decoded records.
//
// Keys are stored on disk. If you change how they are computed, change indexField.

// wordKeys calls yield with the key of each word in a line until yield returns false. It skips field names, numbers
// and the ID of the record's view.
func wordKeys(line []byte, yield func(key uint32) bool) {
	for i := 0; i < len(line); i++ {
		if !wordBytes[line[i]] {
			continue
		}
		start := i
		for i < len(line) && wordBytes[line[i]] {
			i++
		}
		isFieldName := i+1 < len(line) && line[i] == '"' && line[i+1] == ':' && string(line[start:i]) != undoesField
		if isFieldName || line[start] <= '9' && isNumber(line[start:i]) ||
			line[start] == 'v' && bytes.HasSuffix(line[:start], []byte(`"view":"`)) {
			continue
		}
		if !yield(hash(stem(line[start:i]))) {
			return
		}
	}
}

// undoesField is the only field name that is indexed. It marks the changes that revert others.
const undoesField = "undoes"

var wordBytes = func() (table [256]bool) {
	for _, c := range "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-" {
		table[c] = true
	}
	return table
}()

func isNumber(word []byte) bool {
	return !slices.ContainsFunc(word, func(c byte) bool { return c > '9' })
}

// stem truncates a word at its first dot, or at its second dot if it may be a transition ID. As a result, a short ID
// has the same key as the full ID, and an action has the same key as its transition.
func stem(word []byte) []byte {
	dot := bytes.IndexByte(word, '.')
	if dot < 0 {
		return word
	}
	if word[0] != 't' {
		return word[:dot]
	}
	if next := bytes.IndexByte(word[dot+1:], '.'); next >= 0 {
		return word[:dot+1+next]
	}
	return word
}

// hash returns the 32-bit FNV-1a hash of data.
func hash(data []byte) uint32 {
	sum := uint32(2166136261)
	for _, c := range data {
		sum = (sum ^ uint32(c)) * 16777619
	}
	return sum
}

// keySet is a sorted list of word keys. A record matches if it has one of them. Every record matches a nil set.
type keySet []uint32

// keysOf returns the index keys for finding the records that contain any of the names. Other records may match too.
func keysOf(names ...string) keySet {
	var set keySet
	for _, name := range names {
		before := len(set)
		wordKeys([]byte(name), func(key uint32) bool { set = append(set, key); return false })
		if len(set) == before { // the name has no indexed word
			return nil
		}
	}
	slices.Sort(set)
	return slices.Compact(set)
}

func (s keySet) matchesLine(line []byte) bool {
	found := s == nil
	if !found {
		wordKeys(line, func(key uint32) bool { _, found = slices.BinarySearch(s, key); return !found })
	}
	return found
}

// intersects reports whether a block with these sorted keys may hold a matching record.
func (s keySet) intersects(keys []uint32) bool {
	if s == nil {
		return true
	}
	for len(s) > 0 && len(keys) > 0 {
		switch {
		case s[0] < keys[0]:
			s = s[1:]
		case s[0] > keys[0]:
			keys = keys[1:]
		default:
			return true
		}
	}
	return false
}

// subject identifies an entity whose state is changed by records: a resource on a node, the membership of a node, or
// the configuration. The upper 32 bits are the topic, such as the resource. The lower 32 bits identify the instance and
// the node.
type subject uint64

func newSubject(topic uint32, instance, node []byte) subject {
	return subject(topic)<<32 | subject(hash(instance)*31+hash(node))
}

func (s subject) topic() uint32 { return uint32(s >> 32) }

// Topics other than resources. Their names contain a space, so they cannot collide with a resource ID.
var (
	membershipTopic    = hash([]byte(" membership"))
	configurationTopic = hash([]byte(" configuration"))
)

// resourceTopic returns the topic of a resource. All instances of a clone have the same topic.
func resourceTopic(instance []byte) uint32 {
	name, _, _ := bytes.Cut(instance, []byte(":"))
	return hash(name)
}

// appendSubjects appends the subjects of the record in a line.
func appendSubjects(list []subject, line []byte) []subject {
	switch history.Kind(field(line, `"kind":`)) {
	case history.Action:
		resource := field(line, `"resource":`)
		return append(list, newSubject(resourceTopic(resource), resource, field(line, `"node":`)))
	case history.Change:
		return append(list, newSubject(configurationTopic, nil, nil))
	case history.View:
		var view history.Members
		_ = json.Unmarshal(line, &view) // a damaged line names no nodes
		for _, node := range slices.Concat(view.Joined, view.Gone, []string{""}) {
			list = append(list, newSubject(membershipTopic, nil, []byte(node)))
		}
	}
	return list
}

// field returns the raw, unquoted value of the first JSON field with the given name. name must include its quotes, so
// that it cannot match inside a JSON string, where quotes are escaped.
func field(line []byte, name string) []byte {
	_, value, _ := bytes.Cut(line, []byte(name))
	value = bytes.TrimLeft(value, ` `)
	value = bytes.TrimPrefix(value, []byte(`"`))
	if end := slices.IndexFunc(value, func(c byte) bool { return c == '"' || c == ',' || c == '}' }); end >= 0 {
		return value[:end]
	}
	return value
}

// timeOf returns the time of the record in a line in milliseconds, or 0 if the line is not a record.
func timeOf(line []byte) (ms int64) {
	for _, digit := range field(line, `"at":`) {
		if digit < '0' || digit > '9' {
			break
		}
		ms = ms*10 + int64(digit-'0')
	}
	return ms
}

// isGap reports whether a line records a gap.
func isGap(line []byte) bool { return bytes.HasPrefix(line, []byte(`{"gap":`)) }
