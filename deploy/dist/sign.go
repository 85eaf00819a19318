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
	publicKeyFile = "release-key.pub"
	// signer is the principal of all signatures, and the namespace of the checksums'; see ssh-keygen(1).
	signer            = "sotto-release"
	feedNamespace     = "sotto-update"
	manifestNamespace = "sotto-web"
)

func (r *release) writeChecksums() error {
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
	return r.writeSigned(checksumsFile, signer, sums)
}

// writeSigned writes a file and its SSH signature.
func (r *release) writeSigned(name, namespace string, content []byte) error {
	file, err := filepath.Abs(filepath.Join(r.out, name))
	if err := errors.Join(err, r.writeFile(name, content)); err != nil {
		return err
	}
	_, err = r.run(nil, "ssh-keygen", "-q", "-Y", "sign", "-n", namespace, "-f", r.key, file)
	return err
}

// writePublicKey writes the key in the formats of ssh-keygen and of the configuration.
func (r *release) writePublicKey() error {
	public, err := os.ReadFile(strings.TrimSuffix(r.key, ".pub") + ".pub")
	fields := strings.Fields(string(public))
	if err != nil || len(fields) < 2 {
		return errors.Join(fmt.Errorf("the signing key %s needs its public key in a .pub file", r.key), err)
	}
	key, namespaces := fields[0]+" "+fields[1]+"\n", signer+","+feedNamespace+","+manifestNamespace
	return errors.Join(r.writeFile(publicKeyFile, []byte(key)), r.writeFile(signersFile, fmt.Appendf(nil, "%s namespaces=%q %s", signer, namespaces, key)))
}

// ensureDevelopmentKeys selects the keys in .tools unless a signing key was given.
func (r *release) ensureDevelopmentKeys() error {
	if r.key != "" {
		return nil
	}
	r.key = filepath.Join(r.root, ".tools", "release-key")
	fmt.Fprintf(os.Stderr, "dist: signing with the development key %s; set SIGNING_KEY for a release\n", r.key)
	if err := os.MkdirAll(filepath.Dir(r.key), 0o755); err != nil {
		return err
	}
	if _, err := os.Stat(r.key); err != nil {
		if _, err := r.run(nil, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", signer, "-f", r.key); err != nil {
			return err
		}
	}
	if r.aptKey != "" {
		return nil
	}
	r.aptKey = r.key + ".asc"
	return ensureRepositoryKey(r.aptKey)
}
