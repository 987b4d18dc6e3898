// Package property validates, sets, describes and prints cluster properties.
package property
