// Package webui embeds the files of the web UI, which replaces the pcsd web UI and Hawk. The files need no build step
// and load no external assets. They use the REST API that package api describes. Package server/static serves them.
package webui

import "embed"

// Assets holds the files of the web UI in the directory "page".
//
//go:embed page
var Assets embed.FS
