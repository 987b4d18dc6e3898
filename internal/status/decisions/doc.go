// Package decisions describes the scheduler's decisions in plain sentences. Settle and Change predict what the cluster
// would do after a CIB change, for "pcs plan". Why explains why a resource is running on a node or is stopped, for "pcs
// why".
//
// The package makes no placement decisions of its own. It relies on the results of engine/sched and on the simulated
// execution in engine/simulate. Callers format the sentences for the terminal or the web UI.
package decisions
