// Package clustertest holds the end-to-end tests of the cluster, which run the real binary in
// test/lab. As root they run in a network namespace of their own, with one more for each
// node. Otherwise the nodes run on loopback, and tests of network faults are skipped.
package clustertest
