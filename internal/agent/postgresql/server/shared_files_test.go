package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

func TestReloadFiles_TellsWithdrawnChangesApart(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := s.Lifecycle.Start(ctx, time.Minute); err != nil {
			t.Fatal(err)
		}
		config, err := os.ReadFile(s.configFile())
		if err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct{ text, want string }{
			{string(config), "{[] []}"},
			{string(config) + "Max_Files_Per_Process = 500\n", "{[max_files_per_process] []}"},
			{string(config), "{[] [max_files_per_process]}"},
			{strings.Replace(string(config), "shared_buffers = 8MB\n", "", 1), "{[shared_buffers] [max_files_per_process]}"},
			{string(config), "{[] [max_files_per_process]}"},
		} {
			writeErr := os.WriteFile(s.configFile(), []byte(step.text), 0o600)
			pending, err := s.SharedFiles.ReloadFiles(ctx)
			if got := fmt.Sprint(pending); errors.Join(writeErr, err) != nil || got != step.want {
				t.Fatalf("ReloadFiles = %s, %v, want %s for:\n%s", got, errors.Join(writeErr, err), step.want, step.text)
			}
		}
	})
}
