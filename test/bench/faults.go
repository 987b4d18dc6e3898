package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"gpcs/test/internal/failover"
)

func kills(c *failover.Cluster) error { return killTimes(c, rounds) }

func killTimes(c *failover.Cluster, times int) error {
	var gaps, addresses []time.Duration
	defer func() {
		summary("virtual IP up", addresses)
		summary("downtime", gaps)
	}()
	for i := range times {
		k, err := c.KillActive(waitTimeout)
		if err != nil {
			return fmt.Errorf("kill %d: %w", i+1, err)
		}
		gap := k.Outage.Gap()
		fmt.Printf("  %s killed: detected after %d ms, virtual IP up on %s after %d ms, downtime %d ms\n",
			k.Victim, ms(k.Noticed.Sub(k.FailedAt)), k.Successor, ms(k.AddressUp.Sub(k.FailedAt)), ms(gap))
		gaps, addresses = append(gaps, gap), append(addresses, k.AddressUp.Sub(k.FailedAt))
		if err := c.Boot(k.Victim); err != nil {
			return err
		}
		if err := c.AwaitSettled(waitTimeout); err != nil {
			return err
		}
	}
	return nil
}

// shortKills runs the kills benchmark with the shortest practical token timeout.
func shortKills(c *failover.Cluster) error {
	if err := setToken(c, "250"); err != nil {
		return err
	}
	return kills(c)
}

// setToken changes the token timeout of a running cluster, and waits long enough for all nodes to adopt the new value.
func setToken(c *failover.Cluster, ms string) error {
	if _, err := c.Sh("node1", "pcs cluster config update totem token_coefficient=0 token="+ms); err != nil {
		return err
	}
	time.Sleep(2 * time.Second)
	return c.AwaitSettled(waitTimeout)
}

// exclusive alternately partitions and powers off the active node. It fails if two nodes ever have the virtual IP at
// the same time.
func exclusive() error {
	times, token := 200, os.Getenv("TOKEN")
	if n, err := strconv.Atoi(os.Getenv("ROUNDS")); err == nil {
		times = n
	}
	return onNodes(3, func(c *failover.Cluster) error {
		err := c.Tutorial()
		if err == nil && token != "" {
			err = setToken(c, token)
		}
		if err != nil {
			return err
		}
		var kills, cuts []time.Duration
		twice := 0
		defer func() {
			summary("virtual IP up after a kill", kills)
			summary("virtual IP up after a partition", cuts)
			fmt.Printf("  = %d kills and %d partitions: the virtual IP was duplicated %d times\n", len(kills), len(cuts), twice)
		}()
		for n := range times {
			var held bool
			if n%2 == 0 {
				i, err := c.IsolateActive(waitTimeout)
				if err != nil {
					return fmt.Errorf("round %d: %w", n+1, err)
				}
				cuts, held = append(cuts, i.Taken.Sub(i.Cut)), i.HeldTwice
				if held {
					fmt.Printf("  %s partitioned: virtual IP released after %d ms, up on %s after %d ms\n", i.Victim, ms(i.Dropped.Sub(i.Cut)),
						i.Successor, ms(i.Taken.Sub(i.Cut)))
				}
			} else {
				k, err := c.KillActive(waitTimeout)
				if err != nil {
					return fmt.Errorf("round %d: %w", n+1, err)
				}
				kills, held = append(kills, k.AddressUp.Sub(k.FailedAt)), k.TwoHadAddress
				if err := errors.Join(c.Boot(k.Victim), c.AwaitSettled(waitTimeout)); err != nil {
					return fmt.Errorf("round %d: %w", n+1, err)
				}
			}
			if held {
				twice++
			}
		}
		if twice > 0 {
			return errors.New("two nodes had the virtual IP at the same time")
		}
		return nil
	})
}

func isolations(c *failover.Cluster) error {
	var gaps, margins []time.Duration
	defer func() {
		summary("downtime", gaps)
		summary("time from virtual IP release to takeover", margins)
	}()
	for n := range rounds {
		i, err := c.IsolateActive(waitTimeout)
		if err != nil {
			return fmt.Errorf("isolation %d: %w", n+1, err)
		}
		fmt.Printf("  %s partitioned: virtual IP released after %d ms, up on %s after %d ms, downtime %d ms\n",
			i.Victim, ms(i.Dropped.Sub(i.Cut)), i.Successor, ms(i.Taken.Sub(i.Cut)), ms(i.Outage.Gap()))
		if i.HeldTwice {
			return errors.New("two nodes had the virtual IP at the same time")
		}
		gaps, margins = append(gaps, i.Outage.Gap()), append(margins, i.Taken.Sub(i.Dropped))
	}
	return nil
}

// repairRounds is the number of crashes in a minute for which gpcsd runs the monitor early. Any further round would
// measure the monitor's interval.
const repairRounds = 5

// repairs measures recovery after the nginx master process is killed while its workers keep the port open. The monitor
// interval is 10 s, as in the tutorial.
func repairs(c *failover.Cluster) error {
	var times []time.Duration
	defer func() { summary("until repaired", times) }()
	for i := range repairRounds {
		active, err := c.AwaitSite(waitTimeout)
		if err != nil {
			return err
		}
		node := active.Body
		before, err := c.Sh(node, "cat /run/nginx.pid")
		if err != nil {
			return err
		}
		faultTime := time.Now()
		if _, err := c.Sh(node, "kill -9 "+before); err != nil {
			return err
		}
		for after := before; after == before || after == ""; time.Sleep(failover.RequestInterval) {
			after, _ = c.Sh(node, "cat /run/nginx.pid 2>/dev/null")
			if time.Since(faultTime) > waitTimeout {
				return fmt.Errorf("repair %d: nginx was not restarted on %s", i+1, node)
			}
		}
		times = append(times, time.Since(faultTime))
		count, err := awaitFailure(c, node)
		fmt.Printf("  nginx killed on %s: repaired after %d ms, failcount %s\n", node, ms(times[i]), count)
		if err != nil {
			return fmt.Errorf("repair %d: %w", i+1, err)
		}
	}
	return nil
}

// awaitFailure waits until node has a fail count, checks that the count is 1 and that the site has not moved, and
// cleans up the failure. It returns the count.
func awaitFailure(c *failover.Cluster, node string) (string, error) {
	var output string
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); time.Sleep(failover.RequestInterval) {
		var err error
		if output, err = c.Sh(node, "pcs resource failcount show web_server"); err != nil {
			return output, err
		}
		if _, count, found := strings.Cut(output, node+": "); found {
			now, err := c.AwaitSite(waitTimeout)
			if err == nil && (count != "1" || now.Body != node) {
				err = fmt.Errorf("fail count is %s on %s and the web site is on %s, want a count of 1 and no move", count, node, now.Body)
			}
			if err == nil {
				_, err = c.Sh(node, "pcs resource cleanup web_server")
			}
			if err == nil {
				err = c.AwaitSettled(waitTimeout) // otherwise a probe, not the monitor, would detect the next failure
			}
			return count, err
		}
	}
	return output, fmt.Errorf("the fail count was not incremented: %s", output)
}
