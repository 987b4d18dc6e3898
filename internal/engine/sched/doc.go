// Package sched implements the scheduler, which computes a transition graph from a CIB and a point in time. It decides
// where and in which role each resource runs, which actions are needed to get there, and in which order. It corresponds
// to pacemaker-schedulerd and its libraries.
//
// Scheduling is a pure function: it does not read the clock or any file, and keeps no state between calls. DESIGN.md
// describes the stages and the scoring, and testdata/rules has an example of each rule. Nodes and resources have small
// integer indices, and score tables are slices indexed by node.
//
// Package engine/transition numbers the transitions and walks the graph. Package engine/executor runs the operations.
package sched
