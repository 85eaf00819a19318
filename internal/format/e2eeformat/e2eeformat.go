// Package e2eeformat encodes Sotto's values inside MLS: the group ID, the credential, the exporter
// labels and the security code (docs/reference/e2ee-protocol.md).
package e2eeformat

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The labels of MLS-Exporter.
const (
	LabelSFrame      = "SFrame 1.0 Base Key"
	LabelChat        = "sotto chat 1"
	LabelChatHistory = "sotto chat history 1"
	LabelApplication = "sotto application 1"
)

const (
	// KeySize is the size of every exported key but the one for applications.
	KeySize = 16
	// MaxLeaves is the number of leaves that a KID can name.
	MaxLeaves = 1 << 12

	groupIDPrefix      = "sotto1"
	groupIDHeaderSize  = len(groupIDPrefix) + 1 + 4 + 16
	maxCredentialBytes = 4096
	maxNameChars       = 64
	maxMarks           = 8
)

// A Pin is the weakest protection that a client accepts. Its value is the flags of the group ID,
// and a greater value is stronger.
type Pin uint8

// The pins.
const (
	PinNone      Pin = 0
	PinRequired  Pin = 1
	PinZeroTrust Pin = 3
)

// GroupSettings are the contents of a group ID.
type GroupSettings struct {
	Room string
	Pin  Pin
	// EpochOffset is the epoch of signaling minus the MLS epoch.
	EpochOffset uint32
}

// NewGroupID returns a unique group ID.
func NewGroupID(s GroupSettings) []byte {
	var random [16]byte
	rand.Read(random[:])
	id := binary.BigEndian.AppendUint32(append([]byte(groupIDPrefix), byte(s.Pin)), s.EpochOffset)
	return append(append(id, random[:]...), s.Room...)
}

// ParseGroupID is the inverse of NewGroupID.
func ParseGroupID(id []byte) (GroupSettings, error) {
	if rest, ok := bytes.CutPrefix(id, []byte(groupIDPrefix)); ok && len(id) >= groupIDHeaderSize {
		if pin := Pin(rest[0]); pin == PinNone || pin == PinRequired || pin == PinZeroTrust {
			return GroupSettings{string(id[groupIDHeaderSize:]), pin, binary.BigEndian.Uint32(rest[1:])}, nil
		}
	}
	return GroupSettings{}, errors.New("e2ee: unknown kind of group")
}

// A Credential is the identity of a member's basic credential.
type Credential struct {
	Participant string `json:"participant"`
	Name        string `json:"name"`
	// Features are the extensions of the protocol that the member's client supports.
	Features []string `json:"features,omitempty"`
	// Connector is the kind of service, if the member is one, and AdmittedBy its host's participant ID.
	Connector  string `json:"connector,omitempty"`
	AdmittedBy string `json:"admittedBy,omitempty"`
	// Admission is, for a telephone, the ID of the knock or call that the host agreed to.
	Admission string `json:"admission,omitempty"`
	// Destination is, for a stream out, where its connector sends the meeting.
	Destination string `json:"destination,omitempty"`
	// Certificate is a connector's proof of package connectorcert; empty if it has none.
	Certificate string `json:"certificate,omitempty"`
}

// ClientFeatures returns the features of this release's client.
func ClientFeatures() []string { return []string{"viewers"} }

// Encode returns the credential as JSON.
func (c Credential) Encode() ([]byte, error) { return EncodeObject(c) }

// ParseCredential ignores unknown fields and sanitizes the name.
func ParseCredential(data []byte) (Credential, error) {
	if len(data) > maxCredentialBytes {
		return Credential{}, errors.New("e2ee: the credential is too large")
	}
	fields, err := ParseObject(data)
	if err != nil {
		return Credential{}, err
	}
	participant, _ := fields["participant"].(string)
	name, hasName := fields["name"].(string)
	if participant == "" || !hasName {
		return Credential{}, errors.New("e2ee: malformed credential")
	}
	c := Credential{Participant: participant, Name: SanitizeName(name)}
	features, _ := fields["features"].([]any)
	for _, feature := range features {
		if text, ok := feature.(string); ok {
			c.Features = append(c.Features, text)
		}
	}
	if _, isConnector := fields["connector"]; isConnector {
		c.Connector, _ = fields["connector"].(string)
		c.AdmittedBy, _ = fields["admittedBy"].(string)
		c.Admission, _ = fields["admission"].(string)
		c.Destination, _ = fields["destination"].(string)
		c.Certificate, _ = fields["certificate"].(string)
		if c.Connector == "" || c.AdmittedBy == "" {
			return Credential{}, errors.New("e2ee: malformed credential of a connector")
		}
	}
	return c, nil
}

// EncodeObject returns JSON without the HTML escapes, which would multiply the size of a text.
func EncodeObject(v any) ([]byte, error) {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(v)
	return bytes.TrimSpace(out.Bytes()), err
}

// ParseObject parses a UTF-8 JSON object. It returns a map because decoding into a struct ignores
// the case of names, and so could read another value than a browser does.
func ParseObject(data []byte) (map[string]any, error) {
	var fields map[string]any
	if !utf8.Valid(data) || json.Unmarshal(data, &fields) != nil || fields == nil {
		return nil, errors.New("e2ee: not a JSON object")
	}
	return fields, nil
}

// Sanitize removes what the node refuses in plaintext: control characters, direction overrides and
// long runs of combining marks.
func Sanitize(text string) string {
	marks := 0
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsControl(r) && r != '\n' && r != '\t', r >= 0x202a && r <= 0x202e, r >= 0x2066 && r <= 0x2069:
			return -1
		case !unicode.IsMark(r):
			marks = 0
		case marks == maxMarks:
			return -1
		default:
			marks++
		}
		return r
	}, text)
}

// SanitizeName is Sanitize for one line of at most 64 characters.
func SanitizeName(name string) string {
	runes := []rune(strings.ReplaceAll(strings.ReplaceAll(Sanitize(name), "\n", " "), "\t", " "))
	return string(runes[:min(len(runes), maxNameChars)])
}

// SecurityCode returns six groups of five digits from an epoch authenticator.
func SecurityCode(authenticator []byte) string {
	groups := make([]string, 6)
	for i := range groups {
		var number [8]byte
		copy(number[3:], authenticator[5*i:])
		groups[i] = fmt.Sprintf("%05d", binary.BigEndian.Uint64(number[:])%100_000)
	}
	return strings.Join(groups, " ")
}
