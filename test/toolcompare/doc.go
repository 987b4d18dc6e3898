// Command toolcompare compares gpcs's Pacemaker tools with those of an installed Pacemaker 3.0:
//
//	sudo GPCS_STACK_ROOT=/srv/debian13 make compare-tools
//
// It reads the option list of each real tool from --help-all, derives calls from the list, runs each
// call with both implementations, and prints the share of calls with the same exit status, standard
// output and standard error. It fails if the share of the option calls is below -min. Both implementations run in private
// namespaces, on a throwaway overlay of GPCS_STACK_ROOT, without a running cluster. Each call starts
// from a fresh copy of testdata/*.xml, and CIB_file names cib.xml. The real crm_simulate fills in the
// status section of cib.xml.
//
// # Adding calls
//
// A tool is compared if there is a file testdata/TOOL.txt. Its lines are shell arguments:
//
//	base --one-shot               arguments for the options that have no line of their own
//	setup unset CIB_file          a command that precedes each call
//	--node node1 --one-shot       a call that exercises the option with which the line starts
//	call --no-such-option         a call that belongs to no option
//	skip --daemonize REASON       an option that cannot be compared; the report lists it
//
// Arguments may be followed by "; COMMAND", for example to print a file that the call wrote, and
// preceded by "COMMAND ;;" to prepare for the call.
//
// The first line of a listed option should be its ordinary use. That line is called with the long and
// the short form of the option, and with --output-as=xml if the tool has XML output. These are the
// option calls. It is an error if an option needs a value and has no line. All other lines are counted
// separately, as further calls.
//
// # What is not compared
//
// The help options are not called, because gpcs has its own help text. A call in which the real tool
// crashes is listed and not counted. The function normalize masks version strings (with the credit and
// the list of build features that accompany them) and readings of the clock. Everything else must
// match byte for byte.
package main
