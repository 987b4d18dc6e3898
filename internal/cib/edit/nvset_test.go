package edit

import (
	"testing"

	"gpcs/internal/cib"
)

func TestNvsetValue_HasThePrecedenceOfTheCluster(t *testing.T) {
	const low = `<meta_attributes id="low"><nvpair id="low-a" name="a" value="low"/></meta_attributes>`
	for sets, want := range map[string]string{
		`<meta_attributes id="s"><nvpair id="s-a" name="a" value="first"/></meta_attributes>` + low:                   "low",
		`<meta_attributes id="s" score="1"><nvpair id="s-a" name="a" value="high"/></meta_attributes>` + low:          "high",
		low + `<meta_attributes id="s"><rule id="never"/><nvpair id="s-a" name="a" value="ruled"/></meta_attributes>`: "low",
		low + `<meta_attributes id-ref="shared"/>`:                                                                    "shared",
		low + `<meta_attributes id="s"><nvpair id-ref="shared-a"/></meta_attributes>`:                                 "shared",
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="r">` + sets + `</primitive><primitive id="other">` +
			`<meta_attributes id="shared"><nvpair id="shared-a" name="a" value="shared"/></meta_attributes>` +
			`</primitive></resources></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := NvsetValue(cib.FindResource(doc, "r"), cib.MetaAttributes, "a"); got != want {
			t.Errorf("NvsetValue(%s) = %q, want %q", sets, got, want)
		}
	}
}
