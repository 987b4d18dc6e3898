package service

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
)

// maxValueSize is the largest value buffer that a client may request.
const maxValueSize = 1 << 20

// Flags that select which key changes a cmap tracker is notified of.
const (
	keyDeleted = 1
	keyChanged = 2
	keyAdded   = 4
	keyPrefix  = 8 // the tracked key is a prefix
)

// cmapSession implements the cmap service. Keys are read-only: they are changed in corosync.conf, with pcs commands.
type cmapSession struct {
	Stats bool // the client has selected the statistics map
	// Handle is the last handle issued for an iterator or a tracker.
	Handle       uint64
	Iterators    map[uint64][]Key
	Trackers     map[uint64]tracker
	NotifiedKeys []Key `json:"Known"` // the keys as of the last notification
}

type tracker struct {
	Key    string
	What   uint32
	Client uint64 // the client's own handle for the tracker
}

func (s *cmapSession) keys(now *Facts) []Key {
	if s.Stats {
		return now.Stats
	}
	return now.Keys
}

func (s *cmapSession) Respond(request []byte, now *Facts) Reply {
	switch r := message(request); r.u32(0) {
	case 0, 1, 3: // set, delete, adjust
		return replyWith(errorResponse(r.u32(0), codeAccess, responseHeader))
	case 2:
		return replyWith(s.get(r, now))
	case 4:
		prefix := r.name(16)
		s.Handle++
		s.Iterators[s.Handle] = slices.DeleteFunc(slices.Clone(s.keys(now)), func(k Key) bool { return !strings.HasPrefix(k.Name, prefix) })
		return replyWith(withHandle(4, s.Handle))
	case 5:
		return replyWith(s.next(r.u64(16)))
	case 6:
		if _, open := s.Iterators[r.u64(16)]; !open {
			return replyWith(errorResponse(6, codeBadHandle, responseHeader))
		}
		delete(s.Iterators, r.u64(16))
		return replyWith(newResponse(6, responseHeader))
	case 7:
		if len(s.Trackers) == 0 {
			s.NotifiedKeys = s.keys(now)
		}
		s.Handle++
		s.Trackers[s.Handle] = tracker{Key: r.name(16), What: r.u32(280), Client: r.u64(288)}
		return replyWith(withHandle(7, s.Handle))
	case 8:
		t, on := s.Trackers[r.u64(16)]
		if !on {
			return replyWith(errorResponse(8, codeBadHandle, 32))
		}
		delete(s.Trackers, r.u64(16))
		return replyWith(withHandle(8, t.Client))
	case 9:
		return replyWith(s.selectMap(r.u32(16)))
	}
	return unknownRequest()
}

func withHandle(id uint32, handle uint64) message {
	m := newResponse(id, 32)
	m.put64(24, handle)
	return m
}

// selectMap switches between the configuration map (0) and the statistics map (1).
func (s *cmapSession) selectMap(which uint32) message {
	switch {
	case len(s.Iterators)+len(s.Trackers) > 0:
		return errorResponse(10, codeBusy, responseHeader)
	case which > 1:
		return errorResponse(10, codeNotExist, responseHeader)
	}
	s.Stats = which == 1
	return newResponse(10, responseHeader)
}

func (s *cmapSession) get(r message, now *Facts) message {
	const head = 40
	keys, bufferSize := s.keys(now), r.u64(280)
	i, found := slices.BinarySearchFunc(keys, r.name(16), func(k Key, name string) int { return strings.Compare(k.Name, name) })
	if !found {
		return errorResponse(2, codeNotExist, head)
	}
	valueType, value := encodeValue(keys[i])
	if bufferSize > 0 && bufferSize < uint64(len(value)) || bufferSize > maxValueSize {
		return errorResponse(2, codeInvalid, head)
	}
	m := newResponse(2, head+int(bufferSize))
	m.put64(24, uint64(len(value)))
	m[32] = valueType
	copy(m[head:], value)
	return m
}

func (s *cmapSession) next(handle uint64) message {
	const size = 304
	left, open := s.Iterators[handle]
	switch {
	case !open:
		return errorResponse(5, codeBadHandle, size)
	case len(left) == 0:
		return errorResponse(5, codeNoItems, size)
	}
	s.Iterators[handle] = left[1:]
	valueType, value := encodeValue(left[0])
	m := newResponse(5, size)
	m.putName(24, left[0].Name)
	m.put64(288, uint64(len(value)))
	m[296] = valueType
	return m
}

// Notifications returns an event for each tracked key that was added, deleted or changed.
func (s *cmapSession) Notifications(now *Facts) (events [][]byte) {
	if len(s.Trackers) == 0 {
		return nil
	}
	before, after := s.NotifiedKeys, s.keys(now)
	s.NotifiedKeys = after
	for len(before)+len(after) > 0 {
		switch {
		case len(after) == 0 || len(before) > 0 && before[0].Name < after[0].Name:
			events = append(events, s.changeEvents(keyDeleted, before[0], Key{})...)
			before = before[1:]
		case len(before) == 0 || after[0].Name < before[0].Name:
			events = append(events, s.changeEvents(keyAdded, Key{}, after[0])...)
			after = after[1:]
		default:
			if before[0] != after[0] {
				events = append(events, s.changeEvents(keyChanged, before[0], after[0])...)
			}
			before, after = before[1:], after[1:]
		}
	}
	return events
}

func (s *cmapSession) changeEvents(what uint32, before, after Key) (events [][]byte) {
	const head = 336
	name := max(before.Name, after.Name)
	oldType, old := encodeValue(before)
	valueType, value := encodeValue(after)
	for _, handle := range sortedHandles(s.Trackers) {
		t := s.Trackers[handle]
		if t.What&what == 0 || t.Key != name && (t.What&keyPrefix == 0 || !strings.HasPrefix(name, t.Key)) {
			continue
		}
		m := newResponse(9, head+len(value)+len(old))
		m.put64(24, t.Client)
		m.putName(32, name)
		m.put32(296, what)
		m[304], m[312] = valueType, oldType
		m.put64(320, uint64(len(value)))
		m.put64(328, uint64(len(old)))
		copy(m[head:], value)
		copy(m[head+len(value):], old)
		events = append(events, m)
	}
	return events
}

func sortedHandles(trackers map[uint64]tracker) []uint64 {
	var list []uint64
	for handle := range trackers {
		list = append(list, handle)
	}
	slices.Sort(list)
	return list
}

// valueTypes holds the type names that corosync-cmapctl prints, indexed by type number.
var valueTypes = []string{"", "i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64", "float", "double", "str"}

// encodeValue returns the type number and the binary value of a key. The type of the zero Key is 0.
func encodeValue(k Key) (valueType byte, value []byte) {
	if k == (Key{}) {
		return 0, nil
	}
	valueType = byte(slices.Index(valueTypes, k.Type))
	if k.Type == "str" {
		return valueType, append([]byte(k.Value), 0)
	}
	n, err := strconv.ParseUint(k.Value, 10, 64)
	if err != nil {
		signed, _ := strconv.ParseInt(k.Value, 10, 64)
		n = uint64(signed)
	}
	size := 1 << ((valueType - 1) / 2) // each size has a signed and an unsigned type
	return valueType, binary.LittleEndian.AppendUint64(nil, n)[:size]
}
