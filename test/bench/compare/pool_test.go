package main

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// scriptedClient behaves in each second as a letter of its script says: "-" fails, "h" hangs, and any other letter is
// the server that replies. The last letter applies for ever.
type scriptedClient struct {
	start  time.Time
	script string
}

func (c scriptedClient) request(ctx context.Context) (string, error) {
	switch letter := c.script[min(int(time.Since(c.start)/time.Second), len(c.script)-1)]; letter {
	case '-':
		return "", errors.New("connection reset")
	case 'h':
		<-ctx.Done()
		return "", ctx.Err()
	default:
		return string(letter), nil
	}
}

func (scriptedClient) duration() time.Duration { return 0 }

func (scriptedClient) close() {}

func TestPool_OutageLastsUntilEveryClientWorks(t *testing.T) {
	const interval = 10 * time.Millisecond
	for _, tt := range []struct {
		first, others string // the scripts of the clients; the fault comes in the third second
		old           string
		seconds       int
		hasHung       bool
		problem       string
	}{
		{first: "aaa-b", others: "aaa-b", old: "a", seconds: 1},
		{first: "aaa------------b", others: "aaa-b", old: "a", seconds: 12},
		{first: "aaaaaaaa--b", others: "aaaaaaaa--b", old: "a", seconds: 2}, // the command returns before the move
		{first: "aaa-b---b", others: "aaa-b", old: "a", seconds: 3},
		{first: "aaa---a", others: "aaa--a", seconds: 3},
		{first: "aaah", others: "aaa--b", old: "a", seconds: 2, hasHung: true},
		{first: "aaaaab", others: "aaab", old: "a", problem: "still replied"},
		{first: "aaah", others: "aaa-", old: "a", problem: "no client works"},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			p := startPool(interval, func(index int) client {
				if index == 0 {
					return scriptedClient{start, tt.first}
				}
				return scriptedClient{start, tt.others}
			})
			defer p.stop()
			if server, err := p.awaitSteady(); server != "a" {
				t.Fatalf("%+v: awaitSteady() = %q, %v, want a", tt, server, err)
			}
			o, err := p.measure(tt.old, func() error { return nil })
			if tt.problem != "" {
				if err == nil || !strings.Contains(err.Error(), tt.problem) {
					t.Errorf("%+v: the error is %v", tt, err)
				}
			} else if want := time.Duration(tt.seconds)*time.Second + interval; err != nil || o.duration() != want || o.hasHung() != tt.hasHung {
				t.Errorf("%+v: the outage lasted %v, a client hung: %t, error: %v", tt, o.duration(), o.hasHung(), err)
			}
		})
	}
}
