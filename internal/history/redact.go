package history

import (
	"slices"
	"strings"

	"gpcs/internal/cib/redact"
)

// Masked returns a copy of the record with secrets masked that were not known when it was recorded.
func (r Record) Masked(s *redact.Secrets) Record {
	var replaced []string // pairs of original and masked fields; r.Text quotes the fields
	mask := func(field *string, how func(string) string) {
		if masked := how(*field); masked != *field {
			replaced, *field = append(replaced, *field, masked), masked
		}
	}
	part := func(text string) string {
		if s.MaskWords(text) == redact.Mark { // the value of an attribute
			return redact.Mark
		}
		return s.Command(text)
	}
	if r.Edit != nil {
		e := *r.Edit
		mask(&e.Command, s.Command)
		mask(&e.Reason, s.MaskWords)
		e.Parts = slices.Clone(e.Parts)
		for i, p := range e.Parts {
			e.Parts[i].Old, e.Parts[i].New = part(p.Old), part(p.New)
		}
		r.Edit = &e
	}
	if r.Decision != nil {
		d := *r.Decision
		mask(&d.Trigger, s.Command)
		r.Decision = &d
	}
	if r.Result != nil {
		result := *r.Result
		mask(&result.Why, s.MaskWords)
		result.Output = slices.Clone(result.Output)
		for i, line := range result.Output {
			result.Output[i] = s.MaskWords(line)
		}
		r.Result = &result
	}
	if r.Incident != nil && r.Incident.State != nil {
		entry, state := *r.Incident, *r.Incident.State
		mask(&state.Cause, s.MaskWords)
		mask(&state.Command, s.Command)
		for _, lines := range []*[]string{&state.Actions, &state.Output} {
			*lines = slices.Clone(*lines)
			for i, line := range *lines {
				(*lines)[i] = s.MaskWords(line)
			}
		}
		state.Services = slices.Clone(state.Services)
		for i := range state.Services {
			mask(&state.Services[i].Reason, s.MaskWords)
			mask(&state.Services[i].DownReason, s.MaskWords)
		}
		entry.State, r.Incident = &state, &entry
	}
	if r.Fence != nil {
		f := *r.Fence
		mask(&f.Proof, s.Command)
		mask(&f.Failure, s.MaskWords)
		r.Fence = &f
	}
	r.Text = s.Command(strings.NewReplacer(replaced...).Replace(r.Text))
	return r
}
