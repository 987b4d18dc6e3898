package reconstruct

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/redact"
)

func TestBuild_FindsYearWithoutFileTimes(t *testing.T) {
	later := noon.AddDate(3, 2, 0)
	failure := "Unexpected result (error) was recorded for monitor of db on node2 at "
	for name, test := range map[string]struct {
		fileTime time.Time // of the CIB; zero if there is none
		message  string
		year     int
		gap      string
	}{
		"copied CIB":     {fileTime: later, year: 2026, gap: "when cib.xml was saved"},
		"CIB from 1970":  {fileTime: time.Unix(0, 0), year: 2026, gap: "when cib.xml was saved"},
		"intact CIB":     {fileTime: noon.AddDate(0, 2, 0), year: 2026},
		"logged failure": {message: failure + "Jan  1 01:00:00 2027", year: 2027},
		"old failure":    {message: failure + "Jun  1 01:00:00 2020", year: 2030, gap: "the year of the logs"},
	} {
		c := newCluster(t)
		c.result("node2", "monitor", 1, 7, 0)
		c.log("node2", "pacemaker-controld", "Result of monitor operation for db on node2: not running")
		if c.files.Now = later; test.message != "" {
			c.log("node1", "pacemaker-schedulerd", test.message)
		} else {
			c.liveCIB()
			c.files.Snapshots[0], _ = NewSnapshot("cib.xml", test.fileTime, regexp.MustCompile(`execution-date="\d+"`).ReplaceAll(c.files.Snapshots[0].XML, nil))
		}
		r, err := Build(c.files, new(redact.Secrets))
		if err != nil || len(r.Incidents) != 1 {
			t.Fatalf("%s: Build() = %d incidents, %v; want one", name, len(r.Incidents), err)
		}
		gap := regexp.MustCompile("when cib.xml was saved|the year of the logs").FindString(strings.Join(r.Gaps, "\n"))
		if year := time.UnixMilli(r.Incidents[0].BeganMS).UTC().Year(); year != test.year || gap != test.gap {
			t.Errorf("%s: Build() has an incident in %d and the gap %q, want %d and %q", name, year, gap, test.year, test.gap)
		}
	}
}
