package web

import (
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

// A wrong password causes exactly one error message, and the correct password works afterwards.
func TestLogin(t *testing.T) {
	tier.Fast(t)
	s := newSession(t)
	s.must(s.Open("https://node1:2224/"))
	s.must(s.SubmitLogin(User, "wrong"))
	const sentence = "wrong user or password"
	s.awaitText("(?i)" + sentence)
	if text, _ := s.Text(); strings.Count(strings.ToLower(text), sentence) != 1 {
		t.Errorf("more than one message:\n%s", text)
	}
	s.must(s.LoginHere(User, Password))
	matrix := s.matrix()
	if is := matrix["web_server"]; len(is) != 3 || !strings.Contains(is["node1"]+is["node2"]+is["node3"], "Started") {
		t.Errorf("row web_server = %v in %v, want it started on one of three nodes", is, matrix)
	}
}

// Login and logout apply to all tabs of a browser context, and not to other contexts.
func TestLogin_SharedByTabs(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	tab, err := s.NewTab()
	second := wrapTab(t, tab, err)
	second.must(second.Open(Address("node1") + "#/events"))
	second.find("heading", "Events")
	anonymous := newSession(t)
	anonymous.must(anonymous.Open(Address("node1") + "#/events"))
	anonymous.find("textbox", "Password")
	if text, _ := anonymous.Text(); strings.Contains(text, "web_server") {
		t.Errorf("an unauthenticated user sees cluster data:\n%s", text)
	}
	s.press("", "^hacluster$")
	s.press("button", "Log out")
	s.find("textbox", "Password")
	second.find("textbox", "Password")
}
