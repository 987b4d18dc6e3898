package api

import "strings"

// Finding is a problem that a daemon has found. Package status/finding turns it into the form that commands show.
type Finding struct {
	// Code is a code of "pcs doctor". It is "" for a warning that has no code of its own.
	Code     string   `json:"code,omitempty"`
	Nodes    []string `json:"nodes,omitempty"`
	Resource string   `json:"resource,omitempty"`
	Text     string   `json:"text"`
	Fix      string   `json:"fix,omitempty"` // "" if Text includes it
	// From is the member that has found the problem, or "" if it is the node that reports it.
	From string `json:"from,omitempty"`
}

// CodeLinkDown is finding.LinkDown, for package cluster, which cannot import that package.
const CodeLinkDown = "link-down"

// Warnings returns a finding without a code for each text that is not empty.
func Warnings(texts ...string) (list []Finding) {
	for _, text := range texts {
		if text != "" {
			list = append(list, Finding{Text: text})
		}
	}
	return list
}

// Texts returns the Text of each finding.
func Texts(list []Finding) (texts []string) {
	for _, f := range list {
		texts = append(texts, f.Text)
	}
	return texts
}

// Warn adds findings to Findings, and their texts to Warnings.
func (s *State) Warn(list ...Finding) {
	s.Findings, s.Warnings = append(s.Findings, list...), append(s.Warnings, Texts(list)...)
}

// AllFindings returns Findings. For the state of release 0.5 or older, as in a saved report, it converts Warnings.
func (s *State) AllFindings() []Finding {
	if s.Findings != nil {
		return s.Findings
	}
	list := Warnings(s.Warnings...)
	for at, f := range list {
		for _, m := range s.View.Members {
			if strings.HasPrefix(f.Text, "On "+m.Name+": ") {
				list[at].From = m.Name
			}
		}
	}
	return list
}
