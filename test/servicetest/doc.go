// Package servicetest tests the KMS and the identity service through the real binary, alone and
// behind an appliance.
package servicetest
