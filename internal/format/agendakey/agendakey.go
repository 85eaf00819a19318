// Package agendakey derives the keys that protect the titles and agendas of meetings.
//
// Each KMS key has one agenda key. Members derive it themselves. The calendar connector gets it from
// the KMS in place of the key, and cannot compute the key from it.
package agendakey

import (
	"crypto/hkdf"
	"crypto/sha256"
)

// Derive returns the agenda key of a KMS key. The caller clears it.
func Derive(key []byte) ([]byte, error) { return hkdf.Key(sha256.New, key, nil, "sotto agenda 1", 32) }
