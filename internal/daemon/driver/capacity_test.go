package driver

import "testing"

func TestParseLoad(t *testing.T) {
	for _, c := range []struct {
		text       string
		processors int
		want       int
	}{{"3.25 1.00 0.50 2/300 4711\n", 2, 160}, {"0.07 0.10 0.09 1/128 9\n", 4, 0}, {"41.90 36.87 21.17 30/900 1\n", 2, 2090}, {"", 2, 0}} {
		if got := parseLoad(c.text, c.processors); got != c.want {
			t.Errorf("%q with %d processors: load = %d%%, want %d%%", c.text, c.processors, got, c.want)
		}
	}
}
