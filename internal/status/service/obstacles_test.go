package service

import (
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
)

func rejects(node string, isWatched bool) api.StartObstacle {
	return api.StartObstacle{Resource: "web", Node: node, Kind: api.ProblemInvalid, IsWatched: isWatched}
}

func TestAssess_ConsidersStartObstacles(t *testing.T) {
	generic := func(node string, isActive bool) api.StartObstacle {
		o := rejects(node, true)
		o.IsGeneric, o.IsActive = true, isActive
		return o
	}
	const atRisk = "web at-risk! if n1 is lost, web cannot start on n2, because its agent rejects its configuration there"
	for name, test := range map[string]struct {
		scenario
		list obstacles
		want string
	}{
		"on the successor": {scenario{}, obstacles{rejects("n2", true)}, atRisk},
		"generic error":    {scenario{}, obstacles{generic("n2", false)}, atRisk},
		"strict agent":     {scenario{}, obstacles{generic("n1", true), generic("n2", false)}, "web up"},
		"where it runs":    {scenario{}, obstacles{rejects("n1", true)}, "web up"},
		"only the doctor knows": {scenario{}, obstacles{rejects("n2", false)},
			"web at-risk if n1 is lost, web cannot start on n2, because its agent rejects its configuration there (as of the last run of 'pcs doctor')"},
		"on a third node":         {scenario{nodes: 3}, obstacles{rejects("n3", true)}, "web up"},
		"clone that already runs": {scenario{resources: clone("c", web())}, obstacles{rejects("n2", true)}, "web up"},
	} {
		if got := summarize(t, Cluster{CIB: test.build(t), StartObstacles: test.list}); got != test.want {
			t.Errorf("%s: verdict = %q, want %q", name, got, test.want)
		}
	}
}

func TestThreats(t *testing.T) {
	const prefix = "'web' will probably be down after this change: "
	exhausted := decisions.NodeAttribute("n2", "fail-count-web#start_0", "INFINITY")
	broken := obstacles{rejects("n2", false)}
	for name, test := range map[string]struct {
		scenario
		list   obstacles
		change decisions.Event
		want   string // the beginning of the finding
	}{
		"healthy":            {scenario{}, nil, standby("n1"), ""},
		"standby":            {scenario{}, broken, standby("n1"), prefix + "web cannot start on n2, because its agent rejects its configuration there (as of"},
		"node stop":          {scenario{}, broken, decisions.NodesStop([]string{"n1"}), prefix + "web cannot start on n2"},
		"the other node":     {scenario{}, broken, standby("n2"), ""},
		"disabled":           {scenario{}, broken, setMeta("web", "target-role", "Stopped"), ""},
		"standby of all":     {scenario{before: events(standby("n2"))}, broken, standby("n1"), ""},
		"earlier failure":    {scenario{before: events(exhausted)}, nil, standby("n1"), prefix + "no node can take over"},
		"peer lost":          {scenario{after: events(decisions.NodeLost("n2"), settle)}, nil, standby("n1"), prefix + "no node can take over"},
		"down already":       {scenario{before: events(standby("n1"), standby("n2"))}, broken, decisions.NodeAttribute("n2", "standby", "off"), ""},
		"a third node helps": {scenario{nodes: 3, before: events(exhausted)}, nil, standby("n1"), ""},
	} {
		before := test.build(t)
		after := before.Copy()
		test.change(after, now)
		got := ""
		for _, f := range Threats(Cluster{CIB: before, Now: now, StartObstacles: test.list}, after) {
			got += f.Statement()
		}
		if !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: threats = %q, want %q", name, got, test.want)
		}
	}
}

func TestWatched_OnlyWebServersWithClientTests(t *testing.T) {
	for name, test := range map[string]struct {
		scenario
		want string
	}{
		"new cluster":      {scenario{}, "web"},
		"upgraded cluster": {scenario{isUpgraded: true}, ""},
		"turned off":       {scenario{after: events(setMeta("vip", "client-test", "none"))}, ""},
		"other agent":      {scenario{resources: primitive("app", "pacemaker:Dummy", meta("app", "client-test", "192.0.2.1:80"))}, ""},
	} {
		doc := test.build(t)
		c, err := model.Unpack(doc.Copy(), now.Unix())
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Watched(c, doc), " "); got != test.want {
			t.Errorf("%s: Watched() = %q, want %q", name, got, test.want)
		}
	}
}

func TestObstaclesOnPath_NamesOnlyPlannedStarts(t *testing.T) {
	doc := scenario{}.build(t)
	standby("n1")(doc, now)
	path, err := decisions.Settle(doc, now.Unix())
	if err != nil {
		t.Fatal(err)
	}
	if got := ObstaclesOnPath(obstacles{rejects("n1", true), rejects("n2", false)}, path); len(got) != 1 || got[0].Node != "n2" {
		t.Errorf("ObstaclesOnPath() = %+v, want only the obstacle on n2", got)
	}
}
