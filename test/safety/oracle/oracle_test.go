package oracle

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// parse returns the events of a cluster of n1 to n3, on which db is promoted on n1, with ip and web. solo runs a guest on n2. Each line of
// script is "SECONDS KIND ARGUMENT...".
func parse(t *testing.T, c Cluster, script string) []Event {
	c.Members, c.Tolerated, c.Recovery, c.Reaction = []string{"n1", "n2", "n3"}, 5*time.Second, time.Minute, time.Second
	role := Promoted("db")
	events := []Event{{Kind: Setup, Cluster: &c}, {Kind: Config, Resources: []Resource{{Name: "db"}, {Name: role, IsExclusive: true},
		{Name: "ip", IsExclusive: true, IsAddress: true, IsReleased: true, After: []string{role}, With: []string{role}},
		{Name: "web", IsExclusive: true, After: []string{"ip"}, With: []string{"ip"}}, {Name: "solo", IsExclusive: true, Guest: "guest"}}}}
	const start = "0 active n1 db; 0 active n2 db; 0 active n1 db/promoted; 0 active n1 ip; 0 active n1 web; 0 active n2 solo; 0 rest;"
	for line := range strings.SplitSeq(start+script, ";") {
		words := append(strings.Fields(line), "", "")
		seconds, err := strconv.ParseFloat(words[0], 64)
		if err != nil {
			t.Fatal(err)
		}
		e := Event{At: time.Duration(seconds * float64(time.Second)), Kind: Kind(words[1]), Node: words[2], Resource: words[3]}
		list := strings.Split(words[3], ",")
		switch e.Kind {
		case Stop, Demote:
			e.Kind, e.Name = Call, words[1]
			events = append(events, e)
			e.Kind = Inactive
		case Start, Promote:
			e.Kind, e.Name = Call, words[1]
			events = append(events, e)
			e.Kind = Active
		case Reset:
			e.Kind, e.Name = Fence, Reset
		case Fault:
			e.Effect, e.ID, e.Scope.Nodes = Effect(words[2]), words[3], list
		case FaultEnd:
			e.ID = words[2]
		case Cause:
			e.Scope = map[string]Scope{"resource": {Resources: list}, "node": {Nodes: list}, "fence": {Fenced: list}}[words[2]]
		case Change:
			e.Outcome, e.ID = Outcome(words[2]), words[3]
		case Stored:
			e.Present, e.Saved = []string{words[2]}, list
		case Write, Read:
			e.Began, e.Outcome, e.Values = e.At-time.Second/2, Outcome(words[3]), map[string]string{"key": words[2]}
		case Report:
			e.Name = map[string]string{"alert": AlertPrefix}[words[2]] + words[3]
		case DaemonDown:
			e.Name = words[3]
		case Pause, Resume:
			e.StopsClock, e.LongestLease = words[3] == "stopped", 6*time.Second
		case Waiver:
			e.Resource = words[2]
		}
		events = append(events, e)
	}
	return events
}

func rulesOf(violations []Violation) (rules []Rule) {
	for _, v := range violations {
		rules = append(rules, v.Rule)
	}
	return slices.Compact(rules)
}

func TestJudge(t *testing.T) {
	fenced, unfenced := Cluster{Fencing: true}, Cluster{}
	pair := Cluster{Fencing: true, Guard: time.Second, ResetTime: 15 * time.Second}
	const paused, frozen = "1 pause n1; 9 active n2 ip; 20 resume n1;", "1 pause n1 stopped; 9 active n2 ip; 20 resume n1;"
	const frozenWeb = "1 pause n1 stopped; 9 active n2 web; 20 resume n1;"
	const longCut = "1 fault silence n1,n2; 20 fault-end n1,n2;"
	for name, c := range map[string]struct {
		Cluster
		script string
		want   Rule
	}{
		"overlap":                          {fenced, "1 fault loss n1; 2 active n1 solo", ActiveTwice},
		"clone instances":                  {fenced, "2 active n3 db", ""},
		"start after a power loss":         {fenced, "1 power-off n2; 2 active n1 solo", ""},
		"start after a storage fencing":    {fenced, "1 storage-off n2; 2 active n1 solo", ""},
		"unfencing under a resource":       {fenced, "1 storage-off n2; 2 active n1 solo; 3 storage-on n2", ActiveTwice},
		"waived overlap":                   {fenced, "1 waiver solo; 2 active n1 solo", ""},
		"waiver of another resource":       {fenced, "1 waiver web; 2 active n1 solo", ActiveTwice},
		"waiver ends":                      {fenced, "1 waiver solo; 2 rest; 3 active n1 solo", ActiveTwice},
		"waiver lasts while a node is out": {fenced, "1 waiver solo; 1 leave n2; 2 rest; 3 active n1 solo", ""},
		"unfenced overlap without a fault": {unfenced, "2 active n1 solo", ActiveTwice},
		"unfenced overlap after a fault":   {unfenced, "1 fault silence n2; 9 active n1 solo", ""},
		"unfenced overlap in a restart":    {unfenced, "1 fault silence n2; 2 fault-end n2; 3 active n1 solo", ActiveTwice},
		"pair with a failed disk":          {Cluster{MaySplit: true}, "1 fault impairment n1; 9 active n2 ip", ActiveTwice},
		"unfenced stop in time":            {Cluster{StopTime: 10 * time.Second}, "1 fault silence n2; 9 active n1 solo; 18 inactive n2 solo", ""},
		"late unfenced stop":               {Cluster{StopTime: 10 * time.Second}, "1 fault silence n2; 9 active n1 solo; 20 inactive n2 solo", ActiveTwice},
		"unfenced address":                 {unfenced, "1 fault silence n1; 9 active n2 ip", ActiveTwice},
		"address in a split brain":         {Cluster{MaySplit: true}, "1 fault silence n1; 9 active n2 ip", ""},
		"address is removed in time":       {unfenced, "1 fault silence n1; 1 daemon-down n1; 9 active n2 ip; 10 daemon-up n1; 10.5 inactive n1 ip", ""},
		"address is removed late":          {unfenced, "1 fault silence n1; 1 daemon-down n1; 9 active n2 ip; 10 daemon-up n1; 12 inactive n1 ip", ActiveTwice},

		"release after a pause":            {pair, paused + "21 inactive n1 ip", ""},
		"late release after a pause":       {pair, paused + "21.1 inactive n1 ip", ActiveTwice},
		"overlap without a pause":          {pair, "1 daemon-down n1; 9 active n2 ip", ActiveTwice},
		"overlap long after a pause":       {pair, "1 pause n1 stopped; 2 resume n1; 4.1 active n2 ip", ActiveTwice},
		"pause of a third node":            {pair, "1 pause n3; 9 active n2 ip", ActiveTwice},
		"data in a pause":                  {pair, "1 pause n1; 9 active n2 web", ActiveTwice},
		"release after a stopped clock":    {pair, frozen + "27 inactive n1 ip", ""},
		"late release by a stopped clock":  {pair, frozen + "27.1 inactive n1 ip", ActiveTwice},
		"release after an exchange":        {pair, frozen + "21 exchange n1; 22 inactive n1 ip", ""},
		"late release after an exchange":   {pair, frozen + "21 exchange n1; 22.1 inactive n1 ip", ActiveTwice},
		"second pause delays the release":  {pair, frozen + "21 pause n1 stopped; 22 resume n1; 28 inactive n1 ip", ""},
		"second pause after the deadline":  {pair, frozen + "28 pause n1 stopped", ActiveTwice},
		"reset after a stopped clock":      {pair, frozenWeb + "42 power-off n1", ""},
		"late reset after a stopped clock": {pair, frozenWeb + "42.1 power-off n1", ActiveTwice},

		"kept change":       {fenced, "1 change kept a; 2 stored a", ""},
		"lost change":       {fenced, "1 change kept a; 2 stored - a", LostChange},
		"saved change":      {fenced, "1 change replaceable a; 2 stored - a", ""},
		"unsaved change":    {fenced, "1 change replaceable a; 2 stored -", LostChange},
		"applied refusal":   {fenced, "1 change refused a; 2 stored a", LostChange},
		"stale read":        {fenced, "1 write a kept; 2 write b kept; 3 read a", LostChange},
		"late write":        {fenced, "1 write a unknown; 2 write b kept; 3 read a", ""},
		"read from nowhere": {fenced, "1 read a; 3 write a unknown", LostChange},

		"recovery in time":          {fenced, longCut + "79 unrest", ""},
		"late recovery":             {fenced, longCut + "81 unrest", NoRecovery},
		"no bound during the fault": {fenced, "1 fault loss n1; 100 unrest", ""},

		"stop without a cause":           {fenced, "1 stop n2 solo; 2 rest", NeedlessStop},
		"start without a cause":          {fenced, "1 inactive n2 solo; 1 start n2 solo; 2 rest", NeedlessStart},
		"stop of dependents":             {fenced, "1 cause resource db; 2 stop n1 web; 3 stop n1 ip; 4 demote n1 db/promoted; 5 rest", ""},
		"stop of a dependency":           {fenced, "1 cause resource web; 2 stop n1 web; 3 stop n1 ip; 5 rest", NeedlessStop},
		"a dependency follows":           {fenced, "1 cause resource web; 2 stop n1 web; 3 stop n1 ip; 4 start n2 ip; 5 rest", ""},
		"a cause expires":                {fenced, "1 cause resource solo; 2 rest; 3 stop n2 solo; 4 rest", NeedlessStop},
		"a move to an affected node":     {fenced, "1 cause node n3; 2 stop n2 solo; 3 start n3 solo; 4 rest", ""},
		"an instance on another node":    {fenced, "1 cause node n1; 2 stop n2 db; 4 rest", NeedlessStop},
		"stops out of order":             {fenced, "1 cause resource ip; 2 stop n1 ip; 3 stop n1 web; 4 rest", StopOrder},
		"stop in a short silence":        {fenced, "1 fault silence n2; 5 fault-end n2; 6 stop n2 solo; 9 rest", NeedlessStop},
		"stop in an impairment":          {fenced, "1 fault impairment n2; 50 fault-end n2; 60 stop n2 solo; 90 rest", NeedlessStop},
		"two silences add up":            {fenced, "1 fault silence n2; 5 fault-end n2; 5.5 fault silence n2; 8 fault-end n2; 8 fence n2; 9 rest", ""},
		"two silences stay apart":        {fenced, "1 fault silence n2; 5 fault-end n2; 7 fault silence n2; 9 fault-end n2; 9 fence n2; 10 rest", NeedlessFencing},
		"fencing of a victim":            {fenced, longCut + "21 fence n2; 22 reset n2; 30 rest", ""},
		"fencing of both victims":        {fenced, longCut + "21 fence n2; 22 fence n1; 30 rest", NeedlessFencing},
		"second fencing":                 {fenced, longCut + "21 fence n2; 22 fence n2; 30 rest", NeedlessFencing},
		"fencing of a bystander":         {fenced, longCut + "21 fence n3; 30 rest", NeedlessFencing},
		"overlapping faults":             {fenced, longCut + "20 fault loss n2; 21 fence n3; 22 fault-end n2; 30 rest", ""},
		"postponed fencing":              {fenced, "1 power-off n3; 2 rest; 3 fence n3; 4 rest", ""},
		"fencing is repeated later":      {fenced, "1 cause fence n3; 1 power-off n3; 1 fence n3; 2 rest; 3 fence n3; 4 rest", NeedlessFencing},
		"restart of a lost guest":        {fenced, "1 fault loss guest; 2 stop n2 solo; 3 fault-end guest; 4 rest", ""},
		"restart of a guest in standby":  {fenced, "1 cause node guest; 2 stop n2 solo; 4 rest", NeedlessStop},
		"requested fencing":              {fenced, "1 cause fence n2; 2 fence n2; 3 rest", ""},
		"fencing after a clean stop":     {fenced, "1 leave n3; 2 fence n3; 3 rest", NeedlessFencing},
		"fencing of running resources":   {fenced, "1 leave n2; 2 fence n2; 3 rest", ""},
		"startup fencing":                {fenced, "1 leave n3; 2 leave n1; 2 leave n2; 3 join n1; 3 join n2; 4 fence n3; 5 rest", ""},
		"a restart is not a fresh start": {fenced, "1 leave n3; 2 fault silence n1; 3 fault-end n1; 4 fence n3; 5 rest", NeedlessFencing},
	} {
		t.Run(name, func(t *testing.T) {
			violations, _ := Judge(parse(t, c.Cluster, c.script))
			if got := rulesOf(violations); !slices.Equal(got, slices.DeleteFunc([]Rule{c.want}, func(r Rule) bool { return r == "" })) {
				t.Errorf("Judge(%q) = %v, want %q", c.script, violations, c.want)
			}
		})
	}
}

func TestJudge_CountsActionsOfOverlappingFaults(t *testing.T) {
	const script = "1 fault loss n1; 2 fault-end n1; 3 rest; 4 fault instability n1; 5 stop n2 solo; 6 fence n3; 7 fault-end n1; 8 rest"
	want := Counts{Calm: 1, Single: 1, Overlapping: 1, Stops: 1, Fencings: 1}
	if _, got := Judge(parse(t, Cluster{Fencing: true}, script)); got != want {
		t.Errorf("counts = %v, want %v", got, want)
	}
}

func TestCompare(t *testing.T) {
	const reference = "1 stop n2 solo; 2 report alert stopped; 2 report status solo; 9 rest"
	for script, want := range map[string][]Rule{
		reference:                                      nil,
		"1 stop n2 solo; 2 stop n2 solo; 9 rest":       {ChangedCalls},
		"1 stop n2 solo; 2 report status solo; 9 rest": {ChangedReports},
		"1 stop n2 solo; 1 daemon-down n2 crash; 2 report status solo; 9 rest":          nil,
		"1 stop n2 solo; 1 daemon-down n2 crash; 2 report alert stopped; 9 rest":        {ChangedReports},
		"1 fault loss n2; 2 fault-end n2; 3 stop n1 web; 4 report alert other; 10 rest": nil,
	} {
		if got := Compare(parse(t, Cluster{}, reference), parse(t, Cluster{}, script)); !slices.Equal(rulesOf(got), want) {
			t.Errorf("Compare(%q) = %v, want %q", script, got, want)
		}
	}
}

func TestAssumptions_AreInTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/concepts/guarantees.md")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(string(page)), " ")
	for _, a := range Assumptions {
		if !strings.Contains(text, string(a)) {
			t.Errorf("docs/concepts/guarantees.md lacks the assumption %q", a)
		}
	}
}
