// Package statuscmd declares the commands for the status, the doctor, incidents and diagnostic reports.
package statuscmd
