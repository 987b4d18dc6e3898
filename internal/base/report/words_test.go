package report

import "testing"

func TestWords_ReadAsEnglish(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{JoinAnd(nil), ""},
		{JoinAnd([]string{"a"}), "a"},
		{JoinAnd([]string{"a", "b"}), "a and b"},
		{JoinAnd([]string{"a", "b", "c"}), "a, b and c"},
		{Count(0, "node"), "0 nodes"},
		{Count(1, "node"), "1 node"},
		{Count(2, "address"), "2 addresses"},
		{Capitalize(""), ""},
		{Capitalize("école"), "École"},
		{Capitalize("the CIB"), "The CIB"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}
