package selffence

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// The node was set up with the chipset's watchdog, which cannot reset it. The two watchdogs then swap at each boot.
func TestStart_ArmsTheWatchdogThatResets(t *testing.T) {
	root := newNode(t, "SBD_WATCHDOG_DEV=/dev/watchdog\n")
	write(t, root.Join("/sys/class/dmi/id/product_version"), "pc-q35-7.2\n")
	for _, c := range []struct {
		identities    []string
		want, warning string
	}{
		{[]string{"iTCO_wdt", "iTCO_wdt"}, "/dev/watchdog", "is unreliable"},
		{[]string{"iTCO_wdt", "i6300ESB timer"}, "/dev/watchdog1", ""},
		{[]string{"i6300ESB timer", "iTCO_wdt"}, "/dev/watchdog", ""},
		{[]string{"wdat_wdt", "i6300ESB timer"}, "/dev/watchdog1", ""},
		{[]string{"wdat_wdt", "iTCO_wdt"}, "/dev/watchdog", "'i6300ESB timer' is missing"},
		{[]string{"iTCO_wdt", "wdat_wdt"}, "/dev/watchdog1", "'i6300ESB timer' is missing"},
		{[]string{"wdat_wdt", "i6300ESB timer"}, "/dev/watchdog1", ""},
	} {
		for n, device := range []string{"/dev/watchdog", "/dev/watchdog1"} {
			write(t, root.Join(device), "")
			write(t, root.Join(fmt.Sprintf("/sys/class/watchdog/watchdog%d/identity", n)), c.identities[n])
		}
		o, warnings := options(root), ""
		o.Warn = func(text string) { warnings += text }
		s, err := Start(t.Context(), o)
		must(t, err)
		s.RequireLease()
		must(t, s.Close(false))
		s, err = Start(t.Context(), o) // a restart of gpcsd must not report a changed configuration
		must(t, err)
		must(t, s.Close(true))
		written, err := os.ReadFile(root.Join(c.want))
		must(t, err)
		if !strings.HasPrefix(string(written), "timeout=") || !strings.Contains(warnings, c.warning) || (warnings == "") != (c.warning == "") {
			t.Errorf("with %q, armed %s and warned %q, want %s and %q", c.identities, s.Device(), warnings, c.want, c.warning)
		}
	}
}
