package history

import (
	"fmt"
	"testing"
	"time"
)

func TestFilesToDrop(t *testing.T) {
	now := time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC)
	var files []StoredFile
	for back := range 5 {
		at := now.AddDate(0, 0, -back)
		for i := range 2 {
			files = append(files, StoredFile{fmt.Sprintf("docs%d.%d", back, i), at.Add(time.Duration(i) * time.Minute), 10, true, false})
		}
		files = append(files, StoredFile{fmt.Sprintf("list%d", back), at, 10, false, false})
	}
	for _, c := range []struct {
		limit Limit
		want  string
	}{
		{Limit{1000, 400}, "[]"}, {Limit{130, 400}, "[docs4.0 docs4.1]"}, {Limit{119, 400}, "[docs4.0 docs4.1 list4 docs3.0]"},
		{Limit{1000, 3}, "[docs4.0 docs4.1 list4]"},
		{Limit{0, 400}, "[docs4.0 docs4.1 list4 docs3.0 docs3.1 list3 docs2.0 docs2.1 list2 docs1.0 docs1.1 list1 docs0.0 docs0.1 list0]"},
	} {
		got := []string{}
		for _, k := range FilesToDrop(files, c.limit, now) {
			got = append(got, k.Name)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%+v: %v, want %s", c.limit, got, c.want)
		}
	}
}

func TestParseLimit(t *testing.T) {
	for _, c := range []struct {
		size, days string
		want       Limit
		bad, none  bool
	}{{"", "", DefaultLimit, false, false}, {"0", "", Limit{0, 400}, false, true}, {"10", "7", Limit{10 << 20, 7}, false, false},
		{"", "0", Limit{64 << 20, 0}, false, true}, {"64MB", "-1", DefaultLimit, true, false}} {
		got, err := ParseLimit(c.size, c.days)
		if got != c.want || (err != nil) != c.bad || got.Disabled() != c.none {
			t.Errorf("ParseLimit(%q, %q) = %+v, %v; want %+v, error %t, disabled %t", c.size, c.days, got, err, c.want, c.bad, c.none)
		}
	}
}

func TestFilesToDrop_OrdersFilesOfOneDayByNumber(t *testing.T) {
	now := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	files := []StoredFile{{"20261123-10.jsonl.gz", now, 10, false, false}, {"20261123-11.jsonl", now, 10, false, false}, {"20261123-9.jsonl.gz", now, 10, false, false}}
	if got := FilesToDrop(files, Limit{20, 400}, now); len(got) != 1 || got[0] != files[2] {
		t.Errorf("FilesToDrop() = %v, want only %v", got, files[2])
	}
}
