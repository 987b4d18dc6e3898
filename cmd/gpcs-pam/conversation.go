package main

import (
	"fmt"
	"regexp"
	"strings"
)

// secondFactor matches the prompts of modules that ask for something other than the password. PAM has no way to mark
// them. The process sets no locale, so the prompts are not translated.
var secondFactor = regexp.MustCompile(`second factor|one.time|verification|passcode|yubikey|\b([ht]?otp|token|code|pin)\b`)

// conversation responds to the prompts of one transaction.
type conversation struct {
	password string

	prompts    int    // number of prompts so far
	unanswered string // the last prompt that did not get the password
}

// respond returns the response to a prompt, or false if the conversation must fail. hidden is true if a terminal would
// not echo the response.
//
// Only a password prompt gets the password, because a module may send a second factor to another server. Other hidden
// prompts get an empty response. sssd then accepts a user whose second factor is optional or follows the password.
func (c *conversation) respond(prompt string, hidden bool) (string, bool) {
	c.prompts++
	canRespond := hidden && c.password != ""
	if canRespond && isPasswordPrompt(prompt, c.prompts == 1) {
		return c.password, true
	}
	c.unanswered = prompt
	return "", canRespond
}

// isPasswordPrompt reports whether a hidden prompt asks for the password. The first prompt may have any text, because
// administrators can configure it. Each module in a stack may ask for the password again.
func isPasswordPrompt(prompt string, first bool) bool {
	prompt = strings.ToLower(prompt)
	if strings.HasPrefix(prompt, "password") { // includes the combined prompt "Password and code"
		return true
	}
	return !secondFactor.MatchString(prompt) && (first || strings.Contains(prompt, "password"))
}

// hint returns text to append to the reason of a refusal, or "" if every prompt got the password.
func (c *conversation) hint() string {
	if c.unanswered == "" {
		return ""
	}
	return fmt.Sprintf(" (a module asked for %q, but gpcsd can supply only the password)", strings.TrimSpace(c.unanswered))
}
