package server

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/server/library"
)

func TestCapabilities_PromisedEndpointsAreServed(t *testing.T) {
	table, err := os.ReadFile("testdata/capabilities.txt")
	if err != nil {
		t.Fatal(err)
	}
	remote := append(remoteCommands(), "auth")
	var want []string
	for line := range strings.Lines(string(table)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		fields := strings.Fields(line)
		want = append(want, fields[0])
		for _, endpoint := range fields[1:] {
			_, inV1 := library.FindV1(endpoint)
			_, inV2 := library.Find(endpoint)
			if !inV1 && !inV2 && !slices.Contains(remote, endpoint) {
				t.Errorf("capability %s promises %s, which is not served", fields[0], endpoint)
			}
		}
	}
	if diff := cmp.Diff(want, Capabilities()); diff != "" {
		t.Errorf("Capabilities() differs from the table (-want +got):\n%s", diff)
	}
}
