package listing

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestResourceUtilization_SortsByID(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><resources>
<primitive id="web" class="lsb" type="x"><utilization id="w"><nvpair id="w1" name="cpu" value="1"/></utilization></primitive>
<primitive id="db" class="lsb" type="x"><utilization id="d"><nvpair id="d1" name="cpu" value="2"/></utilization></primitive>
</resources></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	all, _ := ReadResources(doc, time.Time{})
	got, _ := ResourceUtilization(all, "")
	if want := []string{"Resource Utilization:", " db: cpu=2", " web: cpu=1"}; !slices.Equal(got, want) {
		t.Errorf("ResourceUtilization() = %q, want %q", got, want)
	}
}
