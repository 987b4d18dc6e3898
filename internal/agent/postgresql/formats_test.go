package postgresql

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/cib/trait"
	"gpcs/internal/conf"
)

// The CIB and the nodes' disks store records, so their text must stay readable.
func TestRecord_Text(t *testing.T) {
	const text = "primary=a+b%27 standbys=c%2Cd,e asynchronous=true timeline=3@0/64 parent=2@0/32 final=1/2 system=7 port=5432 overrides=1 generation=9 id=x"
	want := Record{ID: "x", Generation: 9, Overrides: 1, System: "7", Port: 5432, Primary: "a b'", Timeline: current, Parent: parent,
		Standbys: []string{"c,d", "e"}, Asynchronous: true, Final: 1<<32 | 2}
	if got, err := ParseRecord(text + " later=field"); err != nil || !cmp.Equal(got, want) || want.String() != text {
		t.Errorf("ParseRecord = %+v, %v, and String = %q", got, err, want)
	}
	for _, damaged := range []string{"primary", "timeline=3", "generation=x", "final=12"} {
		if _, err := ParseRecord(damaged); err == nil {
			t.Errorf("ParseRecord(%q) succeeded", damaged)
		}
	}
}

func TestRecord_Supersedes(t *testing.T) {
	own := Record{ID: "x", Generation: 9, Timeline: current}
	for _, tt := range []struct {
		inCIB Record
		want  bool
	}{
		{Record{}, true},
		{Record{ID: "x", Generation: 8, Timeline: current}, true},
		{Record{ID: "x", Generation: 12, Timeline: parent}, true},
		{Record{ID: "x", Generation: 8, Timeline: wal.Timeline{ID: current.ID + 1}, Parent: parent, IsPending: true}, true},
		{Record{ID: "x", Generation: 10, Timeline: wal.Timeline{ID: current.ID + 1}, Parent: current, IsPending: true}, false},
		{own, false},
		{Record{ID: "x", Generation: 3, Timeline: parent, Overrides: 1}, false},
		{Record{ID: "new"}, false},
	} {
		if own.Supersedes(tt.inCIB) != tt.want {
			t.Errorf("Supersedes(%q) = %t", tt.inCIB, !tt.want)
		}
	}
}

func TestStatus_Text(t *testing.T) {
	s := Status{State: Stuck, Lag: 32, Sealed: true, SealedAt: 9, Data: standbyAt(current, 200), Note: "a note=with\nstate=primary"}
	s.Data.Ancestors = "1@0/0,2@0/32"
	want := s
	if want.Note = "a note=with state=primary"; ParseStatus(s.String()) != want {
		t.Errorf("ParseStatus(%q) = %+v", s, ParseStatus(s.String()))
	}
}

func TestRoundLag_KeepsSideOfLimit(t *testing.T) {
	for _, limit := range []Size{1, 3, 16, 100} {
		values := map[Size]bool{}
		for lag := range Size(1000) {
			got := RoundLag(lag.Bytes()+1000, limit)
			if values[got] = true; got > lag || (got >= limit) != (lag >= limit) || lag > 2*got+1 {
				t.Fatalf("RoundLag(%v, %v) = %v", lag, limit, got)
			}
		}
		if len(values) > 12 {
			t.Errorf("limit %v: %d different values, want few", limit, len(values))
		}
	}
}

func TestParseParams(t *testing.T) {
	agent, err := metadata.Parse(metadata.Name(trait.PostgreSQL), []byte(Metadata))
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name, value string
		isValid     bool
	}{
		{"max_lag", "1GB", true}, {"max_lag", "16", false}, {"max_lag", "0MB", false}, {"max_wal_keep", "2048TB", false},
		{"synchronous", "never", true}, {"synchronous", "on", false}, {"pgdata", "data", false}, {"bindir", "/a\nb", false},
		{"replication_password", "", true}, {"replication_password", "a\nb", false}, {"replication_password", `a':\b`, true},
	} {
		values := map[string]string{"replication_password": "secret", tt.name: tt.value}
		var read int
		_, err := ParseParams(func(name string) string { read++; return values[name] })
		if (err == nil) != tt.isValid || tt.isValid && read < len(agent.Parameters) {
			t.Errorf("%s=%q: error %v after reading %d parameters, want valid = %t", tt.name, tt.value, err, read, tt.isValid)
		}
	}
}

func TestQuorumRuleOf(t *testing.T) {
	for options, want := range map[string]QuorumRule{
		"": Majority, "two_node: 1": Half, "auto_tie_breaker: 1": Half, "last_man_standing: 1": Any,
		"device {\nmodel: net\nnet {\nalgorithm: ffsplit\n}\n}": Half, "device {\nmodel: net\nnet {\nalgorithm: lms\n}\n}": Any,
	} {
		c, err := conf.ParseCorosync([]byte("nodelist {\nnode {\nnodeid: 1\n}\nnode {\nnodeid: 2\n}\n}\nquorum {\n" + options + "\n}\n"))
		if err != nil || QuorumRuleOf(c) != want {
			t.Errorf("%q: error %v, or a rule other than %d", options, err, want)
		}
	}
}
