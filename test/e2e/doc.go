// Package e2e tests whole nodes in a sandbox, with the real programs, resource agents, nginx and network packets. Each
// test has its own cluster. The tests need root, nginx and the OCF agents (see scripts/setup), and are skipped with a
// message otherwise.
//
// Every test starts with fastTier or slowTier, and runs in parallel with others. A test that starts with tier.Full
// runs only in "make test-full". The -tier flag selects a tier, and the -seed flag selects the random faults. With -v,
// each test logs the CPU time that its nodes used.
package e2e
