// Package archives causes incidents on a real Pacemaker cluster, collects each with the real crm_report, and checks the cause
// that "gpcs explain" names. The tests need root and GPCS_STACK_ROOT, and take about a minute for each incident.
//
// If GPCS_ARCHIVE_DIR is set, the archives are kept in that directory, and existing ones are not collected again.
package archives
