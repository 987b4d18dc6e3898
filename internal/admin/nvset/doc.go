// Package nvset reads the sets of name-value pairs in the CIB, such as meta_attributes, in the form that pcs prints.
package nvset
