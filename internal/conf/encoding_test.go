package conf

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/test/testutil/filetest"
)

// A file is parsed the same way regardless of its encoding and line endings.
func TestParsers_AcceptAllEncodings(t *testing.T) {
	for what, c := range map[string]struct {
		text string
		read func([]byte) (string, error)
	}{
		"corosync.conf": {twoNodes, func(data []byte) (string, error) {
			parsed, err := ParseCorosync(data)
			if err != nil {
				return "", err
			}
			return string(parsed.Bytes()), nil
		}},
		"uidgid": {"uidgid {\n  uid: alice\n  gid: users\n}\n", func(data []byte) (string, error) {
			parsed, err := ParseSections(data)
			if err != nil {
				return "", err
			}
			return parsed.String(), nil
		}},
		"booth.conf": {"# sites\nsite = 192.0.2.1\nsite = 192.0.2.2\nticket = \"web\"\n  expire = 300\n  mode = manual\n", func(data []byte) (string, error) {
			parsed, err := ParseBooth(data)
			if err != nil {
				return "", err
			}
			return string(parsed.Bytes()), nil
		}},
		"/etc/default/sbd": {"# watchdog\nSBD_DEVICE=\"/dev/sdb;/dev/sdc\"\nSBD_DELAY_START=no\nSBD_OPTS=\n", func(data []byte) (string, error) {
			var lines []string
			for _, a := range ParseEnvironment(data) {
				lines = append(lines, a.Name+"="+a.Value)
			}
			return strings.Join(lines, "\n"), nil
		}},
	} {
		want, err := c.read([]byte(c.text))
		if err != nil || want == "" {
			t.Fatalf("%s: %q, %v", what, want, err)
		}
		forms := filetest.EditorVariants(c.text)
		forms["copied from a web page"] = strings.NewReplacer(" = ", "\u00a0=\u00a0", ": ", ":\u00a0").Replace(c.text)
		for how, text := range forms {
			if got, err := c.read([]byte(text)); err != nil || got != want {
				t.Errorf("%s %s: %v\n%s", what, how, err, cmp.Diff(want, got))
			}
		}
	}
}

// The expected values are those that systemd 252 reads from this EnvironmentFile. The exceptions are C, D and W, where
// systemd treats the comment as part of the value.
func TestParseEnvironment_MatchesSystemd(t *testing.T) {
	got := ParseEnvironment([]byte(`# a comment
; another
A=1
 B = 2 
C="a b" # comment
D=5 # seconds
E='x "y"'
F="say \"hi\" \$x \n"
G=back\slash\ z
H=one\
two
I="multi
line"
K="a"b'c'
L=a"b"c
M=yes  
N=
O="/dev/a;/dev/b"	
P=a	b#c
Q = "z"
no equals
R= 'q' 
V=#v
W= # nothing
S='it\'s'
T="open
U=9`))
	var have []string
	for _, a := range got {
		have = append(have, a.Name+"="+a.Value)
	}
	want := []string{"A=1", "B=2", "C=a b", "D=5", `E=x "y"`, `F=say "hi" $x \n`, "G=backslash z", "H=onetwo", "I=multi\nline", "K=ab'c'",
		`L=a"b"c`, "M=yes", "N=", "O=/dev/a;/dev/b", "P=a\tb#c", "Q=z", "R=q", "V=#v", "W=", `S=it\s'`, "T=open\nU=9"}
	if !slices.Equal(have, want) {
		t.Error(cmp.Diff(want, have))
	}
}
