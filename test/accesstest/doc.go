// Package accesstest tests through the sotto binary that access ends when it should: grants, the
// membership of spaces, and accounts that leave. Most of its tests belong to the suite "access".
package accesstest
