package daemons

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/internal/simhost"
)

// Without fencing, the tolerance is Corosync's from the start of a resource with data until it has stopped.
func TestUnfenced_DataLengthensTheTolerance(t *testing.T) {
	const short = "A silent node is lost after 1s."
	const long = "lost after 6.6s. Corosync's defaults apply, because fencing is disabled and 'db' may have data"
	runScenario(t, layout{members: 2}, func(s *scenario) {
		mayStop := make(chan struct{})
		s.installAgent(serviceAgent, func(p *simhost.Process, cmd simhost.Command) (int, bool) {
			switch cmd.Args[0] {
			case ophistory.Start:
				if token, _ := runCLI(p, "corosync-cmapctl", "-g", "runtime.config.totem.token"); !strings.HasSuffix(token, " 3000") {
					t.Errorf("token timeout at the start on %s = %q, want 3000", p.Host.Name, token)
				}
			case ophistory.Stop:
				select {
				case <-mayStop:
				case <-p.Done():
				}
			}
			return 0, false
		})
		s.awaitOutput("node1", "pcs status --full", short)
		// Without probes, nothing else delays the start until the nodes have received the change.
		file := filepath.Join(s.dir, "cib.xml")
		s.must("node1", "pcs cluster cib "+file, "pcs -f "+file+" resource create db ocf:sim:service",
			"pcs -f "+file+" constraint location add on-1 db node1 0 resource-discovery=never",
			"pcs -f "+file+" constraint location add on-2 db node2 100 resource-discovery=never", "pcs cluster cib-push "+file+" --config")
		s.awaitActive("db", "node2")

		s.cut(s.node("node2"), s.nodes, 2500*time.Millisecond)
		s.awaitSettled()
		s.expectCalls("node2 db start")

		s.must("node2", "pcs resource delete db --no-stop")
		s.awaitOutput("node1", "cibadmin --query", "db_stop_0")
		s.expectOutput("node1", "pcs status --full", long)
		close(mayStop)
		s.awaitOutput("node1", "pcs status --full", short)
	})
}
