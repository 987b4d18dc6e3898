package postgresql

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql/wal"
)

var (
	parent  = wal.Timeline{ID: 2, Begin: 50}
	current = wal.Timeline{ID: 3, Begin: 100}
)

func standbyAt(timeline wal.Timeline, end wal.LSN) Data {
	return Data{Kind: OfStandby, System: "7", Timeline: timeline, End: end, IsServed: true}
}

func sealed(name string, d Data) Node {
	return Node{Name: name, Online: true, Started: true, Status: Status{State: Waiting, Data: d, Sealed: true, SealedAt: 9}}
}

// failover returns the election on b after the primary a has been fenced. b and c have the same data.
func failover() Election {
	return Election{Candidate: "b", Binding: true, Cluster: Cluster{Quorate: true, Fencing: true, Instances: 3,
		Record: Record{ID: "x", Generation: 9, System: "7", Primary: "a", Timeline: current, Parent: parent, Standbys: []string{"b", "c"}},
		Nodes:  []Node{{Name: "a"}, sealed("b", standbyAt(current, 200)), sealed("c", standbyAt(current, 200))}}}
}

func (e *Election) set(nodes ...Node) {
	for _, n := range nodes {
		e.Nodes[slices.IndexFunc(e.Nodes, func(old Node) bool { return old.Name == n.Name })] = n
	}
}

// withWitness turns the cluster into the nodes a and b with a quorum device.
func (e *Election) withWitness() {
	e.Nodes, e.Instances, e.Quorum, e.Record.Standbys = e.Nodes[:2], 2, Half, []string{"b"}
}

type electionCase struct {
	name   string
	change func(*Election)
	want   Outcome
	reason string
}

func checkElections(t *testing.T, base func() Election, cases []electionCase) {
	t.Helper()
	for _, tt := range cases {
		e := base()
		tt.change(&e)
		if got := e.Decide(); got.Outcome != tt.want || !strings.Contains(got.Reason+got.Source, tt.reason) {
			t.Errorf("%s: verdict %+v, want outcome %d with %q", tt.name, got, tt.want, tt.reason)
		}
	}
}

func TestElection_AfterLossOfPrimary(t *testing.T) {
	const a, b, c = 0, 1, 2
	checkElections(t, failover, []electionCase{
		{"equal standbys", func(*Election) {}, Allowed, ""},
		{"the other standby is behind", func(e *Election) { e.Nodes[c].Status.Data.End = 150 }, Allowed, ""},
		{"the other standby is ahead", func(e *Election) { e.Nodes[c].Status.Data.End = 250 }, Behind, "c"},
		{"it is ahead and stopped", func(e *Election) { e.Nodes[c].Status.Data.End, e.Nodes[c].Status.Data.IsServed = 250, false }, Refused, "c has later commits"},
		{"it is down", func(e *Election) { e.set(Node{Name: "a", Online: true}, Node{Name: "c"}) }, Refused, "only on the last primary a and on c"},
		{"it is down, but not synchronous", func(e *Election) {
			e.set(Node{Name: "a", Online: true}, Node{Name: "c"})
			e.Record.Standbys = []string{"b"}
		}, Allowed, ""},
		{"it has lost its data", func(e *Election) { e.Nodes[c].Status.Data = Data{Kind: Empty} }, Refused, "and on c"},
		{"it has not sealed", func(e *Election) { e.Nodes[c].Status.Sealed = false }, Undecided, ""},
		{"it has sealed under an earlier record", func(e *Election) { e.Nodes[c].Status.SealedAt = 8 }, Undecided, ""},
		{"a forecast needs no seal", func(e *Election) { e.Nodes[c].Status.Sealed, e.Binding = false, false }, Allowed, ""},
		{"the primary ran alone", func(e *Election) { e.Record.Standbys = nil }, Refused, "had no synchronous standby"},
		{"asynchronous", func(e *Election) { e.Record.Standbys, e.Record.Asynchronous = nil, true }, Allowed, ""},
		{"the primary has shut down, and b has its last record", func(e *Election) { e.Record.Standbys, e.Record.Final = nil, 190 }, Allowed, ""},
		{"b lacks that record", func(e *Election) { e.Record.Standbys, e.Record.Final = nil, 200 }, Refused, ""},
		{"the primary has returned", func(e *Election) { e.set(sealed("a", standbyAt(current, 210)), Node{Name: "c"}) }, Behind, "a"},
		{"it has returned with lost data", func(e *Election) { e.set(sealed("a", standbyAt(current, 150)), Node{Name: "c"}) }, Refused, "and on c"},
		{"it is not fenced yet", func(e *Election) { e.Nodes[a].Unclean = true }, Undecided, "not been fenced"},
		{"another node is being promoted", func(e *Election) { e.Nodes[c].Status.State = Promoting }, Undecided, ""},
		{"no quorum", func(e *Election) { e.Quorate = false }, Refused, "quorum"},
		{"no fencing", func(e *Election) { e.Fencing = false }, Refused, "fencing"},
		{"the candidate has the highest position on an old timeline", func(e *Election) { e.Nodes[b].Status.Data = standbyAt(parent, 900) }, Refused, "timeline 3"},
		{"another node has", func(e *Election) { e.Nodes[c].Status.Data = standbyAt(parent, 900) }, Allowed, ""},
		{"the candidate's timeline has only the same ID", func(e *Election) { e.Nodes[b].Status.Data.Timeline.Begin = 90 }, Refused, "timeline 3"},
		{"a node was promoted by hand", func(e *Election) { e.Nodes[c].Status.Data.Timeline.ID = 4 }, Refused, "outside the cluster"},
		{"the candidate was left behind by a forced promotion", func(e *Election) { e.Record.Overrides = 1 }, Refused, ""},
		{"the candidate has another database", func(e *Election) { e.Nodes[b].Status.Data.System = "8" }, Refused, "no complete copy"},
		{"its own promotion was interrupted", func(e *Election) {
			e.Record.Primary, e.Record.IsPending = "b", true
			e.set(sealed("b", standbyAt(parent, 100)), sealed("c", standbyAt(parent, 100)))
		}, Allowed, ""},
		{"another node's promotion was interrupted", func(e *Election) {
			e.set(sealed("b", standbyAt(parent, 100)), sealed("c", standbyAt(parent, 100)))
		}, Refused, "timeline 3"},
		{"forced", func(e *Election) { e.Record.Standbys, e.Nodes[b].Request = nil, ForcePromotion(e.Record) }, Forced, ""},
		{"forced while another node is ahead", func(e *Election) {
			e.Record.Standbys, e.Nodes[b].Request, e.Nodes[c].Status.Data.End = nil, ForcePromotion(e.Record), 250
		}, Forced, "c"},
		{"forced in an earlier outage", func(e *Election) { e.Record.Standbys, e.Nodes[b].Request = nil, ForcePromotion(Record{Generation: 4}) }, Refused, ""},
		{"forced without need", func(e *Election) { e.Nodes[b].Request = ForcePromotion(e.Record) }, Allowed, ""},
		{"forced without fencing", func(e *Election) { e.Fencing, e.Nodes[b].Request = false, ForcePromotion(e.Record) }, Refused, ""},
	})
}

func TestElection_AfterRestoredSnapshot(t *testing.T) {
	never := func(e *Election) { e.Record.Standbys, e.Record.Asynchronous = nil, true }
	checkElections(t, failover, []electionCase{
		{"at the confirmed position", func(e *Election) { e.Record.Confirmed = 200 }, Allowed, ""},
		{"below it", func(e *Election) { e.Record.Confirmed = 201 }, Refused, "had commits up to 0/C9"},
		{"another standby has it", func(e *Election) { e.Record.Confirmed, e.Nodes[2].Status.Data.End = 250, 250 }, Behind, "c"},
		{"the primary lacks it too", func(e *Election) {
			e.set(sealed("a", standbyAt(current, 200)))
			e.Record.Confirmed, e.Candidate = 250, "a"
		}, Refused, "had commits"},
		{"the primary is about to report", func(e *Election) {
			e.Record.Confirmed, e.Nodes[0].Online, e.Nodes[0].Started = 250, true, true
		}, Undecided, ""},
		{"without the record of the shutdown", func(e *Election) { e.Record.Final = 200 }, Refused, "had commits"},
		{"the same, asynchronous", func(e *Election) { never(e); e.Record.Final = 200 }, Refused, "had commits"},
		{"forced", func(e *Election) { e.Record.Final, e.Nodes[1].Request = 200, ForcePromotion(e.Record) }, Forced, ""},
		{"the primary is back before its promotion", func(e *Election) {
			e.Record.Primary = "b"
			e.set(sealed("b", standbyAt(parent, 100)), sealed("c", standbyAt(parent, 100)))
		}, Refused, "timeline 3"},
	})
}

func TestElection_WithBrokenServer(t *testing.T) {
	broken := func(name string, end wal.LSN, standbys ...string) func(*Election) {
		return func(e *Election) {
			n := sealed(name, standbyAt(current, end))
			n.Status.IsBroken, n.Status.Note, n.Status.Data.IsServed, e.Record.Standbys = true, "no start", false, standbys
			e.set(n)
		}
	}
	checkElections(t, failover, []electionCase{
		{"the candidate", broken("b", 200, "b", "c"), Refused, "no start"},
		{"a synchronous standby", broken("c", 200, "b", "c"), Allowed, ""},
		{"a synchronous standby that is ahead", broken("c", 250, "b", "c"), Refused, "c has later commits"},
		{"another standby that is ahead", broken("c", 250, "b"), Allowed, ""},
		{"the primary", broken("a", 250, "b", "c"), Allowed, ""},
		{"a primary that ran alone", broken("a", 250), Refused, "a has later commits"},
	})
}

// A quorum device stores no CIB, so a node that starts alone may have an old record.
func TestElection_WithWitness(t *testing.T) {
	base := func() Election {
		e := failover()
		e.withWitness()
		return e
	}
	checkElections(t, base, []electionCase{
		{"the standby has kept running", func(e *Election) { e.Nodes[1].Status.HasCurrentRecord = true }, Allowed, ""},
		{"the standby starts alone", func(*Election) {}, Refused, "a may have accepted commits"},
		{"the primary starts alone", func(e *Election) { e.Record.Primary, e.Record.Standbys, e.HasSoleClaim = "b", []string{"a"}, true }, Refused, "a may have"},
		{"a primary that ran alone starts alone", func(e *Election) { e.Record.Primary, e.Record.Standbys, e.HasSoleClaim = "b", nil, true }, Allowed, ""},
		{"its record was never acknowledged", func(e *Election) { e.Record.Primary, e.Record.Standbys = "b", nil }, Refused, "a may have"},
		{"the other instance has not compared its copy of the record", func(e *Election) { e.Nodes[0].Online = true }, Refused, "a may have"},
		{"both have started", func(e *Election) { e.set(sealed("a", standbyAt(current, 200))) }, Allowed, ""},
	})
}

func TestElection_FirstPrimary(t *testing.T) {
	first := wal.Timeline{ID: 1}
	primary := Data{Kind: OfPrimary, System: "7", Timeline: current, End: 200,
		Ancestors: AncestorsIn(wal.History{first, parent, current})}
	withStandby := func(timeline wal.Timeline, end wal.LSN) func(*Election) {
		return func(e *Election) { e.set(sealed("a", standbyAt(timeline, end))) }
	}
	unused := Data{Kind: Unused, System: "9", Timeline: wal.Timeline{ID: 1}, End: 900}
	base := func() Election {
		e := failover()
		e.Record = Record{Generation: 9}
		e.set(sealed("a", unused), sealed("b", primary), sealed("c", Data{Kind: Empty}))
		return e
	}
	other := primary
	other.System = "8"
	checkElections(t, base, []electionCase{
		{"the only used database", func(*Election) {}, Allowed, ""},
		{"an unused database", func(e *Election) { e.Candidate = "a" }, Refused, "b has the database"},
		{"only unused databases", func(e *Election) { e.set(sealed("b", unused)); e.Candidate = "a" }, Allowed, ""},
		{"from selects an unused database", func(e *Election) { e.set(sealed("b", unused)); e.From = "b" }, Allowed, ""},
		{"from lacks the data", func(e *Election) { e.From, e.Candidate = "a", "a" }, Refused, "b has a database"},
		{"from gives up no data", func(e *Election) { e.set(sealed("c", other)); e.From = "b" }, Refused, "different databases"},
		{"a node is down", func(e *Election) { e.set(Node{Name: "c"}) }, Refused, "none is running on c"},
		{"that node only votes", func(e *Election) { e.set(Node{Name: "c"}); e.Instances = 2 }, Allowed, ""},
		{"two databases", func(e *Election) { e.set(sealed("c", other)) }, Refused, "different databases"},
		{"two primaries", func(e *Election) { e.set(sealed("c", primary)) }, Refused, "both primaries"},
		{"an equal standby", func(e *Election) { e.set(sealed("a", standbyAt(current, 200))) }, Allowed, ""},
		{"a lagging standby", withStandby(current, 150), Allowed, ""},
		{"a standby at the fork", withStandby(parent, 100), Allowed, ""},
		{"a standby two timelines behind", withStandby(first, 50), Allowed, ""},
		{"a standby past the fork", withStandby(parent, 101), Refused, "may have commits"},
		{"a standby past an earlier fork", withStandby(first, 51), Refused, "may have commits"},
		{"a standby on another branch", withStandby(wal.Timeline{ID: 2, Begin: 40}, 60), Refused, "may have commits"},
		{"another timeline with the same ID", withStandby(wal.Timeline{ID: 3, Begin: 90}, 150), Refused, "may have commits"},
		{"unknown ancestors", func(e *Election) {
			e.set(sealed("a", standbyAt(parent, 60)), sealed("b", standbyAt(current, 200)))
		}, Refused, "may have commits"},
		{"a later standby", func(e *Election) { e.set(sealed("a", standbyAt(current, 300))) }, Refused, "a has later data"},
		{"unreadable data", func(e *Election) { e.set(sealed("c", Data{Kind: Incomplete})) }, Refused, "unreadable"},
	})
}

func TestElection_Promotion(t *testing.T) {
	for _, tt := range []struct {
		name    string
		other   Data
		mode    Mode
		outcome Outcome
		want    string
	}{
		{"the other standby can follow", standbyAt(current, 150), Always, Allowed, "standbys=c "},
		{"commits wait for a rejoin", standbyAt(parent, 900), Always, Allowed, "standbys=a,c "},
		{"the primary continues alone", standbyAt(parent, 900), IfPossible, Allowed, ""},
		{"asynchronous", standbyAt(current, 150), Never, Allowed, "asynchronous=true "},
		{"forced", standbyAt(current, 150), Always, Forced, ""},
	} {
		e := failover()
		e.set(sealed("c", tt.other))
		got := e.Promotion(Verdict{Outcome: tt.outcome}, tt.mode, 4)
		if want := "primary=b " + tt.want + "timeline=4@0/C8 parent=3@0/64 "; !strings.HasPrefix(got.String(), want) || (got.Overrides == 1) != (tt.outcome == Forced) {
			t.Errorf("%s: record %q, want it to begin with %q", tt.name, got, want)
		}
	}
}

func TestElection_Score(t *testing.T) {
	returned := func(e *Election) {
		e.set(sealed("a", standbyAt(current, 200)))
		e.Nodes[0].Status.HasCurrentRecord = true
	}
	for _, tt := range []struct {
		name   string
		change func(*Election)
		want   int
	}{
		{"current", func(*Election) {}, CurrentScore},
		{"behind", func(e *Election) { e.Nodes[2].Status.Data.End = 250 }, BehindScore},
		{"after a failed promotion", func(e *Election) { e.HasFailed = true }, FailedScore},
		{"after a failed fetch", func(e *Election) { e.HasFailed, e.Nodes[2].Status.Data.End = true, 250 }, FailedScore - 5},
		{"lagging", func(e *Election) { e.Nodes[1].Status.Lag = 16 }, LaggingScore},
		{"refused", func(e *Election) { e.Nodes[1].Score, e.Record.Standbys = CurrentScore, nil }, IneligibleScore},
		{"undecided", func(e *Election) { e.Nodes[1].Score, e.Nodes[0].Unclean = CurrentScore, true }, CurrentScore},
		{"the last primary", func(e *Election) { returned(e); e.Candidate = "a" }, PrimaryScore},
		{"the last primary with a full disk", func(e *Election) { returned(e); e.Candidate, e.Nodes[0].Status.IsLowOnSpace = "a", true }, UnsoundScore},
		{"before the last primary has its score", returned, IneligibleScore},
		{"after it has", func(e *Election) { returned(e); e.Nodes[0].Score = PrimaryScore }, CurrentScore},
	} {
		e := failover()
		if tt.change(&e); e.Score(e.Decide(), 16) != tt.want {
			t.Errorf("%s: score %d, want %d", tt.name, e.Score(e.Decide(), 16), tt.want)
		}
	}
}
