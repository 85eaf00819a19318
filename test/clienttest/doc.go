// Package clienttest tests package client against a server, which mostly runs in the same process.
package clienttest
