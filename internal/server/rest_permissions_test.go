package server

import (
	"net/http"
	"reflect"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// The route must refuse these changes by itself, because clients other than gpcs can call it.
func TestSetPermission_RefusesInvalidChangesAndEscalation(t *testing.T) {
	n := start(t, nil)
	tokens := n.createUserPerLevel()
	before, err := auth.Permissions(n.root)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		user, body string
		code       int
	}{
		{"write", `{"type":"user","name":"write","allow":["grant"]}`, http.StatusForbidden},
		{"grant", `{"type":"user","name":"grant","allow":["full"]}`, http.StatusForbidden},
		{"grant", `{"type":"user","name":"full","allow":[]}`, http.StatusForbidden},
		{"full", `{"type":"user","name":"anna","allow":["superuser"]}`, http.StatusBadRequest},
		{"full", `{"type":"user","name":"a\nb","allow":["read"]}`, http.StatusBadRequest},
		{"full", `{"type":"user","name":"` + strings.Repeat("a", 257) + `","allow":["read"]}`, http.StatusBadRequest},
	} {
		if code, text := n.postJSON(api.PathPermissions, c.body, tokens[c.user]); code != c.code {
			t.Errorf("%.80s by %s = %d %s, want %d", c.body, c.user, code, text, c.code)
		}
	}
	if after, err := auth.Permissions(n.root); err != nil || !reflect.DeepEqual(after, before) {
		t.Errorf("permissions after refused changes = %v, %v, want %v", after, err, before)
	}
	if code, text := n.postJSON(api.PathPermissions, `{"type":"user","name":"anna","allow":["full"]}`, tokens["full"]); code != http.StatusOK {
		t.Fatalf("granting full as a user who has it = %d %s, want 200", code, text)
	}
	if after, _ := auth.Permissions(n.root); len(after) != len(before)+1 || !auth.Grants(after, auth.User{Name: "anna"}, auth.Full) {
		t.Errorf("permissions = %v, want the earlier entries and full for anna", after)
	}
}
