// Package overloadtest drives the real binary past the capacity of its threads, its CPU quota and its
// uplink. A cgroup gives the node a small but guaranteed share of a core, so that a light load suffices
// and other processes hardly matter.
package overloadtest
