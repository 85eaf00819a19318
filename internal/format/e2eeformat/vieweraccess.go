package e2eeformat

import (
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"slices"
)

// ViewerAccess is what a viewer has of a ViewerLink.
type ViewerAccess struct {
	token []byte
	key   []byte // the wrapping key
	room  string // empty in version 2
}

// ParseViewerAccess takes the last segment of a link's path, and the parameter key of its fragment.
func ParseViewerAccess(room, key string) (ViewerAccess, error) {
	switch raw, err := base64url.DecodeString(key); {
	case err == nil && len(raw) == linkTokenSize+KeySize:
		return ViewerAccess{token: raw[:linkTokenSize], key: raw[linkTokenSize:]}, nil
	case err == nil && len(raw) == linkSecretSize:
		return (&ViewerLink{room, [linkSecretSize]byte(raw)}).deriveAccess(), nil
	}
	return ViewerAccess{}, errors.New("e2ee: the key of the viewer link is incomplete")
}

// Token returns the bearer token for WHEP.
func (a ViewerAccess) Token() string { return tokenPrefix + base64url.EncodeToString(a.token) }

// UnwrapEpoch is the inverse of ViewerLink.WrapEpoch.
func (a ViewerAccess) UnwrapEpoch(wrapped string) (ViewerEpoch, error) {
	raw, err := base64url.DecodeString(wrapped)
	if err != nil || len(raw) < 4 {
		return ViewerEpoch{}, errViewerKey
	}
	plaintext, err := a.newWrapper().Open(nil, nil, raw[4:], a.bindEpoch(raw[:4]))
	if err != nil {
		return ViewerEpoch{}, errViewerKey
	}
	return parseViewerEpoch(binary.BigEndian.Uint32(raw), plaintext)
}

func parseViewerEpoch(number uint32, plaintext []byte) (ViewerEpoch, error) {
	if len(plaintext) < KeySize {
		return ViewerEpoch{}, errViewerKey
	}
	e := ViewerEpoch{Number: number, BaseKey: plaintext[:KeySize], Senders: map[uint32]string{}}
	for rest := plaintext[KeySize:]; len(rest) > 0; {
		if len(rest) < 4 {
			return ViewerEpoch{}, errViewerKey
		}
		end := 4 + int(binary.BigEndian.Uint16(rest[2:]))
		if len(rest) < end {
			return ViewerEpoch{}, errViewerKey
		}
		e.Senders[uint32(binary.BigEndian.Uint16(rest))], rest = SanitizeName(string(rest[4:end])), rest[end:]
	}
	return e, nil
}

func (a ViewerAccess) bindEpoch(header []byte) []byte {
	return slices.Concat(header, []byte(HashViewerToken(a.Token())), []byte(a.room))
}

func (a ViewerAccess) newWrapper() cipher.AEAD { return newAEAD([KeySize]byte(a.key)) }
