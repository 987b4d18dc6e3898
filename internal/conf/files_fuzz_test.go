package conf

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/fuzztest"
)

// FuzzBooth checks that a configuration round-trips through printing and parsing, before and after a valid ticket is
// added.
func FuzzBooth(f *testing.F) {
	f.Add([]byte("site = 10.0.0.1\narbitrator='10.0.0.3' # comment\nticket = \"a\"\n  expire = 60\nport = 9929\n"), "timeout", "5")
	f.Add([]byte("\xef\xbb\xbfauthfile = \"\"\r\nticket = 'a\"b'\r\nx = \" it's \"\r\n"), "before-acquire-handler", `/bin/check "a b"`)
	f.Add([]byte("ticket = __defaults__\nretries = 99999999999999999999\n"), "weights", "1\nsite = 10.0.0.9")
	f.Add([]byte(""), "a=b", `'"`)
	f.Fuzz(func(t *testing.T, data []byte, option, value string) {
		var b *Booth
		var err error
		fuzztest.LimitAllocation(t, len(data), func() { b, err = ParseBooth(data) })
		if err != nil {
			return
		}
		_, _ = b.TimingWarnings(), b.Authfile()
		// The parser treats a no-break space as a space.
		options := map[string]string{option: strings.ReplaceAll(value, "\u00a0", " ")}
		if !b.ValidateAddTicket("new", options, true).Failed() {
			b.AddTicket("new", options)
		}
		if again, err := ParseBooth(b.Bytes()); err != nil || !reflect.DeepEqual(again, b) {
			t.Errorf("ParseBooth(%q) = %+v, %v, want %+v", b.Bytes(), again, err, b)
		}
	})
}

// FuzzEnvironment checks that parsed values round-trip through quoting, and that SBD settings that pass
// validation produce a file with the given devices.
func FuzzEnvironment(f *testing.F) {
	f.Add([]byte("# c\nA=\"a\\\"b\"'c' d \\\n e # f\n;g\nSBD_OPTS=\"-n x -PP -d /a -S1\"\n"), "yes", "/dev/disk/by-label/a\\x20b")
	f.Add([]byte("\xff\xfeA\x00=\x00'\x00"), "'", "/dev/sda")
	f.Add([]byte("uidgid {\n uid: 1\n}\n"), "no\nSBD_STARTMODE=clean", "/dev/sda")
	f.Add([]byte("SBD_OPTS=-\nSBD_DEVICE=/a, /b;;"), "no", `/dev/a";/dev/b`)
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	f.Fuzz(func(t *testing.T, data []byte, delay, device string) {
		var attrs []Attr
		fuzztest.LimitAllocation(t, len(data), func() { attrs = ParseEnvironment(data) })
		for _, a := range attrs {
			line := `A="` + quote.Replace(a.Value) + "\"\nB=1\n"
			if got := ParseEnvironment([]byte(line)); !slices.Equal(got, []Attr{{"A", a.Value}, {"B", "1"}}) {
				t.Errorf("ParseEnvironment(%q) = %q, want the value %q", line, got, a.Value)
			}
		}
		_ = WithoutEffect(attrs)
		_, _ = ParseUsers(data)

		s := SBD{Options: map[string]string{"SBD_DELAY_START": delay}, Devices: []string{device}}
		if s.Validate([]string{"node1"}, true).Failed() {
			return
		}
		got := ParseEnvironment(s.File("node1"))
		if len(got) != 7 || got[1].Name != "SBD_DEVICE" || !slices.Equal(SBDDisks(got[1].Value), s.Devices) {
			t.Errorf("ParseEnvironment(%q) = %q, want 7 settings and the device %q", s.File("node1"), got, device)
		}
	})
}
