package outbox

import (
	"crypto/tls"
	"crypto/x509"
	"syscall"
	"testing"
)

func TestClassifyLastError(t *testing.T) {
	for _, c := range []struct {
		lastError      string
		status         int
		badCertificate bool
	}{
		{"", 0, false},
		{"status 302", 302, false},
		{(&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}).Error(), 0, true},
		{syscall.ECONNREFUSED.Error(), 0, false},
	} {
		if status, bad := (Status{LastError: c.lastError}).ClassifyLastError(); status != c.status || bad != c.badCertificate {
			t.Errorf("%q: got %d, %v", c.lastError, status, bad)
		}
	}
}
