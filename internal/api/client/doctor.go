package client

import (
	"context"
	"net/http"
	"strconv"

	"gpcs/internal/api"
)

// Facts returns the node's diagnostic information for "pcs doctor".
func (t *Target) Facts(ctx context.Context) (*api.NodeFacts, error) {
	var facts api.NodeFacts
	if err := t.call(ctx, http.MethodGet, api.PathDoctorFacts, 0, nil, &facts); err != nil {
		return nil, err
	}
	return &facts, nil
}

// Probe makes the node run the network tests of "pcs doctor" and returns the results.
func (t *Target) Probe(ctx context.Context, r api.ProbeRequest) (*api.ProbeResult, error) {
	var result api.ProbeResult
	if err := t.call(ctx, http.MethodPost, api.PathDoctorProbe, 0, r, &result); err != nil {
		return nil, err
	}
	return &result, nil
}

// Repair applies a repair to the node.
func (t *Target) Repair(ctx context.Context, r api.Repair) error {
	return t.call(ctx, http.MethodPost, api.PathDoctorRepair, 0, r, nil)
}

// Readiness makes the node test the resources that may run on it, and returns the results.
func (t *Target) Readiness(ctx context.Context) (api.Readiness, error) {
	var result api.Readiness
	err := t.call(ctx, http.MethodPost, api.PathDoctorReadiness+"?timeout="+strconv.Itoa(api.MaxReadinessS), 0, struct{}{}, &result)
	return result, err
}
