package auth

import (
	"bytes"
	"reflect"
	"testing"

	"gpcs/test/testutil/fuzztest"
)

// FuzzSyncedFiles checks that known-hosts and pcs_settings.conf, which nodes send to each other, keep
// their meaning when they are saved.
func FuzzSyncedFiles(f *testing.F) {
	f.Add([]byte(`{"format_version":1,"data_version":2,"known_hosts":{"a":{"token":"t","dest_list":[{"addr":"::1","port":"2224"}]}}}`))
	f.Add([]byte("\xef\xbb\xbf" + `{"clusters":[{"name":"c"}],"permissions":{"local_cluster":[{"type":"user","name":"CORP\\é","allow":["read"]}]}}`))
	f.Add([]byte("\xff\xfe{\x00}\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		var hosts KnownHosts
		var settings Settings
		var errHosts, errSettings error
		fuzztest.LimitAllocation(t, len(data), func() {
			hosts, errHosts = ParseKnownHosts(data)
			settings, errSettings = ParseSettings(data)
		})
		if errHosts == nil {
			if again, err := ParseKnownHosts(hosts.Bytes()); err != nil || !bytes.Equal(again.Bytes(), hosts.Bytes()) {
				t.Errorf("ParseKnownHosts(%s) = %+v, %v, want %+v", hosts.Bytes(), again, err, hosts)
			}
		}
		if errSettings == nil {
			saved, errSave := settings.Bytes()
			if again, err := ParseSettings(saved); errSave != nil || err != nil || !reflect.DeepEqual(again.Permissions, settings.Permissions) {
				t.Errorf("ParseSettings(%s) = %+v, %v, want %+v", saved, again, err, settings)
			}
		}
	})
}
