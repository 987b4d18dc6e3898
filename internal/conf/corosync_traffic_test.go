package conf

import (
	"fmt"
	"testing"
)

func TestCorosync_Traffic(t *testing.T) {
	for totem, want := range map[string]string{
		"":             "1.9s []",
		"token: 30000": "15.4s []",
		"interface {\nlinknumber: 0\nknet_ping_interval: 2000\n}": "4.4s []",
		"transport: udpu": "1.9s []",
		"transport: udp":  "1.9s [239.192.182.107 ff15::b6b4]",
		"transport: udp\ninterface {\nmcastaddr: 239.1.2.3\n}": "1.9s [239.1.2.3]",
		"transport: udp\ninterface {\nbroadcast: yes\n}":       "1.9s [255.255.255.255]",
	} {
		c := parse(t, "totem {\ncluster_name: my_cluster\n"+totem+"\n}\n")
		if got := fmt.Sprint(c.ListenTime(), c.MulticastGroups()); got != want {
			t.Errorf("%q: ListenTime(), MulticastGroups() = %s, want %s", totem, got, want)
		}
	}
}
