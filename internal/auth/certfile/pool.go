package certfile

import (
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

var errNoCertificate = errors.New("no PEM certificate found")

// ParsePool returns the certificates of a PEM text as a pool of trust roots. For an empty text it
// returns nil, which selects the system's roots in a tls.Config.
func ParsePool(text string) (*x509.CertPool, error) {
	if text == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(text)) {
		return nil, errNoCertificate
	}
	return roots, nil
}

// ExtendSystemPool returns the system's trust roots together with the certificates of the files.
// It skips empty file names.
func ExtendSystemPool(files ...string) (*x509.CertPool, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		if file == "" {
			continue
		}
		if err := appendFile(roots, file); err != nil {
			return nil, err
		}
	}
	return roots, nil
}

func appendFile(roots *x509.CertPool, file string) error {
	text, err := textfile.Read(file)
	if err == nil && !roots.AppendCertsFromPEM(text) {
		err = fmt.Errorf("%s: %w", file, errNoCertificate)
	}
	return err
}
