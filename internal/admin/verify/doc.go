// Package verify finds errors in a configuration, for crm_verify, "pcs cluster verify" and "pcs config apply".
package verify
