package loadconf

import (
	"log/slog"
	"testing"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
)

func TestConfig_LoopbackIdentifiesOnlyASoleNode(t *testing.T) {
	const first, second = "node {\nname: a\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n", "node {\nname: b\nnodeid: 2\nring0_addr: 198.51.100.222\n}\n"
	for nodes, want := range map[string]string{first: "a", first + second: "", second: ""} {
		c, err := conf.ParseCorosync([]byte("nodelist {\n" + nodes + "}\n"))
		if err != nil {
			t.Fatal(err)
		}
		_, _, name, err := Config(c, paths.Root(t.TempDir()), machine.Local, "other-host", slog.New(slog.DiscardHandler))
		if name != want || (err != nil) != (want == "") {
			t.Errorf("%q: own name = %q, %v, want %q", nodes, name, err, want)
		}
	}
}
