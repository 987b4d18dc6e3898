// Package expiry sets and cancels the expiry times that --for attaches to overrides, such as standby or a ban.
package expiry
