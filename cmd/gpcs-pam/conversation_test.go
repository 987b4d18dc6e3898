package main

import (
	"slices"
	"testing"
)

func TestConversation_GivesPasswordOnlyToPasswordPrompts(t *testing.T) {
	for _, c := range []struct{ prompts, want []string }{
		{[]string{"Password: "}, []string{"secret"}},
		{[]string{"Kennwort: "}, []string{"secret"}},
		{[]string{"Password: ", "Password: ", "LDAP Password: "}, []string{"secret", "secret", "secret"}},
		{[]string{"Password & verification code: "}, []string{"secret"}},
		{[]string{"First Factor: ", "Second Factor (optional): "}, []string{"secret", ""}},
		{[]string{"Password: ", "Response: "}, []string{"secret", ""}},
		{[]string{"Password: ", "One-time password (OATH) for `dora': "}, []string{"secret", ""}},
		{[]string{"Verification code: ", "Password: "}, []string{"", "secret"}},
	} {
		dialog := conversation{password: "secret"}
		var got []string
		for _, prompt := range c.prompts {
			response, ok := dialog.respond(prompt, true)
			if !ok {
				t.Errorf("respond(%q) fails the conversation, want a response", prompt)
			}
			got = append(got, response)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("responses to %q = %q, want %q", c.prompts, got, c.want)
		}
	}
}

func TestConversation_FailsOnVisiblePromptOrWithoutPassword(t *testing.T) {
	for password, hidden := range map[string]bool{"secret": false, "": true} {
		dialog := conversation{password: password}
		if got, ok := dialog.respond("Password: ", hidden); ok || got != "" {
			t.Errorf("respond(hidden=%v) with password %q = %q, %v, want a failure", hidden, password, got, ok)
		}
	}
}
