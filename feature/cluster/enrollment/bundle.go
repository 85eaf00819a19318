package enrollment

import (
	"bufio"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const (
	bundlePrefix   = "sotto-join-1"
	maxBundleBytes = 512 << 10
)

var errMalformed = errors.New("the input is not a complete join bundle: pass the output of the invite command unchanged")

// bundle is the line "sotto-join-1:SERVICE:DOMAIN:ID:CIPHERTEXT". The ciphertext is AES-256-GCM of
// the files as JSON, with the first four fields as associated data. Its one-time key is in the
// service's database under the ID, so that a bundle can be neither read nor forged without access to
// that database, and the database never holds the secrets.
type bundle struct {
	service    datadir.Kind
	domain, id string
	ciphertext []byte
}

func (b bundle) formatHeader() string {
	return strings.Join([]string{bundlePrefix, string(b.service), b.domain, b.id}, ":")
}

func (b bundle) format() string {
	return b.formatHeader() + ":" + base64.RawURLEncoding.EncodeToString(b.ciphertext)
}

func (b bundle) keyName() string { return "invitation/" + b.id }

// ReadBundle reads one line, so that a bundle can also be pasted into a terminal.
func ReadBundle(r io.Reader) ([]byte, error) {
	line, err := bufio.NewReader(io.LimitReader(textfile.NewReader(r), maxBundleBytes+1)).ReadBytes('\n')
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return line, err
}

func parseBundle(text string) (bundle, error) {
	fields := strings.SplitN(strings.TrimSpace(text), ":", 5)
	if len(text) > maxBundleBytes || len(fields) != 5 || fields[0] != bundlePrefix {
		return bundle{}, errMalformed
	}
	b := bundle{service: datadir.Kind(fields[1]), domain: fields[2], id: fields[3]}
	var err error
	b.ciphertext, err = base64.RawURLEncoding.Strict().DecodeString(fields[4])
	if err != nil || b.service != datadir.KindKMS && b.service != datadir.KindIdentity || !isName(b.domain) || !isName(b.id) {
		return bundle{}, errMalformed
	}
	return b, nil
}

// isName reports whether a field is safe to print and to look up.
func isName(s string) bool {
	return s != "" && len(s) <= 253 && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789.-_") == ""
}

func newAEAD(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func (b *bundle) encrypt(key []byte, files map[string][]byte) error {
	aead, err := newAEAD(key)
	if err != nil {
		return err
	}
	plaintext, err := json.Marshal(files)
	if err != nil {
		return err
	}
	defer clear(plaintext)
	b.ciphertext = aead.Seal(nil, nil, plaintext, []byte(b.formatHeader()))
	return nil
}

func (b bundle) decrypt(key []byte) (files map[string][]byte, err error) {
	aead, err := newAEAD(key)
	if err != nil {
		return nil, err
	}
	plaintext, err := aead.Open(nil, nil, b.ciphertext, []byte(b.formatHeader()))
	if err != nil {
		return nil, errors.New("the join bundle was truncated or altered")
	}
	defer clear(plaintext)
	return files, json.Unmarshal(plaintext, &files)
}
