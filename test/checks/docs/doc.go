// Package docs extracts the commands from README.md and docs/, so that tests can verify that they work. test/e2e runs
// them on sandbox nodes, and test/lab runs them on nodes with systemd.
//
// Commands are in fenced blocks with the language sh. HTML comments, which readers do not see, control how a block is
// run:
//
//	<!-- page: nodes=2 start=tutorial bmc -->  the nodes for the following blocks
//	<!-- on: node2 -->       where to run: a node (default node1), client, host, make, clone or lab NODE
//	<!-- on: node1 fails --> the block must fail
//	<!-- do: kill node2 -->  run first: kill, boot, cut, heal, pause, resume, settle NODE, or NODE: LINE
//	<!-- type: y -->         the input for prompts (default: the password hacluster)
//	<!-- expect: text -->    placed after a block: its output must contain this text
//
// A block with the language output shows all that the preceding sh block prints. The tests compare it line by line, but
// ignore spacing, dates, times of day, measured durations and event IDs. A line "..." stands for any number of lines, and
// " ..." for the rest of a line. If the output has changed, the failed test prints the new text.
//
// The value of start is the initial state: nothing (the default), members (a cluster without resources) or tutorial (a
// cluster with the tutorial's resources). It may be followed by these extras:
//
//   - bmc, watchdog: each node has that device.
//   - disk: the nodes share /dev/disk/by-id/DISK.
//   - podman: each node has the busybox image.
//   - booth: each node has Debian's booth.
//   - haproxy: each node has HAProxy.
//   - database: the nodes form a cluster with fencing. Only the tests named TestRecipe_* run the page. If a file has
//     several such pages, name=NAME tells them apart, and the tests refer to them as FILE#NAME.
//
// With "on: node1 node2", the block runs on each of these nodes in turn, and "expect" applies to the last one.
//
// With "on: lab all", the block runs on every node. With "on: lab dnf", it runs only in the tests that use dnf.
// The guide also has "on: lab nodes", which means all hosts but the witness.
//
// With "on: host", the block runs on the test machine, with gpcs and a sandbox for the test. With "on: make", the test
// only checks that the target exists. With "on: clone", the block runs without gpcs installed and clones this
// repository from $URL. The clone is deleted before the next block.
package docs
