// Package pcsd serves the routes that pcs and other pcsd clients use: /remote, /run_pcs, API v1 and API v2.
package pcsd
