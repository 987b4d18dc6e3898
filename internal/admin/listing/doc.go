// Package listing formats resources, their relations, agent metadata and the whole configuration as the text, JSON
// and commands that pcs prints.
package listing
