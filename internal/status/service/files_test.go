package service

import (
	"testing"

	"gpcs/internal/api"
)

func TestAssess_ConsidersFiles(t *testing.T) {
	type problems = []api.FileProblem
	details := []string{"/a is missing on n2"}
	for want, d := range map[string]api.FileDifference{
		"web at-risk the files of web differ: /a is missing on n2":  {Count: 1, Details: details},
		"web at-risk! the files of web differ: /a is missing on n2": {Count: 1, Details: details, IsLasting: true},
		"web at-risk the files of web are not compared on n1, n2 (too many)": {
			Problems: problems{{Node: "n1", Reason: "too many"}, {Node: "n2", Reason: "too many"}}},
		"web at-risk! the files of web are not compared on n1 (too many) and on n2 (hung)": {
			Problems: problems{{Node: "n1", Reason: "too many"}, {Node: "n2", Reason: "hung", IsLasting: true}}},
		"web at-risk the files of web are not compared on n2 (hung), and differed when they were last read: /a is missing on n2": {
			Count: 1, Details: details, Problems: problems{{Node: "n2", Reason: "hung"}}},
	} {
		d.Resource = "web"
		if got := summarize(t, Cluster{CIB: scenario{}.build(t), FileDifferences: []api.FileDifference{d}}); got != want {
			t.Errorf("verdict = %q, want %q", got, want)
		}
	}
}
