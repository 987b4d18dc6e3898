package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/checks/docs"
	"gpcs/test/internal/failover"
)

// The commands in README.md and docs/ behave as documented. test/lab runs those that need a real host.
func TestDocs_CommandsWork(t *testing.T) {
	slowTier(t)
	root := repository(t)
	files, err := docs.Files(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		pages, err := docs.Read(root, file)
		if err != nil {
			t.Error(err)
			continue
		}
		for _, page := range pages {
			runs := slices.ContainsFunc(page.Blocks, func(b *docs.Block) bool { return b.Place != "lab" })
			if runs && !isDatabaseRecipe(page) {
				t.Run(fmt.Sprintf("%s:%d", file, page.Line), func(t *testing.T) {
					t.Parallel()
					runPage(t, root, page)
				})
			}
		}
	}
}

// A documented command that does not behave as described fails the test.
func TestDocs_WrongCommandIsDetected(t *testing.T) {
	fastTier(t)
	for name, b := range map[string]*docs.Block{
		"it fails":         {Place: "host", Text: "gpcs frobnicate\n"},
		"it does not fail": {Place: "host", Text: "true\n", Fails: true},
		"a line fails":     {Place: "host", Text: "false\ntrue\n"},
		"other output":     {Place: "host", Text: "echo one\n", Expect: []string{"two"}},
		"another line":     {Place: "host", Text: "echo one; echo two\n", Output: "one\n"},
		"no such target":   {Place: "make", Text: "make frobnicate\n"},
	} {
		if err := (&pageRun{root: repository(t)}).block(t, b); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// pageRun is the state of one documentation page that is being run.
type pageRun struct {
	root string
	name string            // name of the sandbox that the page's own commands create
	c    *failover.Cluster // nil if the page needs no nodes
	host string            // directory of the programs for "on: host" blocks
	home string            // home directory for "on: clone" blocks
}

func runPage(t *testing.T, root string, page *docs.Page) {
	run := &pageRun{root: root}
	containers := slices.Contains(page.Extras, "podman")
	if containers {
		needPodman(t)
	}
	if slices.Contains(page.Extras, "haproxy") {
		needHAProxy(t)
	}
	booth := ""
	if slices.Contains(page.Extras, "booth") {
		booth = boothRoot(t)
	}
	if page.Nodes > 0 {
		run.c = newNodesWith(t, sandbox.Options{
			Nodes: page.Nodes, BMC: slices.Contains(page.Extras, "bmc"), Watchdog: slices.Contains(page.Extras, "watchdog"),
		})
		if err := startPage(run.c, page.Start); err != nil {
			t.Fatal(err)
		}
		if containers {
			buildImages(t, run.c)
		}
		if booth != "" {
			installBoothOnNodes(t, run.c, booth)
		}
		if slices.Contains(page.Extras, "disk") {
			sharedDisk(t, run.c)
			for _, node := range run.c.Nodes() {
				sh(t, run.c, node, "mkdir -p /dev/disk/by-id; ln -s /dev/shared /dev/disk/by-id/DISK")
			}
		}
	}
	for _, b := range page.Blocks {
		if b.Place == "lab" {
			continue
		}
		if err := run.block(t, b); errors.Is(err, docs.ErrOutput) {
			t.Errorf("%s: %v", b.At(), err)
		} else if err != nil {
			t.Fatalf("%s: %v", b.At(), err)
		}
	}
}

func startPage(c *failover.Cluster, start string) error {
	switch start {
	case "nothing":
		return nil
	case "members":
		return c.Form(failover.Layout{})
	case "tutorial":
		return c.Tutorial()
	}
	return fmt.Errorf("unknown start state %q", start)
}

// block runs a block and returns an error if it does not behave as documented.
func (p *pageRun) block(t *testing.T, b *docs.Block) error {
	t.Helper()
	for _, what := range b.Before {
		if err := p.before(what); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
	}
	cmd, err := p.command(t, b)
	if err != nil {
		return err
	}
	typed := b.Type
	if typed == "" {
		typed = "hacluster"
	}
	cmd.Stdin = strings.NewReader(typed + "\n")
	var out strings.Builder
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &out, &out, time.Second
	if p.c != nil && !slices.Contains([]string{"host", "make", "clone"}, b.Place) {
		err = p.c.Start(b.Place, cmd)
		if err == nil {
			err = cmd.Wait()
		}
	} else {
		err = cmd.Run()
	}
	if (err != nil) != b.Fails {
		return fmt.Errorf("unexpected result %v:\n%s\n%s", err, b.Text, out.String())
	}
	return b.CheckOutput(out.String())
}

func (p *pageRun) command(t *testing.T, b *docs.Block) (*exec.Cmd, error) {
	switch b.Place {
	case "make":
		// Strip sudo only from "sudo make". The check below rejects every line that does not run make.
		dry := regexp.MustCompile(`(?m)^ *(sudo )?make `).ReplaceAllLiteralString(b.Text, "make -n -C "+p.root+" ")
		if strings.Count(dry, "make -n") != strings.Count(strings.TrimSpace(b.Text), "\n")+1 {
			return nil, fmt.Errorf("not every line is 'make TARGET':\n%s", b.Text)
		}
		return exec.Command("sh", "-ec", dry), nil
	case "host":
		cmd := exec.Command("sh", "-ec", b.Text)
		cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "PATH="+p.programs(t)+":"+os.Getenv("PATH"))
		return cmd, os.Symlink(p.programs(t), filepath.Join(cmd.Dir, "bin"))
	case "clone":
		return p.cloneCommand(t, b)
	}
	return p.c.Command(b.Place, "sh", "-ec", b.Text), nil
}

// cloneCommand returns the command for an "on: clone" block, which starts from only the repository URL. It shares this
// machine's Go caches.
func (p *pageRun) cloneCommand(t *testing.T, b *docs.Block) (*exec.Cmd, error) {
	if p.home == "" {
		p.home = t.TempDir()
		// Root may be running the tests in a repository that belongs to another user.
		if err := os.WriteFile(filepath.Join(p.home, ".gitconfig"), []byte("[safe]\n\tdirectory = *\n"), 0o600); err != nil {
			return nil, err
		}
	}
	if err := os.RemoveAll(filepath.Join(p.home, "gpcs")); err != nil {
		return nil, err
	}
	tools := t.TempDir()
	asRoot := fmt.Sprintf("#!/bin/sh\nprogram=$1; shift\n[ \"$1\" = sandbox ] && { shift; set -- sandbox --name %s \"$@\"; "+
		"}\nexec \"$program\" \"$@\"\n", p.sandbox(t))
	if err := writeScript(filepath.Join(tools, "sudo"), asRoot); err != nil {
		return nil, err
	}
	cmd := exec.Command("sh", "-ec", b.Text)
	cmd.Dir, cmd.Env = p.home, append(os.Environ(), "HOME="+p.home, "URL=file://"+p.root, "PATH="+tools+":"+os.Getenv("PATH"), "GOPATH=", "GOBIN=")
	for _, name := range []string{"GOENV", "GOCACHE", "GOMODCACHE"} {
		value, err := exec.Command("go", "env", name).Output()
		if err != nil {
			return nil, err
		}
		cmd.Env = append(cmd.Env, name+"="+strings.TrimSpace(string(value)))
	}
	return cmd, nil
}

// sandbox returns the name of a sandbox that is removed when the test ends.
func (p *pageRun) sandbox(t *testing.T) string {
	if p.name != "" {
		return p.name
	}
	name := sandboxName()
	p.name = name
	t.Cleanup(func() {
		if names, err := sandbox.List(); err == nil && slices.Contains(names, name) {
			if err := sandbox.Down(name); err != nil {
				t.Error(err)
			}
		}
	})
	return name
}

// programs returns a directory with a gpcs wrapper that uses the test's own sandbox, and a sudo that only runs its
// arguments.
func (p *pageRun) programs(t *testing.T) string {
	if p.host != "" {
		return p.host
	}
	p.host = t.TempDir()
	name := p.sandbox(t)
	for file, text := range map[string]string{
		"gpcs": fmt.Sprintf("#!/bin/sh\n[ \"$1\" = sandbox ] && { shift; exec %[1]s/gpcs sandbox --name %[2]s \"$@\"; }\nexec %[1]s/gpcs \"$@\"\n", binDir, name),
		"pcs":  "#!/bin/sh\nexec " + binDir + "/gpcs \"$@\"\n", "sudo": "#!/bin/sh\nexec \"$@\"\n",
	} {
		if err := writeScript(filepath.Join(p.host, file), text); err != nil {
			t.Fatal(err)
		}
	}
	return p.host
}

// writeScript writes an executable file. It blocks forks meanwhile: if a parallel test's child process inherited the
// open file, running the script would fail with ETXTBSY.
func writeScript(path, text string) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, []byte(text), 0o755)
}

// before injects the event that the page describes before a block.
func (p *pageRun) before(what string) error {
	if node, line, shell := strings.Cut(what, ": "); shell {
		r, err := p.c.Do(node, "sh", "-ec", line)
		if err == nil && r.Code != 0 {
			err = fmt.Errorf("status %d\n%s%s", r.Code, r.Stdout, r.Stderr)
		}
		return err
	}
	verb, node, _ := strings.Cut(what, " ")
	var err error
	switch verb {
	case "kill":
		_, err = p.c.Kill(node)
	case "cut":
		_, err = p.c.Cut(node)
	case "boot":
		err = p.c.Boot(node)
	case "heal":
		err = p.c.Heal(node)
	case "pause":
		err = p.c.Pause(node)
	case "resume":
		err = p.c.Resume(node)
	case "settle":
		if err = p.c.AwaitOnline(stepTimeout, strings.Fields(node)...); err == nil {
			err = p.c.AwaitIdle(strings.Fields(node)[0], stepTimeout)
		}
	default:
		err = fmt.Errorf("unknown action %q", verb)
	}
	return err
}
