package server

import (
	"context"
	"os"
	"path/filepath"
	"testing"
)

func TestStartSettings_FollowEveryFile(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		becomeOwner(t, s)
		_, err := editFile(s.configFile(), func(old string) string { return old + "max_connections = 20\ninclude_dir 'conf.d'\n" })
		check(t, err, os.Mkdir(s.inData("conf.d"), 0o700))
		for _, step := range []struct{ file, text, want string }{
			{s.inData("conf.d", "a.conf"), "", "20"},
			{s.inData("conf.d", "b.conf"), "max_connections = 30\n", "30"},
			{s.inData("conf.d", "b.conf"), "MAX_Connections 40", "40"},
			{filepath.Join(s.Dir, startSettingsFile), `{"Source":`, "40"},
			{s.inData("postgresql.auto.conf"), "max_connections = 50\n", "50"},
			{s.inData("postgresql.auto.conf"), "max_connections = many\n", ""},
		} {
			check(t, os.WriteFile(step.file, []byte(step.text), 0o600))
			for range 2 {
				values, err := s.Config.startSettings(t.Context())
				if got := values["max_connections"]; got != step.want || (err != nil) != (step.want == "") {
					t.Errorf("after writing %q to %s: got %q, %v; want %q", step.text, step.file, got, err, step.want)
				}
			}
		}
	})
}

func TestStartSettings_SecondStartNeedsNoProgram(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		becomeOwner(t, s)
		_, err := editFile(s.configFile(), func(old string) string { return old + "listen_addresses = localhost\n" })
		check(t, err)
		noPrograms, cancel := context.WithCancel(t.Context())
		cancel()
		for _, ctx := range []context.Context{t.Context(), noPrograms} {
			check(t, s.Settings.write(map[string]string{}))
			_, err := s.Config.startSettings(ctx)
			check(t, err, s.Settings.change(map[string]string{"listen_addresses": "*"}))
			values, err := s.Config.startSettings(ctx)
			if err != nil || values["listen_addresses"] != "*" {
				t.Errorf("listen_addresses = %q, %v; want the agent's value", values["listen_addresses"], err)
			}
		}
	})
}
