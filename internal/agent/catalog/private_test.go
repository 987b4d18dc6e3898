package catalog

import (
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestPrivateParametersWithin_DoesNotWaitForBlockedAgent(t *testing.T) {
	f := Finder{Root: paths.Root(t.TempDir())}
	fifo := f.Root.Join("/release")
	if err := unix.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	filetest.Write(t, f.Root.Join("/usr/lib/ocf/resource.d/test/slow"), `#!/bin/sh
read -r line <`+fifo+`
echo '<resource-agent name="slow"><version>1.1</version><parameters><parameter name="pin" private="1">
<content type="string"/></parameter></parameters><actions/></resource-agent>'
`, 0o755)
	if got := f.PrivateParametersWithin(time.Millisecond, "ocf", "test", "slow"); got != nil {
		t.Fatalf("private parameters while the agent is blocked = %q, want none", got)
	}
	// Writing to the FIFO succeeds only if the lookup is still running, and unblocks the lookup.
	if err := os.WriteFile(fifo, []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	if got, want := f.PrivateParameters("ocf", "test", "slow"), []string{"pin"}; !slices.Equal(got, want) {
		t.Errorf("private parameters after the agent has responded = %q, want %q", got, want)
	}
}
