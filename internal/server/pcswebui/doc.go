// Package pcswebui serves pcs-web-ui: its files, its login, and the routes below /manage and /managec.
package pcswebui
