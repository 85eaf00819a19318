// Package overloadtest drives the real binary past its CPU capacity. A cgroup gives the node a small
// but guaranteed share of a core, so that a light load suffices and other processes hardly matter.
package overloadtest
