package dbstatus

import "testing"

func TestStateOf_ReadsOnlyTheStateWord(t *testing.T) {
	for value, want := range map[string]State{
		"":                                  "",
		"state=primary":                     Primary,
		"lag-mb=32 state=streaming":         Streaming,
		"data=standby":                      "",
		"state=stuck note=in state=primary": Stuck,
	} {
		if got := StateOf(value); got != want {
			t.Errorf("StateOf(%q) = %q, want %q", value, got, want)
		}
	}
}
