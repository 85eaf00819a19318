// Package installtest tests the files of `make dist` as an operator installs them. It has only
// tests, all in the suite operations.
package installtest
