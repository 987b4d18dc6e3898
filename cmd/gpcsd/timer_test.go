package main

import "testing"

func TestDescribeJobFailure(t *testing.T) {
	for variables, want := range map[[3]string]string{
		{"success", "exited", "0"}:    "",
		{"success", "exited", "3"}:    "", // SuccessExitStatus
		{"success", "killed", "TERM"}: "was interrupted by SIGTERM",
		{"exit-code", "exited", "3"}:  "has failed with exit status 3",
		{"exit-code", "", ""}:         "has failed with the result exit-code", // ExecStartPre
		{"timeout", "killed", "TERM"}: "has exceeded the timeout of its unit",
	} {
		if got := describeJobFailure(variables[0], variables[1], variables[2]); got != want {
			t.Errorf("describeJobFailure(%q) = %q, want %q", variables, got, want)
		}
	}
}
