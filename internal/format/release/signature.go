// Package release reads the signed files that `make dist` writes: the update feed with the files that
// it lists, and the manifest of the web client. Start with [Source] or [CheckWebClient].
//
// Nothing but the signature is parsed before the signature has been verified.
package release

import (
	"bytes"
	"crypto/sha512"
	"encoding/pem"
	"errors"
	"fmt"

	"golang.org/x/crypto/ssh"
)

// The namespaces keep the signature of one kind of file from being valid for another.
const (
	feedNamespace     = "sotto-update"
	manifestNamespace = "sotto-web"
)

var errSignatureFormat = errors.New("the signature is not one of `ssh-keygen -Y sign` with SHA-512")

// verifySignature checks a signature in OpenSSH's SSHSIG format against keys in authorized_keys format.
func verifySignature(message, armored []byte, namespace string, keys []string) error {
	const magic = "SSHSIG"
	block, _ := pem.Decode(armored)
	if block == nil || block.Type != "SSH SIGNATURE" {
		return errSignatureFormat
	}
	var envelope struct {
		Version                   uint32
		Key                       []byte
		Namespace, Reserved, Hash string
		Signature                 []byte
	}
	var signature ssh.Signature
	body, ok := bytes.CutPrefix(block.Bytes, []byte(magic))
	if !ok || ssh.Unmarshal(body, &envelope) != nil || envelope.Version != 1 || envelope.Hash != "sha512" ||
		ssh.Unmarshal(envelope.Signature, &signature) != nil || signature.Format == ssh.KeyAlgoRSA { // which uses SHA-1
		return errSignatureFormat
	}
	digest := sha512.Sum512(message)
	signed := ssh.Marshal(struct{ Namespace, Reserved, Hash, Digest string }{namespace, "", envelope.Hash, string(digest[:])})
	for _, text := range keys {
		key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text))
		if err != nil {
			return fmt.Errorf("read a public key: %w", err)
		}
		if !bytes.Equal(key.Marshal(), envelope.Key) {
			continue
		}
		if key.Verify(append([]byte(magic), signed...), &signature) != nil {
			return errors.New("the signature does not match the content")
		}
		return nil
	}
	return errors.New("the signature is not from a trusted key")
}
