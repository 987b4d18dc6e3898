package viewmodel

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/test/compare/parity"
	"gpcs/test/testutil/recordings"
)

// shapes are the schemas against which pcs-web-ui validates a response, field by field. The types s, n and b are a
// string, a number and a boolean. [x] is a list of x, {x} is an object with values of type x, and x|null is nullable. A
// "?" after a field name makes the field optional. Any other type is the name of a shape, or a list of allowed values
// separated by slashes.
var shapes = map[string]string{
	"cluster": `cluster_name:s status:ok/warning/error/unknown quorate:b|null error_list:[issue] warning_list:[issue] node_list:[node]
		resource_list:[resource] pcsd_capabilities:[s] cluster_settings?:{s} constraints?:constraints groups?:[s] known_nodes?:[s]
		corosync_online?:[s] corosync_offline?:[s] pacemaker_online?:[s] pacemaker_offline?:[s] pacemaker_standby?:[s]
		node_attr?:{[nv]} nodes_utilization?:{[nv]} fence_levels?:{[level]} alerts?:[alert]|null acls?:acls username?:s status_version?:2`,
	"issue": `message:s type?:s node_list?:[s]`,
	"nv":    `id:s name:s value:s`,
	"level": `level:s devices:s`,
	"node": `name:s status:online/standby/offline error_list:[issue] warning_list:[issue] id:s quorum:b|null uptime:s corosync:b corosync_enabled:b
		pacemaker:b pacemaker_enabled:b pcsd_enabled:b services:services sbd_config:{s}|null`,
	"silent":    `name:s status:unknown error_list:[issue] warning_list:[issue]`,
	"services":  `pacemaker:service pacemaker_remote:service corosync:service pcsd:service sbd:service`,
	"service":   `installed:b running:b enabled:b version?:s|null`,
	"primitive": common + ` class:s provider:s|null type:s agentname:s stonith:b instance_attr:[nv] utilization:[nv] crm_status:[instance] operations:[operation]`,
	"group":     common + ` members:[primitive]`,
	"clone":     common + ` member:resource promotable:b`,
	"instance": `id:s resource_agent:s role:s managed:b failed:b active:b orphaned:b failure_ignored:b nodes_running_on:n pending:s|null
		node:instancenode|null target_role?:s|null blocked?:b`,
	"instancenode": `name:s id:s cached:b`,
	"operation": `id:s operation:s|null operation_key:s|null on_node:s|null exit_reason:s|null transition_key:s|null transition_magic:s|null
		crm_debug_origin:s|null crm_feature_set:s|null op_digest:s|null op_force_restart:s|null op_restart_digest:s|null call_id:n rc_code:n
		op_status:n interval:n exec_time:n queue_time:n last_rc_change:n last_run:n`,
	"constraints": `rsc_location?:[location] rsc_colocation?:[colocation] rsc_order?:[order] rsc_ticket?:[ticket]`,
	"location":    `id:s rsc?:s rsc-pattern?:s node?:s score?:s score-attribute?:s role?:s resource-discovery?:s rule_string?:s`,
	"colocation": `id:s rsc?:s with-rsc?:s score?:s score-attribute?:s rsc-role?:s with-rsc-role?:s node-attribute?:s influence?:s
		rsc-instance?:s with-rsc-instance?:s sets?:[set]`,
	"order": `id:s first?:s then?:s first-action?:s then-action?:s score?:s kind?:s symmetrical?:s require-all?:s ` +
		`first-instance?:s then-instance?:s sets?:[set]`,
	"ticket":    `id:s ticket:s rsc?:s rsc-role?:s loss-policy?:s sets?:[set]`,
	"set":       `id:s sequential?:s require-all?:s ordering?:s action?:s role?:s score?:s kind?:s resources:[s]`,
	"acls":      `role:{role} user:{[s]} target:{[s]} group:{[s]}`,
	"role":      `description:s permissions:[s]`,
	"alert":     `id:s path:s description:s instance_attributes:[nv] meta_attributes:[nv] recipient_list:[recipient]`,
	"recipient": `id:s value:s description:s instance_attributes:[nv] meta_attributes:[nv]`,
}

const common = `id:s class_type:s status:running/disabled/failed/blocked/partially_running disabled:b parent_id:s|null meta_attr:[nv]
	error_list:[issue] warning_list:[issue]`

// shapeError describes the first place at which v does not match shape. It returns "" if v matches.
func shapeError(v any, shape, at string) string {
	bare, nullable := strings.CutSuffix(shape, "|null")
	switch {
	case v == nil && nullable:
		return ""
	case bare[0] == '[':
		list, ok := v.([]any)
		if !ok {
			return fmt.Sprintf("%s: %v is not a list", at, v)
		}
		for i, item := range list {
			if violation := shapeError(item, bare[1:len(bare)-1], fmt.Sprintf("%s[%d]", at, i)); violation != "" {
				return violation
			}
		}
		return ""
	case bare[0] == '{':
		object, ok := v.(map[string]any)
		if !ok {
			return fmt.Sprintf("%s: %v is not an object", at, v)
		}
		for name, item := range object {
			if violation := shapeError(item, bare[1:len(bare)-1], at+"."+name); violation != "" {
				return violation
			}
		}
		return ""
	}
	object, _ := v.(map[string]any)
	switch bare {
	case "resource":
		bare = fmt.Sprint(object["class_type"])
	case "node":
		if object["status"] == unknown {
			bare = "silent"
		}
	}
	if fields, ok := shapes[bare]; ok {
		return objectShapeError(object, fields, at)
	}
	ok := false
	switch bare {
	case "s":
		_, ok = v.(string)
	case "n":
		_, ok = v.(float64)
	case "b":
		_, ok = v.(bool)
	default:
		text, isText := v.(string)
		ok = isText && slices.Contains(strings.Split(bare, "/"), strings.ReplaceAll(text, " ", "_"))
	}
	if !ok {
		return fmt.Sprintf("%s: %v is not %s", at, v, bare)
	}
	return ""
}

func objectShapeError(object map[string]any, fields, at string) string {
	if object == nil {
		return at + ": not an object"
	}
	left := maps.Clone(object)
	for _, field := range strings.Fields(fields) {
		name, shape, _ := strings.Cut(field, ":")
		name, optional := strings.CutSuffix(name, "?")
		v, present := left[name]
		delete(left, name)
		if !present && !optional {
			return at + "." + name + " is missing"
		}
		if present {
			if violation := shapeError(v, shape, at+"."+name); violation != "" {
				return violation
			}
		}
	}
	for name := range left {
		return at + "." + name + " is not in the shape"
	}
	return ""
}

// buildAndValidate builds a status, and returns it with the first schema violation that pcs-web-ui would find, or "".
func buildAndValidate(t *testing.T, f Facts) (Status, string) {
	t.Helper()
	s, err := New(f)
	if err != nil {
		t.Fatal(err)
	}
	data, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	var v any
	if err := json.Unmarshal(data, &v); err != nil {
		t.Fatal(err)
	}
	return s, shapeError(v, "cluster", "")
}

// TestNew_MatchesSchemaForCorpus builds the status of every cluster in the scheduler corpus, with half of the daemons
// not responding, and validates it as pcs-web-ui does.
func TestNew_MatchesSchemaForCorpus(t *testing.T) {
	cases, err := parity.Load()
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		doc, err := cib.Parse([]byte(c.Files["input.xml"]))
		if err != nil {
			t.Fatalf("%s: %v", c.Name, err)
		}
		f := Facts{Doc: doc, Now: time.Unix(1700000000, 0).UTC(), State: api.State{ClusterName: c.Name, Running: true}, Hosts: map[string]Host{}}
		for i, node := range doc.Find("nodes").SelectElements("node") {
			name := node.SelectAttrValue("uname", "")
			f.Nodes = append(f.Nodes, name)
			f.State.View.Members = append(f.State.View.Members, api.Member{Name: name, Online: true})
			if i%2 == 0 {
				f.Hosts[name] = host
			}
		}
		if _, violation := buildAndValidate(t, f); violation != "" {
			t.Errorf("%s: %s", c.Name, violation)
		}
	}
}

var host = Host{ID: "1", Uptime: Uptime(26*time.Hour + 61*time.Second), Corosync: true, Pacemaker: true, PcsdEnabled: true,
	Services: map[string]api.Service{"pacemaker": {Installed: true, Running: true}, "pacemaker_remote": {}, "corosync": {Installed: true}, "pcsd": {}, "sbd": {}}}
