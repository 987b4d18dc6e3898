// Package bundle creates and changes bundles, which run a resource in containers.
package bundle
