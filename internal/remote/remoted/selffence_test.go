package remoted

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/remote/wire"
)

// fakeSelfFence has a watchdog timeout of 5 s.
type fakeSelfFence struct {
	disks             int
	inherited         bool
	required, renewed atomic.Bool
}

func (f *fakeSelfFence) Disks() int           { return f.disks }
func (*fakeSelfFence) Timeout() time.Duration { return 5 * time.Second }
func (f *fakeSelfFence) Inherited() bool      { return f.inherited }
func (f *fakeSelfFence) RequireLease()        { f.required.Store(true) }

func (f *fakeSelfFence) RenewLease(confirm func() bool, _ time.Duration) {
	if confirm() {
		f.renewed.Store(true)
	}
}

func (n *node) announceWatchdog(timeout string) {
	m, err := cib.ParseElement(fmt.Appendf(nil,
		`<lrmd_command lrmd_op="lrmd_check"><lrmd_calldata><lrmd_op lrmd_watchdog=%q/></lrmd_calldata></lrmd_command>`, timeout))
	if err == nil {
		err = wire.Write(n.conn, 1, m)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func TestHost_RefusesClusterThatItsWatchdogCannotServe(t *testing.T) {
	for _, test := range []struct {
		sbd      SelfFence
		timeout  string
		accepted bool
	}{
		{nil, "0", true}, {nil, "10s", false}, {nil, "-1", false}, {nil, "soon", false},
		{&fakeSelfFence{}, "10s", true}, {&fakeSelfFence{}, "-1", true}, {&fakeSelfFence{}, "6s", false},
		{&fakeSelfFence{disks: 1}, "0", true}, {&fakeSelfFence{disks: 1}, "10s", false},
	} {
		withSelfFence(t, test.sbd, func(b *fixture) {
			n := b.connect()
			defer n.conn.Close()
			n.announceWatchdog(test.timeout)
			synctest.Wait()
			b.host.mu.Lock()
			defer b.host.mu.Unlock()
			if got := b.host.cluster() != nil; got != test.accepted {
				t.Errorf("timeout %s with SBD %v: accepted = %t", test.timeout, test.sbd, got)
			}
			if f, ok := test.sbd.(*fakeSelfFence); ok && f.required.Load() != (test.accepted && test.timeout != "0") {
				t.Errorf("timeout %s with %d disks: lease required = %t", test.timeout, f.disks, f.required.Load())
			}
		})
	}
}

// Pacemaker announces its timeout only after the host has opened a session. Without the announcement, a partitioned
// host would keep running while the cluster assumes that it has reset.
func TestHost_WithSBDOpensSessionOnEachConnection(t *testing.T) {
	withSelfFence(t, &fakeSelfFence{}, func(b *fixture) {
		for range 2 {
			n := b.connect()
			for _, want := range []string{wire.Connect, wire.Destroy} {
				if got := n.next(); !strings.Contains(got, want) {
					t.Errorf("the cluster received %q, want the proxy message %q", got, want)
				}
			}
			n.conn.Close()
		}
	})
}

// answerAsCluster responds to every request with the node information and the CIB.
func (n *node) answerAsCluster(quorate bool, state string) {
	const entry = `<lrm_resource id="r1" class="ocf" provider="pacemaker" type="remote"><lrm_rsc_op id="r1_last_0" operation="start" operation_key="r1_start_0"
 call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>`
	doc := `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/></nodes><resources><primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
<primitive id="f" class="stonith" type="fence_sbd"/><primitive id="job" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>` + entry + `</lrm_resources></lrm></node_state>
<node_state id="r1" uname="r1" remote_node="true" in_ccm="true"><lrm id="r1"><lrm_resources>` + state + `</lrm_resources></lrm></node_state></status></cib>`
	n.answerAfter(fmt.Sprintf(`<message><crm_xml><node uname="r1" have-quorum="%t"/></crm_xml></message>`, quorate),
		`<cib-reply cib_rc="0"><cib_calldata>`+doc+`</cib_calldata></cib-reply>`)
}

func TestHost_RenewsLeaseOnlyWhileHealthy(t *testing.T) {
	job := func(operation string, rc int) string {
		return fmt.Sprintf(`<lrm_resource id="job" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="job_last_0" operation="%[1]s" operation_key="job_%[1]s_0"
 call-id="2" rc-code="%[2]d" op-status="0" interval="0" transition-key="2:1:0:x" transition-magic="0:%[2]d;2:1:0:x"/></lrm_resource>`, operation, rc)
	}
	for _, test := range []struct {
		name          string
		quorate       bool
		state         string
		renewed, idle bool
	}{
		{"nothing runs", true, "", true, true},
		{"resource of an earlier daemon runs", true, job("start", 0), true, false},
		{"no quorum", false, "", false, false},
		{"stop failed", true, job("stop", 1), false, false},
	} {
		sbd := &fakeSelfFence{inherited: true}
		withSelfFence(t, sbd, func(b *fixture) {
			n := b.connect()
			defer n.conn.Close()
			go n.answerAsCluster(test.quorate, test.state)
			time.Sleep(sbd.Timeout()) // virtual time
			if renewed, idle := sbd.renewed.Load(), b.host.Observe().Idle; renewed != test.renewed || idle != test.idle {
				t.Errorf("%s: renewed = %t, idle = %t; want %t, %t", test.name, renewed, idle, test.renewed, test.idle)
			}
		})
	}
}
