package conf

import (
	"strings"
	"testing"
)

func TestSBDOptions(t *testing.T) {
	nodes := []string{"a", "b"}
	for name, c := range map[string]struct {
		sbd  SBD
		want []string
	}{
		"nothing": {SBD{}, nil},
		"good": {SBD{Options: map[string]string{"SBD_WATCHDOG_TIMEOUT": "10", "SBD_TIMEOUT_ACTION": "flush,reboot"},
			Devices: []string{"/dev/x"}}, nil},
		"unknown node":          {SBD{Watchdogs: map[string]string{"c": "/dev/w"}}, []string{"NODE_NOT_FOUND"}},
		"node without a device": {SBD{NodeDevs: map[string][]string{"a": {"/dev/x"}}}, []string{"SBD_NO_DEVICE_FOR_NODE"}},
		"too many":              {SBD{Devices: []string{"/1", "/2", "/3", "/4"}}, []string{"SBD_TOO_MANY_DEVICES_FOR_NODE", "SBD_TOO_MANY_DEVICES_FOR_NODE"}},
		"twice":                 {SBD{NodeDevs: map[string][]string{"a": {"/x", "/x"}, "b": {"/y"}}}, []string{"SBD_DEVICE_REPEATED"}},
		"not absolute":          {SBD{NodeDevs: map[string][]string{"a": {"x"}, "b": {"/y"}}}, []string{"SBD_DEVICE_PATH_NOT_ABSOLUTE"}},
		"managed option":        {SBD{Options: map[string]string{"SBD_OPTS": "-v"}}, []string{"INVALID_OPTIONS"}},
		"values": {SBD{Options: map[string]string{"SBD_WATCHDOG_TIMEOUT": "x", "SBD_TIMEOUT_ACTION": "off,reboot"}},
			[]string{"INVALID_OPTION_VALUE", "INVALID_OPTION_VALUE"}},
	} {
		out := c.sbd.Validate(nodes, false)
		if len(out) != len(c.want) {
			t.Errorf("%s: Validate() = %v, want codes %v", name, out, c.want)
			continue
		}
		for i, r := range out {
			if r.Code != c.want[i] {
				t.Errorf("%s: got %s, want %s", name, r.Code, c.want[i])
			}
		}
	}
}

func TestWithoutEffect_ReportsIgnoredSettings(t *testing.T) {
	for setting, wantMessage := range map[string]bool{
		"SBD_DEVICE=/dev/sdb": false, "SBD_DELAY_START=yes": false, "SBD_PACEMAKER=no": true, "SBD_PACEMAKER=yes": false,
		"SBD_PACEMAKER=no\nSBD_DEVICE=/dev/sdb": false, "SBD_TIMEOUT_ACTION=flush,off": false, "SBD_WATCHDOG_TIMEOUT=9": false,
		`SBD_OPTS="-n node1"`: false, `SBD_OPTS="-W -n node1"`: false, `SBD_OPTS="-v -n node1"`: true, `SBD_OPTS=-Q`: true, `SBD_OPTS=x`: true,
		"SBD_STARTMODE=cleen": true, "SBD_DELAY_START=soon": true, "SBD_DELAY_START=45": false, "SBD_TIMEOUT_ACTION=halt": true,
		"SBD_PACEMAKER=maybe": true, "SBD_STARTMODE=clean": true, "SBD_STARTMODE=always": false,
		"SBD_STARTMODE=clean\nSBD_DEVICE=/dev/sdb": false, "SBD_MOVE_TO_ROOT_CGROUP=auto": false, "SBD_MOVE_TO_ROOT_CGROUP=yes": true,
		"SBD_SYNC_RESOURCE_STARTUP=yes": false, "SBD_SYNC_RESOURCE_STARTUP=no": true, "SBD_WATCHDOG=yes": true, "SBD_TYPO=1": true, "LANG=C": false,
	} {
		if got := WithoutEffect(ParseEnvironment([]byte(setting))); len(got) > 0 != wantMessage {
			t.Errorf("WithoutEffect(%s) = %q, want a message: %v", setting, got, wantMessage)
		}
	}
}

// Every sbd option either maps to a setting or has an explanation of what gpcs does instead.
func TestWithoutEffect_KnowsAllSBDOptions(t *testing.T) {
	for _, letter := range strings.ReplaceAll(SBDLetters, ":", "") {
		if strings.ContainsRune("1234h", letter) { // options of 'sbd create', and help
			continue
		}
		option := "-" + string(letter)
		if strings.Contains(SBDLetters, string(letter)+":") {
			option += " 1"
		}
		messages := WithoutEffect([]Attr{{"SBD_DEVICE", "/dev/sdb"}, {"SBD_OPTS", option}})
		if len(messages) > 0 && strings.Contains(messages[0], "no such options") {
			t.Errorf("valid option %s is reported as unknown: %q", option, messages)
		}
	}
}

func TestSBDSettings_ConvertsOptions(t *testing.T) {
	for opts, want := range map[string]string{
		"-n a":                  "SBD_DEVICE=/dev/x SBD_OPTS=-n a",
		"-d /dev/y -d /dev/z":   "SBD_DEVICE=/dev/y;/dev/z",
		"-S 1 -rnoflush,reboot": "SBD_DEVICE=/dev/x SBD_STARTMODE=clean SBD_TIMEOUT_ACTION=noflush,reboot",
		"-P -P -W -W":           "SBD_DEVICE=/dev/x SBD_PACEMAKER=no SBD_WATCHDOG_DEV=/dev/null",
		"-PW":                   "SBD_DEVICE=/dev/x SBD_PACEMAKER=yes",
		"-s 300":                "SBD_DEVICE=/dev/x SBD_OPTS=-s 300",
	} {
		var got []string
		for _, a := range SBDSettings([]Attr{{"SBD_OPTS", opts}, {"SBD_DEVICE", "/dev/x"}}) {
			got = append(got, a.Name+"="+a.Value)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("SBDSettings(%s) = %v, want %s", opts, got, want)
		}
	}
}
