// Package chaostest injects faults into the machines of a whole installation while clients use each of
// its functions. docs/contributing.md#the-chaos-suite says how to run it.
package chaostest
