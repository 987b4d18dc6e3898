package unitname

import (
	"slices"
	"testing"
)

func TestAgentType_LeadsBackToTheFile(t *testing.T) {
	for _, tc := range []struct {
		file, want string
		isListed   bool
	}{
		{"shop.service", "shop", true}, {"php8.2-fpm.service", "php8.2-fpm", true}, {"getty@.service", "getty@", true},
		{"report.timer", "report.timer", true}, {"srv.mount", "srv.mount", true}, {"backup.timer.service", "backup.timer.service", true},
		{"multi-user.target", "multi-user.target", false}, {"shop.service.d", "shop.service.d", false}, {"README", "README", false},
	} {
		got, isListed := AgentType(tc.file)
		if got != tc.want || isListed != tc.isListed || isListed && Full(got) != tc.file {
			t.Errorf("AgentType(%q) = %q, %t, which names %q; want %q, %t", tc.file, got, isListed, Full(got), tc.want, tc.isListed)
		}
	}
}

func TestFiles_AddsTheTemplateOfAnInstance(t *testing.T) {
	for unit, want := range map[string][]string{
		"shop.service": {"shop.service"}, "getty@.service": {"getty@.service"}, "dump@a.b.timer": {"dump@a.b.timer", "dump@.timer"},
	} {
		if got := Files(unit); !slices.Equal(got, want) {
			t.Errorf("Files(%q) = %q, want %q", unit, got, want)
		}
	}
}
