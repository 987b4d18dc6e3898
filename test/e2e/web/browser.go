// Package web tests the web UI in a real Chromium, which is connected to the network of a sandbox. The tests
// locate elements as screen readers do, by role and accessible name.
package web

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/chromedp/chromedp"
	"golang.org/x/sys/unix"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/testbin"
)

// browserNames lists the executable names under which distributions install a Chromium that can run headless.
var browserNames = []string{"chromium-headless-shell", "headless_shell", "chromium", "chromium-browser", "google-chrome"}

// Chromium returns the path of this machine's Chromium executable.
func Chromium() (string, error) {
	for _, name := range browserNames {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	if path := "/usr/lib64/chromium-browser/headless_shell"; unix.Access(path, unix.X_OK) == nil {
		return path, nil
	}
	return "", errors.New("cannot find Chromium. Run 'scripts/setup chromium' to install it")
}

// Browser is a Chromium process on the sandbox's network. The caller must close it.
type Browser struct {
	first   context.Context // the initial tab, which is the parent of all others
	cancels []context.CancelFunc
	nodes   []string
}

// Launch starts a browser that can reach the cluster's nodes by name.
func Launch(c *failover.Cluster) (*Browser, error) {
	program, err := Chromium()
	if err != nil {
		return nil, err
	}
	client, err := c.Path(sandbox.Client, "")
	if err != nil {
		return nil, err
	}
	network, err := newBrowserNetwork(filepath.Join(filepath.Dir(client), "ns/net"))
	if err != nil {
		return nil, err
	}
	var known []string
	for i, node := range c.Sandbox.Nodes() {
		known = append(known, "MAP "+node+" "+sandbox.Address(i+1))
	}
	allocator, stop := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(program), chromedp.NoSandbox, chromedp.IgnoreCertErrors, chromedp.DisableGPU,
		chromedp.Flag("host-resolver-rules", strings.Join(known, ",")), chromedp.Flag("lang", "en-GB"),
		// Disable the browser's local network protection, so that the tests exercise the node's own protection.
		chromedp.Flag("disable-features", "LocalNetworkAccessChecks,Translate"), chromedp.Env("TZ=UTC"),
		chromedp.ModifyCmdFunc(func(cmd *exec.Cmd) {
			cmd.Args = append([]string{"nsenter", "--net=" + network.path(), cmd.Path}, cmd.Args[1:]...)
			cmd.Path, cmd.Err = exec.LookPath("nsenter")
			cmd.SysProcAttr = &unix.SysProcAttr{Pdeathsig: unix.SIGKILL}
		}))...)
	first, closeFirst := chromedp.NewContext(allocator)
	b := &Browser{first: first, cancels: []context.CancelFunc{closeFirst, stop, network.close}, nodes: c.Nodes()}
	if err := chromedp.Do(first); err != nil {
		b.Close()
		return nil, fmt.Errorf("start %s: %w", program, err)
	}
	return b, nil
}

// Close terminates the browser and all of its tabs.
func (b *Browser) Close() {
	for _, end := range b.cancels {
		end()
	}
}

// stepTimeout is the maximum time that one step waits for the page. It allows for a loaded machine.
const stepTimeout = 30 * time.Second

// NewProfile opens an empty tab in a new browser context, which has no cookies or stored data.
func (b *Browser) NewProfile() (*Tab, error) {
	return open(chromedp.NewContext(b.first, chromedp.WithNewBrowserContext()))
}

// Address returns the URL of the web UI on a node.
func Address(node string) string { return "https://" + node + ":2224/gpcs/" }

// BuildBinaries builds gpcs and gpcsd into a new directory that the nodes can read. The caller must remove it.
func BuildBinaries() (string, error) {
	dir, err := os.MkdirTemp("", "gpcs-web-")
	if err != nil {
		return "", err
	}
	if err := errors.Join(os.Chmod(dir, 0o755), testbin.Install(dir)); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return dir, nil
}
