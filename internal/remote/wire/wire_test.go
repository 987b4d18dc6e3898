package wire

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// writes is an io.Writer that records each write separately.
type writes [][]byte

func (w *writes) Write(p []byte) (int, error) {
	*w = append(*w, bytes.Clone(p))
	return len(p), nil
}

func TestWrite_SendsHeaderAndTextSeparately(t *testing.T) {
	var w writes
	if err := Write(&w, 7, cib.NewElement("a", "b", "1\n2")); err != nil {
		t.Fatal(err)
	}
	text := `<a b="1&#xA;2"/>` + "\x00"
	want := []byte{0xbd, 0xdb, 0xda, 0xba, 1, 0, 0, 0, 7, 23: 0, 24: byte(40 + len(text)), 28: 40, 36: byte(len(text)), 39: 0}
	if len(w) != 2 || !bytes.Equal(w[0], want) || string(w[1]) != text {
		t.Errorf("writes = %q, want %q and %q", w, want, text)
	}
	e, err := Read(iotest.OneByteReader(bytes.NewReader(slices.Concat(w...))))
	if err != nil || Attr(e, "b") != "1\n2" {
		t.Errorf("Read() = %v, %v, want the message that was written", e, err)
	}
}

func header(order binary.ByteOrder, total, offset, compressed, uncompressed uint32) []byte {
	h := make([]byte, headerSize)
	for at, n := range map[int]uint32{0: magic, 4: version, 24: total, 28: offset, 32: compressed, 36: uncompressed} {
		order.PutUint32(h[at:], n)
	}
	return h
}

func TestRead_FrameVariants(t *testing.T) {
	compressed, err := base64.StdEncoding.DecodeString("QlpoOTFBWSZTWXqbUQQAAALZAEAAUACABzgAIAAxADAgGTIeaIabHi7kinChIPU2ogg=")
	if err != nil {
		t.Fatal(err)
	}
	size, text := uint32(len(compressed)), "<a b=\"c\"/>\x00"
	for name, c := range map[string]struct {
		header []byte
		body   string
		wrong  string
	}{
		"big-endian header":                   {header(binary.BigEndian, 51, 40, 0, 11), text, ""},
		"padding after the header":            {header(binary.LittleEndian, 55, 44, 0, 11), "more" + text, ""},
		"compressed":                          {header(binary.LittleEndian, 40+size, 40, size, 11), string(compressed), ""},
		"compressed and longer than declared": {header(binary.LittleEndian, 40+size, 40, size, 10), string(compressed), "exceeds its declared size"},
		"invalid compressed data":             {header(binary.LittleEndian, 51, 40, 11, 11), text, "decompress message"},
		"text beyond the frame":               {header(binary.LittleEndian, 51, 40, 0, 12), text, "inconsistent lengths"},
		"text in the header":                  {header(binary.LittleEndian, 51, 0, 0, 11), text, "inconsistent lengths"},
		"too large":                           {header(binary.LittleEndian, MaxMessage+1, 40, 0, 11), text, "20 MiB"},
		"truncated":                           {header(binary.LittleEndian, 51, 40, 0, 11), text[:5], "unexpected EOF"},
		"another protocol":                    {bytes.Repeat([]byte("GET "), 10), "", "not a Pacemaker Remote message"},
		"invalid XML":                         {header(binary.LittleEndian, 45, 40, 0, 5), "hello", "not valid XML"},
	} {
		e, err := Read(io.MultiReader(bytes.NewReader(c.header), strings.NewReader(c.body)))
		if c.wrong == "" && (err != nil || Attr(e, "b") != "c") || c.wrong != "" && (err == nil || !strings.Contains(err.Error(), c.wrong)) {
			t.Errorf("%s: Read() = %v, %v, want error %q", name, e, err, c.wrong)
		}
	}
	if err := Write(io.Discard, 1, cib.NewElement("a", "b", strings.Repeat("x", MaxMessage))); !errors.Is(err, ErrTooLarge) {
		t.Errorf("Write() of an oversized message = %v, want ErrTooLarge", err)
	}
}

// The inputs are written as Pacemaker 2.1.5 writes them. One bad value must not break the node's connection.
func TestRead_RepairsUnescapedValues(t *testing.T) {
	for input, want := range map[string]string{
		`é&`: `é&`, `é"`: `é"`, `é" b`: `é" b`, `é<b c="d`: `é<b c="d`, `&quot;é&&amp;&lt;`: `"é&&<`, "Ger\xe4t\x01 \"x\"": `Gert "x"`, `é"/>`: `é"/>`,
		`é&#0;&#x41;&#99999999999;`: `é&#0;A&#99999999999;`,
	} {
		text := `<n lrmd_op="x" out="` + input + `" z="1"><attributes CRM_meta_timeout="20000" x="` + input +
			`"><param name="0day" value="z"/></attributes></n>` + "\x00"
		h := header(binary.LittleEndian, uint32(40+len(text)), 40, 0, uint32(len(text)))
		e, err := Read(io.MultiReader(bytes.NewReader(h), strings.NewReader(text)))
		if err != nil || Attr(e, "out") != want || Attr(e, "z") != "1" || ReadAttrs(e)[1].Value != want {
			t.Errorf("%q: %v, %v, want %q", input, e, err, want)
		}
	}
}

func TestAttrs_PreservesAnyName(t *testing.T) {
	want := []value.Attr{{Name: "a.b-c_1", Value: "1"}, {Name: "7up", Value: "2"}, {Name: "two words", Value: "3"},
		{Name: "x:y", Value: "4"}, {Name: "é", Value: "5"}, {Name: "", Value: "6"}}
	e, err := cib.ParseElement(cib.Line(OpElement(ophistory.Op{Attrs: want})))
	if err != nil || !slices.Equal(ReadAttrs(e), want) {
		t.Errorf("parsed element = %v, %v, want all parameter names preserved", e, err)
	}
}

func TestRead_RandomHeadersDoNotPanic(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		h := header(binary.LittleEndian, r.Uint32N(200), r.Uint32N(100), r.Uint32N(100)*r.Uint32N(2), r.Uint32N(100))
		_, _ = Read(io.MultiReader(bytes.NewReader(h), strings.NewReader(strings.Repeat("x", 200)))) // must not panic
	}
}

func TestResult_EchoesOperationParameters(t *testing.T) {
	order, err := cib.ParseElement([]byte(`<lrmd_command lrmd_op="lrmd_rsc_exec"><lrmd_calldata><lrmd_rsc lrmd_rsc_id="d1" lrmd_rsc_action="monitor"
		lrmd_rsc_userdata_str="3:2:7:10c2fb5e-8b3b-4fcd-9a5c-0e5a4b5b7d3d" lrmd_rsc_interval="10000" lrmd_timeout="20000" lrmd_rsc_start_delay="5">
		<attributes CRM_meta_timeout="20000" ip="::1"><param name="7up" value="a&#10;b"/></attributes></lrmd_rsc></lrmd_calldata></lrmd_command>`))
	if err != nil {
		t.Fatal(err)
	}
	op := ReadOp(Data(order), graph.Resource{ID: "d1"})
	want := []value.Attr{{Name: "CRM_meta_timeout", Value: "20000"}, {Name: "ip", Value: "::1"}, {Name: "7up", Value: "a\nb"}}
	if op.Operation != "monitor" || op.IntervalMS != 10000 || op.TimeoutMS != 20000 || op.StartDelayMS != 5 || !slices.Equal(op.Attrs, want) {
		t.Errorf("ReadOp() = %+v, want the values of the request", op)
	}
	result := Result(ophistory.Result{Op: op, CallID: 21, Outcome: ophistory.Outcome{RC: 7, Stderr: "a\x01b\xff\n", Reason: "gone"}}, false)
	again, err := cib.ParseElement(cib.Line(result))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(ReadAttrs(again), want) || Int(again, "lrmd_exec_rc") != 7 || Int(again, CallID) != 21 ||
		Attr(again, "lrmd_rsc_output") != "ab\n" || Attr(again, "lrmd_rsc_exit_reason") != "gone" || Attr(again, Kind) != "notify" {
		t.Errorf("Result() = %s, want the parameters, exit code, call ID, printable output and reason", cib.Line(result))
	}
}
