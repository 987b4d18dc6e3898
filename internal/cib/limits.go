package cib

import (
	"errors"
	"fmt"
	"unicode/utf8"
)

// ErrInvalid is returned for a request that is malformed, or that would produce an unreadable or unusable CIB.
var ErrInvalid = errors.New("the change is not valid")

// ErrTooLarge is returned for a request that would make the CIB exceed its size limit.
var ErrTooLarge = errors.New("the CIB would become too large")

// invalidError wraps an error so that it also matches ErrInvalid, without changing its text.
type invalidError struct{ error }

func (r invalidError) Unwrap() error        { return r.error }
func (r invalidError) Is(target error) bool { return target == ErrInvalid }

// Invalid returns an error that has the text of err and matches ErrInvalid.
func Invalid(err error) error { return invalidError{err} }

// markInvalid makes err match ErrInvalid, unless it already matches a more specific sentinel error.
func markInvalid(err error) error {
	for _, sentinel := range []error{ErrConflict, ErrNotFound, ErrExists, ErrOlder, ErrPatch} {
		if errors.Is(err, sentinel) {
			return err
		}
	}
	return invalidError{err}
}

// checkSize returns ErrTooLarge if ops have made the CIB too large for Parse. Such a CIB could not be read by the other
// nodes or after a restart. To save time, checkSize prints the CIB only if an estimate exceeds the limit.
func (d *Document) checkSize(ops []Op) error {
	for _, op := range ops {
		d.size += 8*len(op.XML) + 64 // allow for indentation and escaped quotes
	}
	if d.size <= sizeLimit {
		return nil
	}
	if d.size = len(d.Bytes()); d.size > sizeLimit {
		return fmt.Errorf("%w: it would have %d bytes, the limit is %d", ErrTooLarge, d.size, sizeLimit)
	}
	return nil
}

// Limits on the options of resources, fence devices and alerts, which agents receive as environment variables. Linux
// limits each string to MaxString bytes including the terminating NUL (MAX_ARG_STRLEN in execve(2)). It limits all
// strings together to a quarter of the stack size, which is 8 MiB by default.
const (
	MaxString        = 131072
	maxStrings       = 2 << 20
	envOverhead      = len("OCF_RESKEY_CRM_meta_=") + 1 // bytes added to each name and value
	reservedEnvBytes = 64 << 10                         // for the variables that the cluster itself sets
)

// checkAgentLimits returns an error if the change from before to d adds options that are too large to pass to an agent.
// Not even a monitor or stop operation could run for such a resource. before may be nil.
func (d *Document) checkAgentLimits(before *Document) error {
	known := map[string]int{}
	if before != nil {
		known = oversizedOptions(before)
	}
	for what, size := range oversizedOptions(d) {
		if known[what] >= size {
			continue // an existing oversized option must not block other changes
		}
		limit := fmt.Sprintf("%d bytes per option, including its name", MaxString)
		if size > maxStrings-reservedEnvBytes {
			limit = fmt.Sprintf("%d bytes for all options together", maxStrings)
		}
		return fmt.Errorf("%s has %d bytes, so its agent could not be started: Linux allows at most %s. "+
			"Put the text in a file on every node and pass the file name instead", what, size, limit)
	}
	return nil
}

// oversizedOptions returns the sizes of the options that are too large for an agent, keyed by a description.
func oversizedOptions(d *Document) map[string]int {
	found := map[string]int{}
	conf := d.Root().SelectElement("configuration")
	if conf != nil {
		collectOversized(conf, "the configuration", found)
	}
	return found
}

// collectOversized adds the oversized options in e to found and returns the total size of the options in e. owner
// describes the resource, alert or other object that contains e.
func collectOversized(e *Element, owner string, found map[string]int) int {
	switch e.Tag {
	case "nvpair":
		name, value := e.SelectAttrValue("name", ""), e.SelectAttrValue("value", "")
		size := len(name) + len(value)
		if size > MaxString-envOverhead {
			found[fmt.Sprintf("option '%s' of %s", name, owner)] = size
		}
		return size + envOverhead
	case "recipient":
		if size := len(e.SelectAttrValue("value", "")); size > MaxString-envOverhead {
			found["the value of "+describeElement(e)] = size
		}
	}
	if e.SelectAttr("id") != nil && !isSet(e.Tag) {
		owner = describeElement(e)
	}
	size := 0
	for _, t := range e.Child {
		if c, ok := t.(*Element); ok {
			size += collectOversized(c, owner, found)
		}
	}
	if e.Tag == "primitive" && size > maxStrings-reservedEnvBytes {
		found["the option list of "+owner] = size
	}
	return size
}

func isSet(tag string) bool {
	return tag == "instance_attributes" || tag == "meta_attributes" || tag == "utilization" || tag == "cluster_property_set"
}

func describeElement(e *Element) string { return e.Tag + " '" + e.SelectAttrValue("id", "") + "'" }

// CheckChange returns an error if the result of a change could not be stored or used. It rejects characters that XML
// cannot represent, new resource IDs that are too long, and new options that are too large for an agent.
func CheckChange(before, after *Document) error {
	if err := checkXMLText(after.Root()); err != nil {
		return err
	}
	if err := checkNewResourceIDs(before, after); err != nil {
		return err
	}
	return after.checkAgentLimits(before)
}

// checkXMLText returns an error if an attribute value in e cannot be represented in XML. The error omits the value,
// which may be a password.
func checkXMLText(e *Element) error {
	for _, a := range e.Attr {
		problem := DescribeInvalidText(a.Value)
		if problem == "" {
			continue
		}
		what := fmt.Sprintf("the attribute %s of <%s>", a.Key, e.Tag)
		if name := e.SelectAttrValue("name", ""); e.Tag == "nvpair" && a.Key == "value" && DescribeInvalidText(name) == "" {
			what = fmt.Sprintf("the value of '%s'", name)
		}
		return fmt.Errorf("%s has %s", what, problem)
	}
	for _, t := range e.Child {
		if c, ok := t.(*Element); ok {
			if err := checkXMLText(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// DescribeInvalidText describes the first character of text that XML 1.0 cannot represent. It returns "" if there is
// none.
func DescribeInvalidText(text string) string {
	for i, c := range text {
		switch {
		case c == utf8.RuneError:
			if _, size := utf8.DecodeRuneInString(text[i:]); size == 1 {
				return fmt.Sprintf("a byte that is not valid UTF-8 (0x%02x); all text must be compatible with XML. "+
					"Use a terminal or file with UTF-8 encoding", text[i])
			}
		case c < ' ' && c != '\t' && c != '\n' && c != '\r', c == 0xfffe, c == 0xffff:
			return fmt.Sprintf("the control character U+%04X; all text must be compatible with XML, which does not allow it", c)
		}
	}
	return ""
}
