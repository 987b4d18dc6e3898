package e2e

import (
	"fmt"
	"testing"

	"gpcs/test/internal/failover"
)

// backgroundServer is a server that a test runs on a node, because the sandbox's init does not start it.
type backgroundServer struct {
	name string // of its log in /var/log and its PID file
	node string
	port int
}

func qnetdOn(node string) backgroundServer { return backgroundServer{"qnetd", node, 5403} }

func remoteOn(node string) backgroundServer { return backgroundServer{"remote", node, 3121} }

func (s backgroundServer) pidFile() string { return "/run/" + s.name + "-test.pid" }

// start runs a command and waits until its process listens on the port.
func (s backgroundServer) start(t *testing.T, c *failover.Cluster, command string) {
	t.Helper()
	log := "/var/log/" + s.name + ".log"
	sh(t, c, s.node, fmt.Sprintf("setsid %s >>%s 2>&1 </dev/null & echo $! >%s", command, log, s.pidFile()))
	eventually(t, func() error {
		_, err := c.Sh(s.node, fmt.Sprintf(`ss -Hltnp sport = :%d | grep -q "pid=$(cat %s)," || { tail %s >&2; exit 1; }`, s.port, s.pidFile(), log))
		return err
	})
}

// signal sends a signal, such as "STOP", to the server.
func (s backgroundServer) signal(t *testing.T, c *failover.Cluster, name string) {
	t.Helper()
	sh(t, c, s.node, fmt.Sprintf("kill -%s $(cat %s)", name, s.pidFile()))
}

// awaitExit waits until the server has exited, and has thereby released its port.
func (s backgroundServer) awaitExit(t *testing.T, c *failover.Cluster) {
	t.Helper()
	eventually(t, func() error {
		_, err := c.Sh(s.node, fmt.Sprintf("! kill -0 $(cat %s)", s.pidFile()))
		return err
	})
}

// kill kills the server and waits until it has exited.
func (s backgroundServer) kill(t *testing.T, c *failover.Cluster) {
	t.Helper()
	s.signal(t, c, "KILL")
	s.awaitExit(t, c)
}
