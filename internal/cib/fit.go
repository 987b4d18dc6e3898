package cib

import (
	"errors"
	"fmt"
	"unicode/utf8"
)

// ErrInvalid says that a request cannot be carried out on any document: it is no
// XML, or it would leave a document that nobody could read or make use of.
var ErrInvalid = errors.New("the change is not valid")

// ErrTooLarge says that a request would make the document larger than its limit.
var ErrTooLarge = errors.New("the CIB would become too large")

// refusal is an error of Apply that callers take for ErrInvalid.
type refusal struct{ error }

func (r refusal) Unwrap() error        { return r.error }
func (r refusal) Is(target error) bool { return target == ErrInvalid }

// refused marks an error that has no name of its own as the request's fault.
func refused(err error) error {
	for _, named := range []error{ErrConflict, ErrDenied, ErrNotFound, ErrExists, ErrOlder, ErrPatch} {
		if errors.Is(err, named) {
			return err
		}
	}
	return refusal{err}
}

// fits refuses operations that made the document larger than Parse takes: it
// could be read neither by the other nodes nor after a restart. The printed
// size is only found out where a rough count, by what operations bring, says
// that it may be too much.
func (d *Document) fits(ops []Op) error {
	for _, op := range ops {
		d.size += 8*len(op.XML) + 64 // blanks before deep elements, and quotes that are written out
	}
	if d.size <= sizeLimit {
		return nil
	}
	if d.size = len(d.Bytes()); d.size > sizeLimit {
		return fmt.Errorf("%w: it would have %d bytes, the limit is %d", ErrTooLarge, d.size, sizeLimit)
	}
	return nil
}

// Linux hands a program no string longer than MaxString bytes, with the 0 at its
// end (execve(2), MAX_ARG_STRLEN), and all strings together in a quarter of the
// stack's limit, which is 8 MiB. Options of resources, fence devices and alerts
// become environment variables of agents.
const (
	MaxString   = 131072
	maxStrings  = 2 << 20
	longestName = len("OCF_RESKEY_CRM_meta_=") + 1 // what is written around a name and a value
	spare       = 64 << 10                         // for what the cluster itself tells an agent
)

// handable refuses options that the change from before to d brought in and that
// no agent could be given: not even a monitor or a stop of their resource could
// be run. before may be nil.
func (d *Document) handable(before *Document) error {
	known := map[string]int{}
	if before != nil {
		known = overlong(before)
	}
	for what, size := range overlong(d) {
		if known[what] >= size {
			continue // it was taken over so, and must not keep other changes out
		}
		limit := fmt.Sprintf("no string of more than %d bytes, its name included", MaxString)
		if size > maxStrings-spare {
			limit = fmt.Sprintf("no more than %d bytes altogether", maxStrings)
		}
		return fmt.Errorf("%s has %d bytes, and Linux hands a program %s: its agent could not be run. "+
			"Put the text in a file on all nodes and name that file", what, size, limit)
	}
	return nil
}

// overlong lists what is too long for an agent, with its size.
func overlong(d *Document) map[string]int {
	found := map[string]int{}
	conf := d.Root().SelectElement("configuration")
	if conf != nil {
		overlongIn(conf, "the configuration", found)
	}
	return found
}

// overlongIn returns how many bytes the options in e take together. owner names
// the resource, alert or other object that e belongs to.
func overlongIn(e *Element, owner string, found map[string]int) int {
	switch e.Tag {
	case "nvpair":
		name, value := e.SelectAttrValue("name", ""), e.SelectAttrValue("value", "")
		size := len(name) + len(value)
		if size > MaxString-longestName {
			found[fmt.Sprintf("option '%s' of %s", name, owner)] = size
		}
		return size + longestName
	case "recipient":
		if size := len(e.SelectAttrValue("value", "")); size > MaxString-longestName {
			found["the value of "+named(e)] = size
		}
	}
	if e.SelectAttr("id") != nil && !isSet(e.Tag) {
		owner = named(e)
	}
	size := 0
	for _, t := range e.Child {
		if c, ok := t.(*Element); ok {
			size += overlongIn(c, owner, found)
		}
	}
	if e.Tag == "primitive" && size > maxStrings-spare {
		found["what is set for "+owner] = size
	}
	return size
}

func isSet(tag string) bool {
	return tag == "instance_attributes" || tag == "meta_attributes" || tag == "utilization" || tag == "cluster_property_set"
}

func named(e *Element) string { return e.Tag + " '" + e.SelectAttrValue("id", "") + "'" }

// Fit tells why the outcome of a change could not be kept or made use of, nil
// where it could: XML cannot hold every text, agents cannot be given texts of
// every length.
func Fit(before, after *Document) error {
	if err := writable(after.Root()); err != nil {
		return err
	}
	if err := checkNewResourceIDs(before, after); err != nil {
		return err
	}
	return after.handable(before)
}

// writable looks for text that XML cannot hold. It is not shown: it may be a password.
func writable(e *Element) error {
	for _, a := range e.Attr {
		fault := TextFault(a.Value)
		if fault == "" {
			continue
		}
		what := fmt.Sprintf("the attribute %s of <%s>", a.Key, e.Tag)
		if name := e.SelectAttrValue("name", ""); e.Tag == "nvpair" && a.Key == "value" && TextFault(name) == "" {
			what = fmt.Sprintf("the value of '%s'", name)
		}
		return fmt.Errorf("%s has %s", what, fault)
	}
	for _, t := range e.Child {
		if c, ok := t.(*Element); ok {
			if err := writable(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// TextFault says what in a text XML 1.0 cannot hold, "" where it can hold all of it.
func TextFault(text string) string {
	for i, c := range text {
		switch {
		case c == utf8.RuneError:
			if _, size := utf8.DecodeRuneInString(text[i:]); size == 1 {
				return fmt.Sprintf("a byte that is not UTF-8 (0x%02x); all texts must be compatible with XML, so type it in a "+
					"terminal or save it in a file that uses UTF-8", text[i])
			}
		case c < ' ' && c != '\t' && c != '\n' && c != '\r', c == 0xfffe, c == 0xffff:
			return fmt.Sprintf("the control character U+%04X; all texts must be compatible with XML, which cannot hold it", c)
		}
	}
	return ""
}
