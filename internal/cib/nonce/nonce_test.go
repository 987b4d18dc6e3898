package nonce

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestRequest_Apply(t *testing.T) {
	for _, c := range []struct {
		request       Request
		stored, after string
		outcome       Outcome
	}{
		{Request{Op: Read}, "", "", Done},
		{Request{Op: Read}, "a", "a", Done},
		{Request{Op: Swap, Old: "a", New: "b"}, "a", "b", Done},
		{Request{Op: Swap, Old: "a", New: "b"}, "b", "b", Done},
		{Request{Op: Swap, Old: "a", New: "b"}, "c", "c", Mismatch},
		{Request{Op: Swap, Old: "a", New: "b"}, "", "", Mismatch},
		{Request{Op: Swap, New: "b"}, "", "b", Done},
		{Request{Op: Swap, New: "b"}, "a", "a", Mismatch},
		{Request{Op: Overwrite, New: "b"}, "a", "b", Done},
		{Request{Op: Delete, Old: "a"}, "a", "", Done},
		{Request{Op: Delete, Old: "a"}, "", "", Done},
		{Request{Op: Delete, Old: "a"}, "b", "b", Mismatch},
		{Request{Op: Delete}, "b", "b", Mismatch},
	} {
		after, outcome := c.request.Apply(c.stored)
		if after != c.after || outcome != c.outcome {
			t.Errorf("%+v.Apply(%q) = %q, %s, want %q, %s", c.request, c.stored, after, outcome, c.after, c.outcome)
		}
		if reply := (Reply{Outcome: outcome, Nonce: after}); !reply.Fits(c.request) {
			t.Errorf("%+v.Fits(%+v) = false, want true", reply, c.request)
		}
	}
}

func TestRequest_CheckRejectsMalformedRequests(t *testing.T) {
	for _, r := range []Request{
		{Op: "add", Database: "db"},
		{Op: Read},
		{Op: Read, Database: "d b"},
		{Op: Read, Database: strings.Repeat("d", MaxDatabaseLength+1)},
		{Op: Read, Database: "db", New: "a"},
		{Op: Swap, Database: "db", Old: "a"},
		{Op: Swap, Database: "db", Old: "a", New: "a"},
		{Op: Swap, Database: "db", New: "a\n"},
		{Op: Swap, Database: "db", New: strings.Repeat("a", MaxLength+1)},
		{Op: Overwrite, Database: "db", Old: "a", New: "b"},
		{Op: Delete, Database: "db", Old: "a", New: "b"},
	} {
		if r.Check() == nil {
			t.Errorf("%+v.Check() = nil, want an error", r)
		}
	}
}

func TestSend_AcceptsOnlyRepliesThatFit(t *testing.T) {
	swap := Request{Op: Swap, Database: "db", Old: "a", New: "b"}
	for _, c := range []struct {
		output string
		err    error
		want   Outcome
	}{
		{`{"outcome":"done","nonce":"b"}`, nil, Done},
		{`{"outcome":"mismatch"}`, nil, Mismatch},
		{`{"outcome":"cannot-store","reason":"full"}`, nil, CannotStore},
		{`{"outcome":"done","nonce":"b"}`, errors.New("status 1"), Unreachable},
		{`{"outcome":"done","nonce":"a"}`, nil, Unreachable},
		{`{"outcome":"done"}`, nil, Unreachable},
		{`{"outcome":"maybe"}`, nil, Unreachable},
		{``, nil, Unreachable},
	} {
		run := func(context.Context, string, ...string) (string, error) { return c.output, c.err }
		if got := Send(t.Context(), run, swap); got.Outcome != c.want {
			t.Errorf("Send with output %q and error %v = %+v, want %s", c.output, c.err, got, c.want)
		}
	}
}
