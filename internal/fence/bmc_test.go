package fence

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

// firstRuns returns, for each of three nodes, the device that a plan runs first, or "-". It also checks that the readiness agrees.
func firstRuns(t *testing.T, doc *cib.Document) string {
	t.Helper()
	members := []Member{{1, "n1"}, {2, "n2"}, {3, "n3"}}
	var runs []string
	for _, r := range ReadinessOf(doc, []string{"n1", "n2", "n3"}, []string{"n1", "n2", "n3"}, nil, 0) {
		device := "-"
		if run, ok := NewPlan(doc, Request{Target: r.Target, Action: Off, Members: members}).Begin(time.Unix(1, 0))[0].(Run); ok {
			device = run.Device.ID
		}
		if (device == "-") != (r.Readiness == Unfenceable) {
			t.Errorf("the plan for %s runs %s, but its readiness is %+v", r.Target, device, r)
		}
		runs = append(runs, strings.TrimPrefix(device, "fence_"))
	}
	return strings.Join(runs, " ")
}

func TestPlan_UsesBMCForOneNodeOnly(t *testing.T) {
	for config, want := range map[string]string{
		"device fence_ipmilan ip=a":                                                                        "- - -",
		"device fence_redfish ip=a pcmk_host_list=n1,n2":                                                   "- - -",
		"device fence_ilo ipaddr=a pcmk_host_map=n1:1;n2:2":                                                "- - -",
		"device fence_idrac ip=a pcmk_host_list=n1 pcmk_host_check=none":                                   "- - -",
		"device fence_imm port_as_ip=1 pcmk_host_map=n1:a;n2:a;n3:b":                                       "- - imm",
		"device fence_imm port_as_ip=1 plug=a pcmk_host_list=n1,n2":                                        "- - -",
		"device fence_imm ip=a\nlevel 1 target-pattern=^n fence_imm":                                       "- - -",
		"device fence_ipmilan ip=a\ndevice fence_apc ip=b":                                                 "apc apc apc",
		"device fence_ilo ip=a\ndevice fence_imm ip=a pcmk_host_list=n2":                                   "- ilo -",
		"device fence_imm ip=a pcmk_host_list=n1,n1.example.com":                                           "imm - -",
		"device fence_imm port_as_ip=1 pcmk_host_map=n1:a;n2:b":                                            "imm imm -",
		"device fence_redfish pcmk_host_argument=ip pcmk_host_map=n1:a;n2:b":                               "redfish redfish -",
		"device fence_imm ip=a\nlevel 1 target=n2 fence_imm":                                               "- imm -",
		"device fence_apc ip=a pcmk_host_map=n1:1;n2:2":                                                    "apc apc -",
		"device fence_virsh ip=a":                                                                          "virsh virsh virsh",
		"device fence_ilo_moonshot ip=a pcmk_host_list=n1,n2":                                              "ilo_moonshot ilo_moonshot -",
		"device fence_imm ip=A. pcmk_host_list=n1\ndevice fence_redfish ip=a ipport=443 pcmk_host_list=n2": "- - -",
		"device fence_imm ip=a pcmk_host_list=n1\ndevice fence_idrac ip=a ipport=6231 pcmk_host_list=n2":   "imm idrac -",
		"device fence_imm ip=a pcmk_host_list=n1\ndevice fence_idrac ip=a target=0x82 pcmk_host_list=n2":   "imm idrac -",
		"device fence_imm ip=lrm:// pcmk_host_list=n1\ndevice fence_idrac ip=lrm:// pcmk_host_list=n2":     "imm idrac -",
	} {
		if got := firstRuns(t, parseConfig(t, config)); got != want {
			t.Errorf("with %q, the plans run %q, want %q", config, got, want)
		}
	}
}

func TestControlsOneMachine_DRAC5(t *testing.T) {
	for version, want := range map[string]bool{"DRAC 5": true, "DRAC CMC": false, "": false} {
		d := Device{Agent: "fence_drac5", Params: map[string]string{"ip": "a", "drac_version": version}}
		if got := d.ControlsOneMachine(); got != want {
			t.Errorf("ControlsOneMachine() with drac_version %q = %t, want %t", version, got, want)
		}
	}
}

func TestPlan_UsesBMCForTheNodeWithItsGUID(t *testing.T) {
	const guid, inSMBIOSOrder = "00112233445566778899aabbccddeeff", "33221100554477668899aabbccddeeff"
	for _, c := range []struct{ params, owners, machine, reported, want string }{
		{"", "n1", guid, guid, "imm - -"},
		{"", "n2", guid, inSMBIOSOrder, "- imm -"},
		{"pcmk_host_list=n1,n2", "n2", guid, guid, "- imm -"},
		{"pcmk_host_list=n2", "n1", guid, guid, "- - -"},
		{"pcmk_host_list=n2", "n1 n2", guid, guid, "- imm -"},
		{"pcmk_host_list=n2", "n1", guid, "0123456789abcdef0123456789abcdef", "- imm -"},
		{"pcmk_host_list=n2", "n1", placeholderGUID, placeholderGUID, "- imm -"},
		{"pcmk_host_list=n2", "removed", guid, guid, "- imm -"},
	} {
		doc := parseConfig(t, "device fence_imm ip=a "+c.params)
		ops := IdentitiesOf(doc).RecordBMC("fence_imm", DevicesOf(doc, 0).On("")[0].BMCFor(""), c.reported)
		for _, node := range strings.Fields(c.owners) {
			ops = append(ops, IdentitiesOf(doc).RecordMachine(node, []string{c.machine})...)
		}
		doc, err := cib.ApplyBatch(doc, cib.Batch{Ops: ops}, "")
		if err != nil {
			t.Fatal(err)
		}
		if got := firstRuns(t, doc); got != c.want {
			t.Errorf("%+v: the plans run %q", c, got)
		}
		if again := IdentitiesOf(doc).RecordMachine(strings.Fields(c.owners)[0], []string{c.machine}); again != nil {
			t.Errorf("%+v: RecordMachine repeats the change %v", c, again)
		}
	}
}

// fence_ilo cannot read a GUID.
func TestPlan_UsesGUIDThatAnotherDeviceHasRead(t *testing.T) {
	const guid = "00112233445566778899aabbccddeeff"
	for config, want := range map[string]string{
		"device fence_ilo ip=a pcmk_host_list=n2\ndevice fence_imm ip=a pcmk_host_list=n2": "- - -",
		"device fence_ilo ip=a\ndevice fence_imm ip=a pcmk_host_list=n2":                   "ilo - -",
		"device fence_ilo ip=b pcmk_host_list=n2\ndevice fence_imm ip=a pcmk_host_list=n2": "- ilo -",
		"device fence_ilo ip=a pcmk_host_list=n2":                                          "- ilo -", // the record is stale
	} {
		doc := parseConfig(t, config)
		bmc := Device{Agent: "fence_imm", Params: map[string]string{"ip": "a"}}.BMCFor("")
		ops := append(IdentitiesOf(doc).RecordBMC("fence_imm", bmc, guid), IdentitiesOf(doc).RecordMachine("n1", []string{guid})...)
		doc, err := cib.ApplyBatch(doc, cib.Batch{Ops: ops}, "")
		if err != nil {
			t.Fatal(err)
		}
		if got := firstRuns(t, doc); got != want {
			t.Errorf("with %q, the plans run %q, want %q", config, got, want)
		}
	}
}

func TestPlan_TriesBMCLastThatReportedRunningNodeAsOff(t *testing.T) {
	const devices = "device fence_imm ip=a pcmk_host_list=n1\ndevice fence_apc ip=b\n"
	for _, config := range []string{devices, devices + "level 1 target=n1 fence_imm\nlevel 2 target=n1 fence_apc"} {
		doc := parseConfig(t, config)
		current := ConfigOf(DevicesOf(doc, 0).On("")[0])
		for reading, want := range map[PowerReading]string{
			{Device: "fence_imm", Config: current, State: PowerOff}:   "fence_apc",
			{Device: "fence_imm", Config: current, State: PowerOn}:    "fence_imm",
			{Device: "fence_imm", Config: "earlier", State: PowerOff}: "fence_imm",
		} {
			plan := NewPlan(doc, Request{Target: "n1", Action: Off, Members: []Member{{2, "n2"}}, Readings: []PowerReading{reading}})
			if got := plan.Begin(time.Unix(1, 0))[0].(Run).Device.ID; got != want {
				t.Errorf("with %q and %+v, the plan runs %s, want %s", config, reading, got, want)
			}
		}
	}
}
