package wire

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/test/testutil/fuzztest"
)

func frame(text string) []byte {
	size := uint32(len(text))
	return append(header(binary.LittleEndian, headerSize+size, headerSize, 0, size), text...)
}

// FuzzRead reads a frame. If addHeader is true, the input is the XML text, and gets a valid header.
func FuzzRead(f *testing.F) {
	op := ophistory.Op{Rsc: graph.Resource{ID: "db"}, Operation: "monitor", Attrs: []value.Attr{{Name: "7up", Value: "a\nb"}}}
	for _, m := range []*cib.Element{Hello(1), NewRequest(2, Exec, OpElement(op)), Result(ophistory.Result{Op: op}, true),
		CIBReply(Query(), "client", cibacl.ErrDenied, cib.NewElement("cib")), ToCluster(Request, "1")} {
		f.Add(true, cib.Line(m))
		f.Add(false, frame(string(cib.Line(m))+"\x00"))
	}
	f.Add(true, []byte(`<n out="é"<&#0;" z="1"/>`))
	f.Add(false, append(header(binary.BigEndian, 48, 44, 0, 4), "skip<a/>"...))
	f.Add(false, header(binary.LittleEndian, MaxMessage, headerSize, 0, MaxMessage-headerSize))
	compressed, _ := base64.StdEncoding.DecodeString("QlpoOTFBWSZTWXqbUQQAAALZAEAAUACABzgAIAAxADAgGTIeaIabHi7kinChIPU2ogg=")
	size := uint32(len(compressed))
	f.Add(false, append(header(binary.LittleEndian, headerSize+size, headerSize, size, 11), compressed...))
	f.Fuzz(func(t *testing.T, addHeader bool, input []byte) {
		if addHeader {
			input = frame(string(input))
		}
		justified := len(input)
		if len(input) >= headerSize && binary.LittleEndian.Uint32(input[32:]) != 0 {
			justified += MaxMessage // compressed text may expand up to the limit
		}
		var m *cib.Element
		var err error
		fuzztest.LimitAllocation(t, justified, func() { m, err = Read(bytes.NewReader(input)) })
		if err != nil {
			return
		}
		if op := ReadOp(Data(m), ReadResource(Data(m))); op.IntervalMS < 0 || op.TimeoutMS < 0 || op.StartDelayMS < 0 {
			t.Errorf("ReadOp() = %+v, want no negative time", op)
		}
		_, _ = ReadResult(m), Payload(m)
		_, _ = ParseCIBReply(m)
		// A reply echoes parts of the request, and must be parsable regardless of what the request contained.
		if reply := roundTrip(t, Reply(m, 0)); Attr(reply, Op) != printable(Attr(m, Op)) {
			t.Errorf("the reply has operation %q, want %q", Attr(reply, Op), Attr(m, Op))
		}
	})
}

func roundTrip(t *testing.T, m *cib.Element) *cib.Element {
	var b bytes.Buffer
	if err := Write(&b, 1, m); err != nil {
		t.Fatal(err)
	}
	read, err := Read(&b)
	if err != nil {
		t.Fatalf("Read(%s) = %v", cib.Line(m), err)
	}
	return read
}

// FuzzAgentOutput checks that arbitrary agent output cannot break a connection, whether gpcs or Pacemaker encodes the
// result.
func FuzzAgentOutput(f *testing.F) {
	f.Add("ip", "a\x01b\xff\r\n\t")
	f.Add("two words", `é"<&amp;&#0;&#xD800;]]>`)
	f.Add("xmlns", "\ufffe \u0085")
	f.Fuzz(func(t *testing.T, name, output string) {
		attrs := []value.Attr{{Name: printable(name), Value: printable(output)}}
		sent := ophistory.Result{Op: ophistory.Op{Attrs: attrs}, Outcome: ophistory.Outcome{RC: 7, Stderr: output, Reason: output}}
		got := ReadResult(roundTrip(t, Result(sent, false)))
		if want := printable(output); got.RC != 7 || got.Stderr != want || got.Reason != want || !slices.Equal(got.Op.Attrs, attrs) {
			t.Errorf("ReadResult() = %+v, want output %q and parameters %q", got, want, attrs)
		}
		if strings.Contains(output, `"`) {
			return // an unescaped quote can make the end of the value ambiguous
		}
		unescaped := `<lrmd_notify lrmd_rsc_output="é` + output + `" lrmd_exec_rc="7"/>`
		if m, err := Read(bytes.NewReader(frame(unescaped))); err != nil || ReadResult(m).RC != 7 {
			t.Errorf("Read(%q) = %v, want the result with exit code 7", unescaped, err)
		}
	})
}
