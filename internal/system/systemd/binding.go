package systemd

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// Binding says which keys decrypt a credential.
type Binding int

// The bindings.
const (
	BindingUnknown Binding = iota // the header is damaged, or of a later systemd
	BoundToNothing                // the key is empty, so anyone can decrypt
	BoundToHostKey                // a file on the root file system is enough
	BoundToTPM                    // the TPM is needed, with or without the host key
)

const (
	// headerBytes is the fixed part of systemd's struct encrypted_credential_header: an ID of 16
	// bytes, and the sizes of the key, a block, the IV and the tag.
	headerBytes, idBytes = 32, 16
	maxCredentialBytes   = 64 << 10
)

// bindings has the IDs CRED_AES256_GCM_BY_* of systemd's src/shared/creds-util.h. It leaves out the
// scoped ones, which belong to a user and which no system unit can load.
var bindings = map[string]Binding{
	"058469daf6f54324800549da0f8ea2fb": BoundToNothing, // NULL, or TPM2_ABSENT in systemd 252
	"5a1c6a86df9d4096b1d5a65e0862f19a": BoundToHostKey, // HOST
	"0c7cc07b117645919c4b0bea08bc20fe": BoundToTPM,     // TPM2_HMAC
	"faf7eb9341e3412ca1a436f95a29362f": BoundToTPM,     // TPM2_HMAC_WITH_PK
	"93a894094874449090caf2fc93cab553": BoundToTPM,     // HOST_AND_TPM2_HMAC
	"af4950a849134eb1a73846304ff30c05": BoundToTPM,     // HOST_AND_TPM2_HMAC_WITH_PK
	"d4062dfb71ad4c86804b40ef1180f1fc": BoundToTPM,     // TPM2_HMAC_PINNED_SRK
	"5e2d5c7603724eaf843c6fb5f64098f5": BoundToTPM,     // TPM2_HMAC_WITH_PK_PINNED_SRK
	"1414258818a240cd900bce862db5c7b9": BoundToTPM,     // HOST_AND_TPM2_HMAC_PINNED_SRK
	"afbfeaaceb6a4a3795419d135c47f37b": BoundToTPM,     // HOST_AND_TPM2_HMAC_WITH_PK_PINNED_SRK
}

// ReadBinding returns what the header of the credential's file says. Only Decrypt authenticates
// that header.
func (c Credential) ReadBinding() (Binding, error) {
	text, err := atomicfile.Read(c.File, maxCredentialBytes)
	return parseBinding(text), err
}

// parseBinding reads base64 with white space anywhere, as systemd does.
func parseBinding(text []byte) Binding {
	data, err := base64.StdEncoding.AppendDecode(nil, bytes.Join(bytes.Fields(text), nil))
	if err != nil || len(data) < headerBytes {
		return BindingUnknown
	}
	return bindings[hex.EncodeToString(data[:idBytes])]
}
