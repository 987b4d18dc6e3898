package archives

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

func TestMain(m *testing.M) {
	if status, isChild := sandbox.Child(os.Args[1:]); isChild {
		os.Exit(status)
	}
	if archiveDir == "" {
		var err error
		if archiveDir, err = os.MkdirTemp("", "gpcs-archives-"); err != nil {
			log.Fatal(err)
		}
		defer os.RemoveAll(archiveDir)
	}
	m.Run()
}

// cluster is a sandbox that runs the real stack. node1 is its first DC.
type cluster struct {
	*failover.Cluster
	t      *testing.T
	shared string // the host's path of sandbox.SharedMount
}

// startCluster starts the given number of cluster nodes. The sandbox has one more host if hasRemote is true.
func startCluster(t *testing.T, root string, members int, hasRemote bool) *cluster {
	c := &cluster{t: t, shared: t.TempDir()}
	c.check(os.CopyFS(c.shared, os.DirFS("testdata")), unix.Mkfifo(c.path("fence"), 0o600))
	c.writeConfiguration(members)
	options := sandbox.Options{Name: fmt.Sprint("archives-", os.Getpid()), Nodes: members, Root: root, SharedDir: c.shared, Journal: true}
	if hasRemote {
		options.Nodes++
	}
	var err error
	c.Cluster, err = failover.Up(options)
	c.check(err)
	t.Cleanup(func() { c.check(c.Down()) })
	c.serveFencing()
	for i, node := range c.Nodes() {
		c.sh(node, "/srv/shared/node install")
		if i == members {
			c.sh(node, "/srv/shared/node remote")
			continue
		}
		if c.sh(node, "/srv/shared/node start"); i == 0 {
			c.await(node, "Current DC: node1")
		}
	}
	for _, node := range c.Nodes()[:members] {
		c.await("node1", `Online: \[.* `+node)
	}
	return c
}

func (c *cluster) writeConfiguration(members int) {
	var list, nodes string
	for i := 1; i <= members; i++ {
		list += fmt.Sprintf(" node {\n  ring0_addr: %s\n  name: node%d\n  nodeid: %d\n }\n", sandbox.Address(i), i, i)
		nodes += fmt.Sprintf(`<node id="%d" uname="node%d"/>`, i, i)
	}
	corosync := fmt.Sprintf("totem {\n version: 2\n cluster_name: shop\n transport: knet\n}\nsystem {\n sched_rr: no\n move_to_root_cgroup: no\n}\n"+
		"logging {\n to_logfile: yes\n logfile: /var/log/corosync/corosync.log\n to_syslog: yes\n timestamp: on\n}\n"+
		"quorum {\n provider: corosync_votequorum\n two_node: %d\n}\nnodelist {\n%s}\n", max(0, 3-members), list)
	cib := `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>
<cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
<nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="3s"/></cluster_property_set></crm_config>
<nodes>` + nodes + `</nodes><resources/><constraints/></configuration><status/></cib>`
	c.check(os.WriteFile(c.path("corosync.conf"), []byte(corosync), 0o644), os.WriteFile(c.path("cib.xml"), []byte(cib), 0o644))
}

func (c *cluster) path(name string) string { return filepath.Join(c.shared, name) }

func (c *cluster) check(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

// serveFencing runs the requests of the fence agent until the test ends.
func (c *cluster) serveFencing() {
	pipe, err := os.OpenFile(c.path("fence"), os.O_RDWR, 0)
	c.check(err)
	var server sync.WaitGroup
	server.Go(func() {
		for requests := bufio.NewScanner(pipe); requests.Scan(); {
			c.powerOff(requests.Text())
		}
	})
	c.t.Cleanup(func() { pipe.Close(); server.Wait() })
}

func (c *cluster) powerOff(node string) {
	_, err := c.Kill(node)
	if errors.Is(err, sandbox.ErrNotRunning) {
		err = nil
	}
	if err = errors.Join(err, os.WriteFile(c.path("off."+node), nil, 0o644)); err != nil {
		c.t.Error(err)
	}
}

func (c *cluster) powerOn(node string) { c.check(c.Boot(node), os.Remove(c.path("off."+node))) }

func (c *cluster) cut(node string) {
	_, err := c.Cut(node)
	c.check(err)
}

func (c *cluster) run(node, script string) error {
	var out bytes.Buffer
	cmd := c.Command(node, "timeout", "200", "sh", "-ec", script)
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := c.Run(node, cmd); err != nil {
		return fmt.Errorf("%s: %s: %w\n%s", node, script, err, &out)
	}
	return nil
}

func (c *cluster) sh(node, script string) {
	c.t.Helper()
	c.check(c.run(node, script))
}

// await waits until the status on a node has a line that matches an extended regular expression.
func (c *cluster) await(node, pattern string) {
	c.t.Helper()
	c.check(wait.Poll(time.Minute, time.Second, func() error {
		return c.run(node, "crm_mon -1rf --include=fencing >/run/status; grep -qiE '"+pattern+"' /run/status || { cat /run/status; false; }")
	}))
}

// collect boots the nodes that are off, runs crm_report on the last cluster node, and saves its archive.
func (c *cluster) collect(members int, since time.Time, archive string) {
	for _, node := range c.Nodes() {
		if _, err := os.Stat(c.path("off." + node)); err == nil {
			c.powerOn(node)
		}
		c.sh(node, "ssh --serve </dev/null >/dev/null 2>&1")
	}
	c.sh(c.Nodes()[members-1], fmt.Sprintf(`cd /root; crm_report --from "$(date -d @%d '+%%F %%T')" --nodes '%s' /root/report </dev/null; cp report.tar.* /srv/shared/report`,
		since.Unix(), strings.Join(c.Nodes(), " ")))
	data, err := os.ReadFile(c.path("report"))
	c.check(err)
	c.check(os.WriteFile(archive, data, 0o644))
}
