// Package booth edits the parts of the CIB that belong to booth: the resources that run a site, and the tickets.
package booth
