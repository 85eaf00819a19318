package autocert

import (
	"crypto/tls"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/tlscert"
)

// Files in Config.Dir.
const (
	certificateFile = "current.pem" // the chain, then the private key
	ErrorFile       = "last-error"  // exists while issuance fails
)

// ReadStatus returns the state that a Manager has saved in dir, for other processes. Origin is
// tlscert.OriginSelfSigned, and the validity period zero, until a certificate has been issued.
func ReadStatus(dir, name string) tlscert.Status {
	text, _ := os.ReadFile(filepath.Join(dir, ErrorFile)) // absent after a success
	status := tlscert.Status{Origin: tlscert.OriginSelfSigned, ACME: true, IssuanceError: string(text)}
	if cert, err := loadCopy(dir, name); err == nil {
		status.Origin, status.NotBefore, status.NotAfter = tlscert.OriginACME, cert.Leaf.NotBefore, cert.Leaf.NotAfter
	}
	return status
}

// loadCopy reads this node's copy of the certificate, unless that is for another name.
func loadCopy(dir, name string) (*tls.Certificate, error) {
	file := filepath.Join(dir, certificateFile)
	cert, err := tlscert.Load(tlscert.Files{Cert: file, Key: file})
	if err != nil {
		return nil, err
	}
	return cert, cert.Leaf.VerifyHostname(name)
}
