package postgresql

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

func TestParsePgBouncers(t *testing.T) {
	for value, want := range map[string]string{
		"":                               "",
		"app1, app2:6433 app1:06432":     "app1:6432 app2:6433",
		"192.0.2.1,2001:db8::1":          "192.0.2.1:6432 [2001:db8::1]:6432",
		"[2001:db8::1],[2001:db8::1]:70": "[2001:db8::1]:6432 [2001:db8::1]:70",
	} {
		if got, err := ParsePgBouncers(value); err != nil || strings.Join(got, " ") != want {
			t.Errorf("ParsePgBouncers(%q) = %q, %v, want %q", value, got, err, want)
		}
	}
	for _, value := range []string{"app:", "app:0", "app:65536", ":6432", "/run/postgresql", "user=x", "app'",
		"fe80::1%eth0", "[abc]", "localhost", "127.0.0.1:6432", "::1", "0.0.0.0"} {
		if got, err := ParsePgBouncers(value); err == nil {
			t.Errorf("ParsePgBouncers(%q) = %q, want an error", value, got)
		}
	}
}

// PgBouncer's host stores the password, so it must not open the database, and a new release must not change it.
func TestPgBouncerPassword_IsStableAndSeparate(t *testing.T) {
	key := []byte("key")
	const want = "AFHTDRqKER-mZnHV-cXjlRCdxZdfBqa5xVHyZqwrhbQ"
	if got := PgBouncerPassword(key, "db"); got != want || got == NewPasswords("", key, "db").Wanted {
		t.Errorf("PgBouncerPassword = %q, want %q, which is not the password for replication", got, want)
	}
}

func TestCluster_LikelySuccessor(t *testing.T) {
	streaming := Status{State: Streaming}
	nodes := []Node{{Name: "a", Status: Status{State: Primary}}, {Name: "offline"},
		{Name: "reporting", Status: streaming, IsReporting: true}, {Name: "b", Status: streaming}}
	for _, tt := range []struct {
		isQuorate                bool
		promoted, stopping, want string
	}{
		{true, "b", "a", "b"},
		{true, "", "a", "b"},
		{true, "", "a b", ""},
		{true, "a", "a", ""},
		{false, "", "", ""},
	} {
		c := Cluster{Nodes: nodes, Quorate: tt.isQuorate}
		if got := c.LikelySuccessor("a", tt.promoted, strings.Fields(tt.stopping)); got != tt.want {
			t.Errorf("LikelySuccessor(%+v) = %q", tt, got)
		}
	}
}

func TestPause_Merge(t *testing.T) {
	pause := func(sinceMS int64, pending ...string) Pause {
		return Pause{SinceMS: sinceMS, Node: "n", Pending: pending}
	}
	for _, tt := range []struct{ a, b, want Pause }{
		{Pause{}, pause(1, "x"), pause(1, "x")},
		{pause(1, "x"), pause(1), pause(1)},
		{pause(1, "x", "y"), pause(1, "y", "z"), pause(1, "y")},
		{pause(1), pause(2, "x"), pause(2, "x")},
		{pause(1, "x"), pause(2), pause(2)},
	} {
		if ab, ba := tt.a.Merge(tt.b), tt.b.Merge(tt.a); ab.String() != tt.want.String() || ba.String() != ab.String() {
			t.Errorf("%q and %q merge to %q and to %q, want %q", tt.a, tt.b, ab, ba, tt.want)
		}
	}
}

func TestPause_NextIsLaterAndKeepsPending(t *testing.T) {
	last := Pause{SinceMS: 9000, Node: "a", Pending: []string{"x", "y"}}
	next := last.Next("b", []string{"z", "y"}, time.UnixMilli(1000)) // b's clock is behind
	if got := last.Merge(next); got.Node != "b" || !slices.Equal(got.Pending, []string{"x", "y", "z"}) {
		t.Errorf("the next pause is %q, want b's with x, y and z", got)
	}
}

func TestPause_TimeLeftIsBoundedWithAnyClock(t *testing.T) {
	since := time.UnixMilli(1e12)
	for age, want := range map[time.Duration]time.Duration{
		-time.Hour:  MaxPause - resumeMargin,
		time.Second: MaxPause - resumeMargin - time.Second,
		time.Hour:   minPauseWait,
	} {
		if got := (Pause{SinceMS: since.UnixMilli()}).TimeLeft(since.Add(age)); got != want {
			t.Errorf("TimeLeft at the age %v = %v, want %v", age, got, want)
		}
	}
}

// clusterWithAddress returns a node with the value of PauseAttribute, and with the result of a start of the virtual IP.
func clusterWithAddress(t *testing.T, targetRole, result, pause string) *model.Cluster {
	t.Helper()
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config/>
<nodes><node id="1" uname="a"/></nodes><resources>
<clone id="db-clone"><primitive id="db" class="ocf" provider="gpcs" type="postgresql"/></clone>
<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
<meta_attributes id="m"><nvpair id="r" name="target-role" value="%s"/></meta_attributes></primitive></resources>
<constraints><rsc_colocation id="c" rsc="ip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/></constraints>
</configuration><status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="s"><nvpair id="p" name="%s" value="%s"/></instance_attributes>
</transient_attributes><lrm id="1"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
<lrm_rsc_op id="ip_last_0" operation_key="ip_start_0" operation="start" interval="0" transition-key="1:1:0:x" %s/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`, targetRole, PauseAttribute("db"), pause, result))
	if err != nil {
		t.Fatal(err)
	}
	c, err := model.Unpack(doc, 1)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const addressStarted = `call-id="1" rc-code="0" op-status="0"`

func TestPublishedPause(t *testing.T) {
	pause := Pause{SinceMS: 7, Node: "a", Pending: []string{"[2001:db8::1]:6432", "app:6432"}}
	for value, want := range map[string]Pause{pause.String(): pause, "since=9 pending=app junk": {}} {
		got := PublishedPause(clusterWithAddress(t, "Started", addressStarted, value), "db")
		if got.SinceMS != want.SinceMS || got.Node != want.Node || !slices.Equal(got.Pending, want.Pending) {
			t.Errorf("PublishedPause with %q = %q, want %q", value, got, want)
		}
	}
}

func TestHasNetworkOn(t *testing.T) {
	for _, tt := range []struct {
		targetRole, result, node string
		want                     bool
	}{
		{"Started", addressStarted, "a", true},
		{"Started", addressStarted, "b", false},
		{"Stopped", addressStarted, "b", true},
		{"Started", `call-id="-1" rc-code="193" op-status="-1"`, "a", false},
		{"Started", `call-id="1" rc-code="1" op-status="0"`, "a", false},
	} {
		if got := HasNetworkOn(clusterWithAddress(t, tt.targetRole, tt.result, ""), "db", tt.node); got != tt.want {
			t.Errorf("HasNetworkOn(%+v) = %v", tt, got)
		}
	}
}
