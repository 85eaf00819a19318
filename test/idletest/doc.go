// Package idletest measures what the idle nodes of a cluster cost (docs/reference/cluster.md#capacity).
package idletest
