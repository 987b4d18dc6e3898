// Package crmtools computes the text and XML output of the Pacemaker tools, such as crm_resource and crm_attribute, and
// the CIB changes that they request. Its functions depend only on the CIB and the time.
//
// The packages in cli/tools parse the options and read the files. Package status formats the overall cluster
// status, and packages such as admin/resource and admin/constraint implement the changes that pcs makes.
package crmtools
