// Package certfile reads certificates from PEM files.
package certfile

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// LoadPool returns the certificates of a file as a pool of trust roots.
func LoadPool(file string) (*x509.CertPool, error) {
	roots := x509.NewCertPool()
	if err := appendFile(roots, file); err != nil {
		return nil, err
	}
	return roots, nil
}

// Load returns the certificates of a file in DER.
func Load(file string) ([][]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return parse(file, text)
}

// LoadUntrusted is Load for a file that another user controls, such as the certificate in a service's
// data directory: its size is limited and links are not followed.
func LoadUntrusted(file string) ([][]byte, error) {
	text, err := atomicfile.Read(file, 64<<10)
	if err != nil {
		return nil, err
	}
	return parse(file, text)
}

func parse(file string, text []byte) ([][]byte, error) {
	var out [][]byte
	for block, rest := pem.Decode(textfile.Decode(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			out = append(out, block.Bytes)
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%s: no PEM certificate found", file)
	}
	return out, nil
}

// Copy copies the certificates of an untrusted file, and nothing else from it, to a world-readable
// file. An up-to-date copy is left untouched.
func Copy(from, to string) error {
	chain, err := LoadUntrusted(from)
	if err != nil {
		return err
	}
	var text []byte
	for _, der := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if current, err := os.ReadFile(to); err == nil && bytes.Equal(current, text) {
		return nil
	}
	return atomicfile.Put(to, text, 0o644)
}
