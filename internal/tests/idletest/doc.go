// Package idletest measures what the idle nodes of a cluster cost (docs/cluster.md#capacity).
package idletest
