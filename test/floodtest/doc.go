// Package floodtest stalls each listener of the real programs at each stage of its protocol, under a
// memory cap, and checks that users are still served. All traffic stays in a network namespace.
package floodtest
