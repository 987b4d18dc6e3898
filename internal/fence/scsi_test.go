package fence

import "testing"

func TestDevice_HasConclusiveStatus(t *testing.T) {
	for _, c := range []struct {
		agent, disks string
		want         bool
	}{{"fence_scsi", "/dev/sda", true}, {"fence_scsi", "/dev/sda,/dev/sdb", false}, {"fence_scsi", "/dev/sda /dev/sdb", false},
		{"fence_mpath", "", false}, {"fence_brocade", "", true}} {
		if got := (Device{Agent: c.agent, Params: map[string]string{"devices": c.disks}}).hasConclusiveStatus(); got != c.want {
			t.Errorf("%s with the disks %q: hasConclusiveStatus() = %t, want %t", c.agent, c.disks, got, c.want)
		}
	}
}
