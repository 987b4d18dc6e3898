package core

import (
	"slices"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
)

func TestVisibleState_OmitsWarningsAboutHiddenAlerts(t *testing.T) {
	parse := func(alerts string) *cib.Document {
		doc, err := cib.Parse([]byte("<cib><configuration><alerts>" + alerts + "</alerts></configuration></cib>"))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	const chat = `<alert id="chat" path="gpcs:webhook"><recipient id="r" value="http://secret/"/></alert>`
	warnings := []string{"The disk is full", "Alert 'chat' cannot reach its recipient 'r': secret responded with 503"}
	for visible, want := range map[string][]string{chat: warnings, "": warnings[:1], `<alert id="chat" path="gpcs:webhook"/>`: warnings[:1]} {
		if got := VisibleState(api.State{Warnings: warnings}, parse(chat), parse(visible)).Warnings; !slices.Equal(got, want) {
			t.Errorf("warnings for a user who sees %q = %q, want %q", visible, got, want)
		}
	}
}
