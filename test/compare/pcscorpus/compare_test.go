package pcscorpus

import (
	"encoding/json"
	"encoding/xml"
	"io"
	"regexp"
	"sort"
	"strings"

	"gpcs/test/testutil/recordings"
)

// blanks matches a run of spaces and tabs, for the comparison mode "despace".
var blanks = regexp.MustCompile(`[ \t]+`)

// Flags of Python's re module, as stored in the recordings.
const (
	pyIgnoreCase = 2
	pyMultiline  = 8
	pyDotAll     = 16
)

// streamOK reports whether got matches the recorded output of pcs under the check c.
func streamOK(c recordings.Check, got, want string) bool {
	switch c.Mode {
	case "full", "none":
		return got == want
	case "despace":
		return blanks.ReplaceAllString(got, " ") == blanks.ReplaceAllString(want, " ")
	case "start":
		for _, start := range values(c) {
			if strings.HasPrefix(got, start) {
				return true
			}
		}
		return false
	case "regexp":
		flags := ""
		for bit, letter := range map[int]string{pyIgnoreCase: "i", pyMultiline: "m", pyDotAll: "s"} {
			if c.Flags&bit != 0 {
				flags += letter
			}
		}
		pattern := values(c)[0]
		if flags != "" {
			pattern = "(?" + flags + ")" + pattern
		}
		re, err := regexp.Compile(pattern)
		return err == nil && re.MatchString(got)
	}
	return true // the mode "rc-only" ignores the stream
}

// values returns the string or strings in a check's Value.
func values(c recordings.Check) []string {
	var one string
	if json.Unmarshal(c.Value, &one) == nil {
		return []string{one}
	}
	var many []string
	_ = json.Unmarshal(c.Value, &many) // any other JSON value matches nothing
	return many
}

// fileOK reports whether two files are equal. XML files are compared as trees.
func fileOK(got, want string) bool {
	if got == want {
		return true
	}
	if !strings.HasPrefix(strings.TrimSpace(want), "<") {
		return false
	}
	g, gotErr := canonical(got)
	w, wantErr := canonical(want)
	return gotErr == nil && wantErr == nil && g == w
}

// volatile lists the attributes of <cib> that are not part of the configuration.
var volatile = map[string]bool{
	"epoch": true, "num_updates": true, "admin_epoch": true, "cib-last-written": true, "update-origin": true,
	"update-client": true, "update-user": true, "crm_feature_set": true, "have-quorum": true, "dc-uuid": true,
}

// canonical returns a form of an XML text that does not depend on white space, attribute order or volatile attributes.
func canonical(text string) (string, error) {
	var b strings.Builder
	dec := xml.NewDecoder(strings.NewReader(text))
	for {
		token, err := dec.Token()
		if err == io.EOF {
			return b.String(), nil
		}
		if err != nil {
			return "", err
		}
		switch token := token.(type) {
		case xml.StartElement:
			var attrs []string
			for _, a := range token.Attr {
				if token.Name.Local != "cib" || !volatile[a.Name.Local] {
					attrs = append(attrs, a.Name.Local+"="+quoted(a.Value))
				}
			}
			sort.Strings(attrs)
			b.WriteString("<" + token.Name.Local + " " + strings.Join(attrs, " ") + ">")
		case xml.EndElement:
			b.WriteString("</>")
		case xml.CharData:
			b.WriteString(strings.TrimSpace(string(token)))
		}
	}
}

// quoted quotes an attribute's value.
func quoted(v string) string { return `"` + strings.ReplaceAll(v, `"`, "&quot;") + `"` }
