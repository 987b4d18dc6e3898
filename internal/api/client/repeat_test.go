package client

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
)

func TestAcrossRestarts(t *testing.T) {
	broken, refused := &Failure{Layer: LayerTLS, sent: true, Err: io.EOF}, &Failure{Layer: LayerPort}
	timedOut, rejected := &Failure{Layer: LayerTimeout, sent: true}, &Failure{Layer: LayerRequest, Status: 400}
	for name, c := range map[string]struct {
		results []error // the last one repeats
		want    error
	}{
		"the next daemon responds":       {[]error{broken, refused, refused, nil}, nil},
		"the next daemon rejects":        {[]error{broken, rejected}, rejected},
		"no daemon follows":              {[]error{broken, refused}, broken},
		"every daemon exits":             {[]error{broken}, broken},
		"no daemon ran in the beginning": {[]error{refused, nil}, refused},
		"a timeout is not a restart":     {[]error{timedOut, nil}, timedOut},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			got := AcrossRestarts(t.Context(), func() error {
				calls++
				return c.results[min(calls, len(c.results))-1]
			})
			if !errors.Is(got, c.want) {
				t.Errorf("%s: AcrossRestarts() = %#v, want %#v", name, got, c.want)
			}
		})
	}
}
