//go:build !windows

package trust

import (
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

// anchorDirs are where administrators add CAs on Debian, Fedora, SUSE and Arch.
var anchorDirs = []string{
	"/usr/local/share/ca-certificates", "/etc/pki/ca-trust/source/anchors", "/etc/pki/trust/anchors", "/etc/ca-certificates/trust-source/anchors",
}

// ListInstalled returns the certificates that an administrator has added to those that the system
// ships with. It leaves out what it cannot read.
func ListInstalled() (installed []*x509.Certificate) {
	if runtime.GOOS == "darwin" {
		text, _ := exec.Command("/usr/bin/security", "find-certificate", "-a", "-p", "/Library/Keychains/System.keychain").Output()
		return decodeCertificates(text)
	}
	for _, dir := range anchorDirs {
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
			text, _ := os.ReadFile(path)
			installed = append(installed, decodeCertificates(text)...)
			return nil
		})
	}
	return installed
}

// decodeCertificates accepts DER or PEM.
func decodeCertificates(text []byte) []*x509.Certificate {
	certificates, _ := x509.ParseCertificates(text)
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			certificates = append(certificates, c)
		}
	}
	return certificates
}
