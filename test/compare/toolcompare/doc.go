// Command toolcompare compares gpcs's Pacemaker tools with those of installed Pacemaker 3.0 releases:
//
//	sudo GPCS_STACK_ROOT=/srv/debian13 make compare-tools
//	sudo make compare-tools ARGS='-cache /tmp/results /srv/debian13 /srv/debian-sid'
//
// Each argument is the root directory of a system with Pacemaker, oldest release first. The default is
// GPCS_STACK_ROOT.
//
// The command reads the option list of each real tool from --help-all in the first root, derives calls
// from the list, and runs each call with gpcs and with every release. It prints the share of calls with
// the same exit status, standard output and standard error, for each release and for at least one
// release. It fails if a call matches none of the releases, unless testdata/baseline lists that
// difference. After an intended change, run it with -update and with all releases in that file. With
// -min, it also fails if the percentage of option calls that match at least one release is lower.
//
// All calls run in private namespaces, on throwaway overlays of the roots, without a running cluster.
// gpcs runs in the first root. Each call starts from a fresh copy of testdata/*.xml, and CIB_file names
// cib.xml. The crm_simulate of the first release fills in the status section of cib.xml.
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
// crashes is listed and not counted for that release. The function normalize masks version strings (with the credit and
// the list of build features that accompany them) and readings of the clock. Everything else must
// match byte for byte.
package main
