package main

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"
)

const (
	healthPort = "8008"
	// healthInterval is the time between two requests to a node's health endpoint.
	healthInterval = 20 * time.Millisecond
)

// watchHealth records when the node's health endpoint reports the writer as promoted, until ctx is done. The requests come
// from the node's own network namespace, so that a partition does not hide a response.
func (n *node) watchHealth(ctx context.Context, b *boot) {
	defer n.health.end()
	for ; ctx.Err() == nil; time.Sleep(healthInterval) {
		if before := n.recorder.Now(); b.reportsPromoted(ctx) {
			n.health.markSeen(before)
		} else {
			n.health.end()
		}
	}
}

// reportsPromoted reports whether the health endpoint returns 200 for the promoted writer. It has no timeout, so that
// the next request reaches a paused node as soon as it resumes.
func (b *boot) reportsPromoted(ctx context.Context) bool {
	conn, err := b.network.Dial(ctx, "tcp", "127.0.0.1:"+healthPort)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := fmt.Fprint(conn, "GET /writer/promoted HTTP/1.0\r\n\r\n"); err != nil {
		return false
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// checkHealth returns an error unless exactly the given nodes report the writer as promoted.
func (r *run) checkHealth(writers []string) error {
	var healthy []string
	for _, n := range r.nodes {
		if n.health.isActive.Load() {
			healthy = append(healthy, n.name)
		}
	}
	if !slices.Equal(healthy, writers) {
		return fmt.Errorf("the health endpoint returns 200 on %v, but the writer is on %v", healthy, writers)
	}
	return nil
}
