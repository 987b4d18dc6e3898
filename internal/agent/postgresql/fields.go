package postgresql

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
)

// field binds a name in the text of a record or status to a variable. The text is a list of NAME=VALUE words, which
// omits zero values. Unknown names are ignored, so that a later release can add some.
type field struct {
	name string
	to   any
}

func formatFields(fields []field) string {
	var words []string
	for _, f := range fields {
		var text string
		switch v := f.to.(type) {
		case *string:
			text = url.QueryEscape(*v)
		case *[]string:
			escaped := make([]string, len(*v))
			for i, item := range *v {
				escaped[i] = url.QueryEscape(item)
			}
			text = strings.Join(escaped, ",")
		case *bool:
			if *v {
				text = "true"
			}
		case *int64:
			if *v != 0 {
				text = strconv.FormatInt(*v, 10)
			}
		case *wal.LSN:
			if *v != 0 {
				text = v.String()
			}
		case *wal.Timeline:
			if v.ID != 0 {
				text = formatTimeline(*v)
			}
		}
		if text != "" {
			words = append(words, f.name+"="+text)
		}
	}
	return strings.Join(words, " ")
}

func parseFields(text string, fields []field) error {
	for word := range strings.FieldsSeq(text) {
		name, value, ok := strings.Cut(word, "=")
		if !ok {
			return fmt.Errorf("%q is not of the form NAME=VALUE", word)
		}
		for _, f := range fields {
			if f.name == name {
				if err := f.parse(value); err != nil {
					return fmt.Errorf("%q has an invalid value", word)
				}
			}
		}
	}
	return nil
}

func (f field) parse(text string) (err error) {
	switch v := f.to.(type) {
	case *string:
		*v, err = url.QueryUnescape(text)
	case *[]string:
		*v = strings.Split(text, ",")
		for i := 0; i < len(*v) && err == nil; i++ {
			(*v)[i], err = url.QueryUnescape((*v)[i])
		}
	case *bool:
		*v, err = strconv.ParseBool(text)
	case *int64:
		*v, err = strconv.ParseInt(text, 10, 64)
	case *wal.LSN:
		*v, err = wal.ParseLSN(text)
	case *wal.Timeline:
		*v, err = parseTimeline(text)
	}
	return err
}

func formatTimeline(t wal.Timeline) string { return fmt.Sprintf("%d@%s", t.ID, t.Begin) }

func parseTimeline(text string) (wal.Timeline, error) {
	number, position, _ := strings.Cut(text, "@")
	id, err := strconv.ParseUint(number, 10, 32)
	if err != nil {
		return wal.Timeline{}, err
	}
	begin, err := wal.ParseLSN(position)
	return wal.Timeline{ID: uint32(id), Begin: begin}, err
}
