// Package benchtest runs the load tests of the real binary against private appliances, and against
// installations that they reach only by a URL.
package benchtest
