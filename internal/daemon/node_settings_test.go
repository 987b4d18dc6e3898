package daemon

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/test/testutil/wait"
)

func TestDaemon_AppliesStartState(t *testing.T) {
	n, _, _, allow := newBusyNode(t)
	allow()
	for _, test := range []struct {
		state  string
		starts bool
	}{{"standby", false}, {"default", false}, {"online", true}} {
		n.mustDo("stop")
		n.write(n.root.Join("/etc/default/pacemaker"), "PCMK_node_start_state="+test.state+"\n")
		n.mustDo("start")
		i := n.current()
		wait.Until(t, "the start state to settle", func() bool { return i.resources.executor.Joined() && !i.resources.record.startState.Pending() })
		must(t, n.Idle(n.context()))
		history := cib.History(i.cluster.Document(), "1", "slow")
		if history == nil {
			t.Fatalf("start state %s: the resource was not probed", test.state)
		}
		// If the resource was started and then stopped, its last recorded operation is a stop.
		if last := cib.Value(history.FindElement("lrm_rsc_op[@id='slow_last_0']"), "operation"); (last != "monitor") != test.starts {
			t.Errorf("start state %s: last operation = %s, want a start: %v", test.state, last, test.starts)
		}
	}
}
