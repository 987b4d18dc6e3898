package rest

import (
	"context"
	"fmt"
	"reflect"

	"gpcs/internal/api"
	"gpcs/internal/server/core"
)

// checkFields returns an error if a field of a decoded request exceeds its size limit. It finds the field Reason by
// its name, so that the limit also applies to request types that are added later.
func checkFields(request any) error {
	reason := ""
	if v := reflect.Indirect(reflect.ValueOf(request)); v.Kind() == reflect.Struct {
		if field := v.FieldByName("Reason"); field.Kind() == reflect.String {
			reason = field.String()
		}
	}
	if len(reason) > core.ReasonLimit {
		return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf(
			"the reason has %d bytes, and the limit is %d. Give a shorter reason", len(reason), core.ReasonLimit)}
	}
	return nil
}

// slots bounds how many requests of one kind run at the same time. Further requests wait.
type slots chan struct{}

// limits holds the concurrency limits for the expensive requests that any user with the read permission may send.
type limits struct {
	historySlots, metadataSlots, reportSlots, factsSlots, readinessSlots, probeSlots slots
	// A streamed history response holds this slot while the client reads, subject to a write timeout. A slow client
	// delays only other streamed history responses.
	historyStreamSlots slots
	// databaseSlots keeps an inspection from seeing half of a preparation.
	databaseSlots slots
}

func newLimits() limits {
	return limits{
		historySlots:       make(slots, 2),
		metadataSlots:      make(slots, 4),
		reportSlots:        make(slots, 1), // a report can take 100 MB of memory
		factsSlots:         make(slots, 8),
		readinessSlots:     make(slots, 1),  // an agent must not run twice for one resource
		probeSlots:         make(slots, 32), // enough for one check from each node at the same time
		historyStreamSlots: make(slots, 1),
		databaseSlots:      make(slots, 1),
	}
}

// run calls work when a slot is free. work must not wait for the client, which could hold the slot forever.
func (s slots) run(ctx context.Context, work func() error) error {
	select {
	case s <- struct{}{}:
		defer func() { <-s }()
		return work()
	case <-ctx.Done():
		return ctx.Err()
	}
}
