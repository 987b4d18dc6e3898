package strict

import (
	"strings"
	"testing"
	"time"
)

func TestDuration_UsesValuesAsWritten(t *testing.T) {
	for want, texts := range map[time.Duration][]string{
		0:                      {"0", "0s", "0.0", "PT0S"},
		500 * time.Millisecond: {"0.5", ".5s", "0.5s", "500ms", "500msec", "500 milliseconds", "500000us", "PT0.5S"},
		6 * time.Second:        {"6", "06", "+6s", " 6 S ", "6.s", "0.1min", "6seconds", "P6S"},
		10 * time.Second:       {"010", "010s"},
		90 * time.Second:       {"1m30s", "1min 30sec", "1m30", "1.5m", "PT1M30S"},
		time.Hour:              {"1h0", "1h00", "3600s0"},
		36 * time.Hour:         {"1d12h", "1.5 days", "36hr", "P1DT12H"},
		30 * Day:               {"P1M", "4w2d"},
		longest:                {"99999999999999999999h", "P100Y"},
	} {
		for _, text := range texts {
			if got, ok := (Duration{}).Parse(text); got != want || !ok {
				t.Errorf("Parse(%q) = %v, %v, want %v, true", text, got, ok, want)
			}
		}
	}
}

func TestDuration_RefusesWhatItWouldMisread(t *testing.T) {
	for _, text := range []string{"", "+", ".", "s", "-5s", "5sx", "5months", "1h30", "1h05", "1d0", "1hx0", "1 2", "1,5s", "1.2.3s", "1e3", "0x10",
		"5s-", "P", "PT", "PT5", "PT-5S", "PT5S/x", "PT5S x", "INFINITY", strings.Repeat("1s", 51)} {
		if got, ok := (Duration{}).Parse(text); ok {
			t.Errorf("Parse(%q) = %v, want a refusal", text, got)
		}
	}
}

func TestTypes_EnforceTheirBounds(t *testing.T) {
	for _, test := range []struct {
		of                       Type
		expected, valid, invalid string
	}{
		{Duration{}, "a duration such as 5s", "0 1ns", "-1"},
		{Duration{Min: 100 * time.Millisecond, Max: time.Hour}, "a duration from 100ms to 1h, such as 5s", "0.1 1h", "99ms 61m"},
		{Duration{Min: time.Second, WholeSeconds: true, NeedsUnit: true, Example: "1d"},
			"a duration of 1s or more in whole seconds, such as 1d", "1s 0.5m 2000ms", "0s 1.5s 30 1m30"},
		{Count{Min: 1}, "a positive integer", "1 +2 03 99999999999999999999", "0 -1 1.0 1e3 3x INFINITY"},
		{Port, "a number from 1 to 65535", "1 65535", "0 65536 99999999999999999999"},
		{Choice{"a", "b"}, "one of 'a', 'b'", "a B", "c"},
		{Bool{}, "true or false", "true No 1", "2 maybe"},
	} {
		if got := test.of.Expected(); got != test.expected {
			t.Errorf("%+v: Expected() = %q, want %q", test.of, got, test.expected)
		}
		for texts, want := range map[string]bool{test.valid: true, test.invalid: false} {
			for text := range strings.FieldsSeq(texts) {
				if got := test.of.Valid(text); got != want {
					t.Errorf("%+v: Valid(%q) = %v, want %v", test.of, text, got, want)
				}
			}
		}
	}
}

func TestStoredDuration_LoadsValuesOfEarlierReleases(t *testing.T) {
	for text, want := range map[string]time.Duration{"5sx": 5 * time.Second, "PT5S x": 5 * time.Second, "1m30s": 90 * time.Second} {
		if got, ok := StoredDuration(text); got != want || !ok {
			t.Errorf("StoredDuration(%q) = %v, %v, want %v, true", text, got, ok, want)
		}
	}
}
