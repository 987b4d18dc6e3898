package wire

import (
	"encoding/json"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// failuresAttr is the attribute with which "gpcsd remote" adds failures to a result, as JSON.
const failuresAttr = "gpcs_failures"

// failures holds the fields of the same names in ophistory.Result.
type failures struct {
	Recovered   *ophistory.Result  `json:"recovered,omitempty"`
	Unrecovered []ophistory.Result `json:"unrecovered,omitempty"`
}

func addFailures(m *cib.Element, r ophistory.Result) {
	if r.Recovered != nil || len(r.Unrecovered) > 0 {
		data, _ := json.Marshal(failures{r.Recovered, r.Unrecovered}) // strings and numbers can always be encoded
		m.CreateAttr(failuresAttr, string(data))
	}
}

// ReadFailures sets r.Recovered and r.Unrecovered from the message m. Whatever the remote node claims, they are plain results
// of the resource rsc.
func ReadFailures(m *cib.Element, rsc graph.Resource, r *ophistory.Result) {
	var f failures
	if json.Unmarshal([]byte(Attr(m, failuresAttr)), &f) != nil {
		return
	}
	restrict := func(earlier *ophistory.Result) {
		earlier.Op.Rsc, earlier.Op.Operation = rsc, printable(earlier.Op.Operation)
		earlier.Outcome = ophistory.Outcome{RC: earlier.RC, Status: earlier.Status, Reason: printable(earlier.Reason)}
	}
	if f.Recovered != nil {
		restrict(f.Recovered)
	}
	for i := range f.Unrecovered {
		restrict(&f.Unrecovered[i])
	}
	r.Recovered, r.Unrecovered = f.Recovered, f.Unrecovered
}
