package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/blakesmith/ar"
)

const keyringFile = "sotto-keyring.gpg"

// writeRepository makes the output directory a flat apt repository.
func (r *release) writeRepository(archs []string) error {
	if r.aptKey == "" {
		fmt.Fprintln(os.Stderr, "dist: no apt repository is written; with SIGNING_KEY, also set APT_KEY")
		return nil
	}
	key, err := readRepositoryKey(r.aptKey)
	if err != nil {
		return fmt.Errorf("%s: %w", r.aptKey, err)
	}
	// apt ignores an index that is dated before the one it has, so the date is not the commit's.
	index := fmt.Appendf(nil, "Origin: Sotto\nLabel: Sotto\nDate: %s\nArchitectures: %s\nSHA256:\n %x %d Packages\n",
		time.Now().UTC().Format(time.RFC1123), strings.Join(archs, " "), sha256.Sum256(r.packages), len(r.packages))
	var signature, keyring bytes.Buffer
	// A cleartext signature excludes the last line ending (RFC 9580 §7.1). It is assembled here, because
	// package clearsign omits the armor checksum, which the gpgv of Debian 12 can need.
	text := bytes.NewReader(bytes.TrimSuffix(index, []byte("\n")))
	if err := errors.Join(openpgp.ArmoredDetachSignText(&signature, key, text, &packet.Config{DefaultHash: crypto.SHA512}), key.Serialize(&keyring)); err != nil {
		return err
	}
	signed := fmt.Appendf(nil, "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n%s%s\n", index, &signature)
	return errors.Join(r.writeFile("Packages", r.packages), r.writeFile("InRelease", signed), r.writeFile(keyringFile, keyring.Bytes()))
}

// indexPackage adds a package's control file and location to the repository's index.
func (r *release) indexPackage(name string, deb []byte) error {
	members := ar.NewReader(bytes.NewReader(deb))
	for {
		header, err := members.Next()
		if err != nil {
			return err
		}
		if header.Name == "control.tar.gz" {
			break
		}
	}
	unzipped, err := gzip.NewReader(members)
	if err != nil {
		return err
	}
	for files := tar.NewReader(unzipped); ; {
		header, err := files.Next()
		if err != nil {
			return err
		}
		if filepath.Base(header.Name) == "control" {
			control, err := io.ReadAll(files)
			r.packages = fmt.Appendf(r.packages, "%s\nFilename: %s\nSize: %d\nSHA256: %x\n\n", bytes.TrimSpace(control), name, len(deb), sha256.Sum256(deb))
			return err
		}
	}
}

func readRepositoryKey(file string) (*openpgp.Entity, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	keys, err := openpgp.ReadArmoredKeyRing(bytes.NewReader(text))
	if err != nil || len(keys) != 1 || keys[0].PrivateKey == nil {
		return nil, errors.Join(errors.New("want one key from `gpg --export-secret-keys --armor`"), err)
	}
	if err := keys[0].DecryptPrivateKeys([]byte(os.Getenv("APT_KEY_PASSPHRASE"))); err != nil {
		return nil, fmt.Errorf("decrypt with APT_KEY_PASSPHRASE: %w", err)
	}
	return keys[0], nil
}

// ensureRepositoryKey creates a development key unless the file exists.
func ensureRepositoryKey(file string) error {
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	key, err := openpgp.NewEntity("Sotto development builds", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA, DefaultHash: crypto.SHA512})
	if err != nil {
		return err
	}
	var text bytes.Buffer
	w, err := armor.Encode(&text, openpgp.PrivateKeyType, nil)
	if err != nil {
		return err
	}
	if err := errors.Join(key.SerializePrivate(w, nil), w.Close()); err != nil {
		return err
	}
	return os.WriteFile(file, text.Bytes(), 0o600)
}
