// Package rest serves the native API below /api/gpcs/v1, /metrics, and the gpcs web UI. openapi.json describes the API.
package rest
