package wire

import (
	"errors"
	"strings"
	"uuid"
)

// ID is a UUID (RFC 9562). It is written in lower case with hyphens, and in no other way.
type ID [16]byte

// NewID returns a random ID, version 4.
func NewID() ID { return ID(uuid.NewV4()) }

// ParseID reads what String writes, and refuses the other spellings of a UUID.
func ParseID(s string) (ID, bool) {
	id, err := uuid.Parse(s)
	if err != nil || id.String() != s {
		return ID{}, false
	}
	return ID(id), true
}

// String returns the one spelling of the ID.
func (id ID) String() string { return uuid.UUID(id).String() }

// Kind says what an object is; it is the first element of the path of its URI.
type Kind string

// The kinds of objects.
const (
	Keys           Kind = "keys"
	Resources      Kind = "resources"
	Authorizations Kind = "authorizations"
)

const scheme = "kms://"

// URI names an object and the KMS that holds it: kms://example.org/keys/5210…. Knowing one opens nothing.
type URI struct {
	Host string
	Kind Kind
	ID   ID
}

// NewURI returns a fresh name for an object of a KMS.
func NewURI(host string, kind Kind) URI { return URI{host, kind, NewID()} }

// ParseURI reads what String writes.
func ParseURI(s string) (URI, bool) {
	rest, ok := strings.CutPrefix(s, scheme)
	if !ok {
		return URI{}, false
	}
	host, rest, _ := strings.Cut(rest, "/")
	kind, rest, _ := strings.Cut(rest, "/")
	id, ok := ParseID(rest)
	if !ok || !ValidHost(host) || !Kind(kind).valid() {
		return URI{}, false
	}
	return URI{host, Kind(kind), id}, true
}

func (k Kind) valid() bool { return k == Keys || k == Resources || k == Authorizations }

// String returns the one spelling of the URI, "" for the zero one.
func (u URI) String() string {
	if u == (URI{}) {
		return ""
	}
	return scheme + u.Host + "/" + string(u.Kind) + "/" + u.ID.String()
}

// MarshalText implements encoding.TextMarshaler.
func (u URI) MarshalText() ([]byte, error) { return []byte(u.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. An empty text is the zero URI.
func (u *URI) UnmarshalText(text []byte) error {
	parsed, ok := ParseURI(string(text))
	if !ok && len(text) > 0 {
		return errors.New("wire: want kms://HOST/KIND/UUID")
	}
	*u = parsed
	return nil
}

// ValidHost says whether s is the name of a KMS: a domain name in lower case, internationalised ones in their ASCII form (RFC 5890
// §2.3.2.1), without port or closing dot.
func ValidHost(s string) bool {
	if s == "" || len(s) > 253 {
		return false
	}
	for label := range strings.SplitSeq(s, ".") {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
		for i := range len(label) {
			if c := label[i]; ('a' > c || c > 'z') && ('0' > c || c > '9') && c != '-' {
				return false
			}
		}
	}
	return true
}
