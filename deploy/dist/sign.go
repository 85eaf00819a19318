package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	checksumsFile = "SHA256SUMS"
	signersFile   = "allowed_signers"
	// signer is the principal and the namespace of the signature; see ssh-keygen(1).
	signer = "sotto-release"
)

// writeSignedChecksums writes the checksums, their SSH signature and the key that verifies it.
func (r *release) writeSignedChecksums(key string) error {
	names, err := r.listArtifacts()
	if err != nil {
		return err
	}
	var sums []byte
	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(r.out, name))
		if err != nil {
			return err
		}
		sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(content), name)
	}
	file, err := filepath.Abs(filepath.Join(r.out, checksumsFile))
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, sums, 0o644); err != nil {
		return err
	}
	if key == "" {
		if key, err = r.ensureDevelopmentKey(); err != nil {
			return err
		}
	}
	public, err := os.ReadFile(strings.TrimSuffix(key, ".pub") + ".pub")
	fields := strings.Fields(string(public))
	if err != nil || len(fields) < 2 {
		return errors.Join(fmt.Errorf("the signing key %s needs its public key in a .pub file", key), err)
	}
	if _, err := r.run(nil, "ssh-keygen", "-q", "-Y", "sign", "-n", signer, "-f", key, file); err != nil {
		return err
	}
	fmt.Println(file)
	return os.WriteFile(filepath.Join(r.out, signersFile), fmt.Appendf(nil, "%s namespaces=%[1]q %s %s\n", signer, fields[0], fields[1]), 0o644)
}

func (r *release) ensureDevelopmentKey() (string, error) {
	key := filepath.Join(r.root, ".tools", "release-key")
	fmt.Fprintf(os.Stderr, "dist: signing with the development key %s; set SIGNING_KEY for a release\n", key)
	if _, err := os.Stat(key); err == nil {
		return key, nil
	}
	if err := os.MkdirAll(filepath.Dir(key), 0o755); err != nil {
		return "", err
	}
	_, err := r.run(nil, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", signer, "-f", key)
	return key, err
}
