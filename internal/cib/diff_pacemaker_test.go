package cib

import (
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// removeAmbiguous removes the elements that a format 2 path cannot distinguish from their siblings.
func removeAmbiguous(e *Element) {
	seen := map[string]bool{}
	for _, c := range e.ChildElements() {
		if k := keyOf(c); k.id == "" || seen[k.tag] || k.id == "it's" {
			e.RemoveChild(c)
			continue
		}
		seen[c.FullTag()] = true
		removeAmbiguous(c)
	}
}

func TestPacemakerPatch_RoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		old, new := anyDocument(t, 1), anyDocument(t, 2)
		for _, d := range []*Document{old, new} {
			for _, section := range []string{"resources", "status"} {
				removeAmbiguous(d.Section(section))
			}
		}
		diff := PacemakerDiff(old, new, true)
		diff.CreateAttr("digest", PatchDigest(new.Root()))
		got, err := PacemakerPatch(old, diff)
		if err != nil {
			t.Fatalf("%v\n%s\n%s\n%s", err, old.Bytes(), new.Bytes(), Print(diff))
		}
		if got.Digest() != new.Digest() {
			t.Fatalf("patched:\n%s\nwanted:\n%s\ndiff:\n%s", got.Bytes(), new.Bytes(), Print(diff))
		}
	})
}

// The expected output follows crm_diff(8).
func TestPacemakerDiff_MatchesCrmDiff(t *testing.T) {
	for _, c := range []struct{ name, old, new, want string }{
		{"two elements swapped", `<a id="1"/><a id="2"/>`, `<a id="2"/><a id="1"/>`,
			`<change operation="move" path="/cib/configuration/a[@id='2']" position="0"/>`},
		{"attributes in another order", `<a id="1" x="1" y="2"/>`, `<a id="1" y="2" x="1"/>`,
			`<target admin_epoch="0" epoch="1" num_updates="0"/></version></diff>`},
		{"attribute order together with another change", `<a id="1" x="1" y="2"/><b/>`, `<a id="1" y="2" x="1"/>`,
			`<change-attr name="y" operation="set" value="2"/><change-attr name="x" operation="set" value="1"/>`},
		{"deleted comment", `<!--x--><a/>`, `<a/>`, `<change operation="delete" path="/cib/configuration/comment" position="0"/>`},
		{"added comment", `<a/>`, `<a/><!--x-->`, `<change operation="create" path="/cib/configuration" position="1"><!--x--></change>`},
		{"moved comment", `<!--x--><a/>`, `<a/><!--x-->`, `<change operation="delete" path="/cib/configuration/comment" position="0"/>` +
			`<change operation="create" path="/cib/configuration" position="1"><!--x--></change>`},
	} {
		document := func(inner string) *Document {
			return mustParse(t, `<cib epoch="1"><configuration>`+inner+`</configuration></cib>`)
		}
		lines := strings.Split(string(Print(PacemakerDiff(document(c.old), document(c.new), true))), "\n")
		for i := range lines {
			lines[i] = strings.TrimSpace(lines[i])
		}
		if got := strings.Join(lines, ""); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s lacks %s", c.name, got, c.want)
		}
	}
}

func TestPacemakerPatch_RejectsMismatch(t *testing.T) {
	old := mustParse(t, `<cib epoch="1"><configuration><nodes/></configuration></cib>`)
	new := mustParse(t, `<cib epoch="2"><configuration/></cib>`)
	diff := PacemakerDiff(old, new, false)
	if _, err := PacemakerPatch(new, diff); !errors.Is(err, ErrPatch) {
		t.Errorf("patching a different version: got %v, want ErrPatch", err)
	}
	diff.CreateAttr("digest", PatchDigest(old.Root()))
	if _, err := PacemakerPatch(old, diff); !errors.Is(err, ErrPatch) {
		t.Errorf("patching with a wrong digest: got %v, want ErrPatch", err)
	}
}
