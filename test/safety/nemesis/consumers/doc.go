// Package consumers tests ocf:gpcs:postgresql with real consumers of its WAL: pgBackRest, pg_receivewal and a logical subscriber.
// The primary changes many times under load, through switchovers, power losses and partitions. No consumer may miss a
// commit. The nodes run the Debian 13 of scripts/stack-root.
//
//	sudo make nemesis-consumers ROUNDS=30
package consumers
