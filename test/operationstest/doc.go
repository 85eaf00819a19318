// Package operationstest tests backups, restores and the reports of faults through the real binary.
package operationstest
