// Package idletest measures what the idle nodes of a cluster cost (docs/operate/cluster.md#capacity).
package idletest
