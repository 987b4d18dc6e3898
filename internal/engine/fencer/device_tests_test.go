package fencer

import (
	"testing"

	"gpcs/internal/cib"
)

func TestDeviceTests_ReadConfigurationOfVersionZero(t *testing.T) {
	c := &testCluster{}
	c.run(t, "cluster nodes=2\ndevice board")
	doc, tests := c.doc.Copy(), newDeviceTests("n1")
	doc.SetVersion(cib.Version{})
	tests.configure(doc, c.now)
	if len(tests.devices) != 1 {
		t.Errorf("devices = %+v, want board", tests.devices)
	}
}
