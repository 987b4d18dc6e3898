package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/wrap"
	"gpcs/internal/cli/console"
	"gpcs/test/testutil/filetest"
)

// onTerminal returns what run writes to a pseudo-terminal of the given width.
func onTerminal(t *testing.T, columns uint16, run func(io.Writer)) string {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudo-terminals: %v", err)
	}
	defer master.Close()
	fd := int(master.Fd())
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil || unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0) != nil ||
		unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}) != nil {
		t.Fatalf("cannot set up a pseudo-terminal: %v", err)
	}
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudo-terminals: %v", err)
	}
	go func() {
		defer terminal.Close()
		run(terminal)
	}()
	out, _ := io.ReadAll(master) // the read ends with EIO when the terminal is closed
	return strings.ReplaceAll(string(out), "\r\n", "\n")
}

func TestMain_OwnOutputFitsTheTerminal(t *testing.T) {
	const columns = 44
	dir := t.TempDir()
	file := filepath.Join(dir, "cib.xml")
	filetest.Write(t, file, `<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1">
<configuration><crm_config/><nodes><node id="1" uname="node1"/></nodes><resources>
<primitive id="a-database-with-a-long-name" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`, 0o600)
	outputs := func(line string) (terminal, pipe string) {
		run := func(w io.Writer) {
			Main(context.Background(), console.Env{Stdin: strings.NewReader(""), Stdout: w, Stderr: w, Root: paths.Root(dir)}, strings.Fields(line))
		}
		var b bytes.Buffer
		run(&b)
		return onTerminal(t, columns, run), b.String()
	}
	for _, line := range []string{"--fullhelp", "resource move --help", "doctor",
		"-f " + file + " why a-database-with-a-long-name",
		"-f " + file + " plan -- property set stonith-enabled=false"} {
		terminal, pipe := outputs(line)
		if terminal == pipe || !slices.Equal(strings.Fields(terminal), strings.Fields(pipe)) {
			t.Errorf("pcs %s on a terminal:\n%s\nwant shorter lines with the same words as in:\n%s", line, terminal, pipe)
		}
		for text := range strings.Lines(terminal) {
			if text = strings.TrimRight(text, "\n"); wrap.Width(text) > columns && len(wrap.Fields(text)) > 1 && !strings.Contains(text, "<") &&
				!strings.HasPrefix(text, "    pcs ") {
				t.Errorf("pcs %s: line %q is wider than %d columns, and is not a command", line, text, columns)
			}
		}
	}
	for _, line := range []string{"why a-database-with-a-long-name --output-format json", "plan -- node standby node1 --output-format json"} {
		if terminal, pipe := outputs("-f " + file + " " + line); terminal != pipe || !json.Valid([]byte(terminal)) {
			t.Errorf("pcs %s on a terminal = %s, want %s", line, terminal, pipe)
		}
	}
	if terminal, pipe := outputs("-f " + file + " resource config"); terminal != pipe {
		t.Errorf("pcs resource config on a terminal = %s, want the format of pcs: %s", terminal, pipe)
	}
}
