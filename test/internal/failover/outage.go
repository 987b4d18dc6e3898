package failover

import (
	"errors"
	"fmt"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

// KillNginx is the shell command that kills a node's nginx master and its workers. The workers of a killed master would
// keep serving.
const KillNginx = "pkill -9 -x nginx"

// MeasureOutage polls the web site on the virtual IP, calls fault, and waits until the site has been down and has
// recovered.
func MeasureOutage(client *sandbox.Network, timeout time.Duration, fault func() error) (outage Outage, err error) {
	site := WatchSite(client, VIP)
	defer site.Stop()
	err = wait.Poll(timeout, RequestInterval, func() error {
		if requests := site.Requests(); len(requests) == 0 || requests[len(requests)-1].Err != nil {
			return errors.New("the web site does not respond before the fault")
		}
		return nil
	})
	if err != nil {
		return Outage{}, err
	}
	if err := fault(); err != nil {
		return Outage{}, err
	}
	err = wait.Poll(timeout, 100*time.Millisecond, func() error {
		// A request that is still open could yet be lost.
		if outage = FindOutage(site.Requests()); outage.Lost == 0 || !outage.Recovered || time.Since(outage.First.At) < requestTimeout {
			return fmt.Errorf("the web site has lost %d requests, and has not been down and recovered within %v", outage.Lost, timeout)
		}
		return nil
	})
	return outage, err
}
