package metadata

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/fuzztest"
)

func FuzzParse(f *testing.F) {
	const metadata = `<?xml version="1.0" encoding="ISO-8859-1"?><!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="a" shortdesc="s"><version>1.1</version><longdesc>caf` + "\xe9" + `</longdesc><parameters>
<parameter name="old" unique="1" required="1"><deprecated><replaced-with name="new"/><desc>d</desc></deprecated></parameter>
<parameter name="new" obsoletes="old" private="1"><content type="select" default="x"><option value="x"/></content></parameter>
<parameter name="action"/></parameters><actions><action name="monitor" interval="10s" role="Master" depth="10"/>
<action name="on" automatic="1" on_target="1"/></actions></resource-agent>`
	for _, name := range []string{"ocf:heartbeat:a", "stonith:fence_a", "systemd:a@b:c"} {
		f.Add(name, []byte(metadata))
	}
	f.Add("lsb:a", []byte("<\x00a\x00/\x00>\x00"))
	f.Fuzz(func(t *testing.T, fullName string, data []byte) {
		name, err := ParseName(fullName)
		if err == nil && name.String() != fullName {
			t.Errorf("ParseName(%q).String() = %q, want the input", fullName, name)
		}
		var a Agent
		fuzztest.LimitAllocation(t, len(data), func() { a, err = Parse(name, data) })
		if err != nil {
			if !errors.Is(err, ErrMetadata) && !errors.Is(err, ErrVersion) {
				t.Errorf("Parse() = %v, want ErrMetadata or ErrVersion", err)
			}
			return
		}
		_, _, _ = a.Unfences(), a.Promotable(), a.ActionNames()
		if ops := a.DefaultOperations(false); !slices.ContainsFunc(ops, func(op Operation) bool { return op.Name == "monitor" && op.Interval != "" }) {
			t.Errorf("DefaultOperations() = %+v, want a monitor with an interval", ops)
		}
	})
}

func TestParse_RepeatedParametersNeedLinearMemory(t *testing.T) {
	data := "<resource-agent><parameters>" + strings.Repeat(`<parameter name="a"/><parameter obsoletes="a"/>`, 3000) +
		"</parameters></resource-agent>"
	fuzztest.LimitAllocation(t, len(data), func() {
		if _, err := Parse(Name{}, []byte(data)); err != nil {
			t.Error(err)
		}
	})
}
