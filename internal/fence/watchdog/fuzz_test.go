package watchdog

import (
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
	"gpcs/test/testutil/filetest"
)

// FuzzLoad checks that the SBD settings that Load accepts are usable. It opens no device.
func FuzzLoad(f *testing.F) {
	f.Add("SBD_DEVICE=\"/dev/a;/dev/b\"\nSBD_OPTS='-n node1 -s 30 -r noflush,off -WW'\nSBD_WATCHDOG_TIMEOUT=5s\nSBD_DELAY_START=PT1M\n")
	f.Add("SBD_WATCHDOG_TIMEOUT=9223372037\n")
	f.Add("SBD_DELAY_START=9223372037\n")
	f.Add("SBD_OPTS=-d/a -d/b -d/c -d/d\n")
	root := paths.Root(f.TempDir())
	f.Fuzz(func(t *testing.T, text string) {
		filetest.Write(t, File(root), text, 0o600)
		s, err := Load(root)
		if err == nil && (s.Timeout < time.Second || s.Delay < 0 || s.Wait != nil && *s.Wait < 0 || len(s.Disks) > conf.MaxSBDDevices) {
			t.Errorf("Load(%q) = %+v, want an error or values within their bounds", text, s)
		}
	})
}
