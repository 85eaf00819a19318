package httpapi

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2/conditional"

	"github.com/sotto-edge/sotto/control/problem"
)

// Editable is implemented by a document with members that change by themselves, such as counters.
type Editable interface {
	// SelectEditable returns the part that requests change, from which the version derives.
	SelectEditable() any
}

// deriveVersion returns the digest of a document, or "" for nil. It is the same on every node, and
// reveals only what the document does.
func deriveVersion(document any) string {
	if document == nil {
		return ""
	}
	if editable, ok := document.(Editable); ok {
		document = editable.SelectEditable()
	}
	text, _ := json.Marshal(document) // it is the body of a response
	digest := sha256.Sum256(text)
	return base64.RawURLEncoding.EncodeToString(digest[:16])
}

// Versioned is the output of an operation that reads a document.
type Versioned[T any] struct {
	ETag string `header:"ETag" doc:"Version of the document, for If-Match."`
	Body T
}

// AddVersion returns a document with its version. The document must hold no secret.
func AddVersion[T any](document T, err error) (*Versioned[T], error) {
	if err != nil {
		return nil, err
	}
	return &Versioned[T]{`"` + deriveVersion(document) + `"`, document}, nil
}

// Precondition is embedded in the input of an operation that changes a document (RFC 9110 §13.1.1).
// The zero value holds for every document.
type Precondition struct {
	IfMatch []string `header:"If-Match" doc:"Refuse the request with 412 unless the document still has this ETag."`
}

// Check refuses a request that was made for another version. current is the document that
// [AddVersion] would get now, or nil if there is none. Read it in the transaction of the change.
func (p Precondition) Check(current any) error { return checkVersion(p.IfMatch, nil, current) }

// CheckRead is Check for a document that is read only for the comparison.
func CheckRead[T any](p Precondition, read func() (T, error)) error {
	if len(p.IfMatch) == 0 {
		return nil
	}
	current, err := read()
	if err != nil {
		return err
	}
	return p.Check(current)
}

// UpsertPrecondition is the Precondition of an operation that can also create its document
// (RFC 9110 §13.1.2).
type UpsertPrecondition struct {
	Precondition
	IfNoneMatch []string `header:"If-None-Match" doc:"With *, refuse the request with 412 if the document exists."`
}

// Check is [Precondition.Check] for both header fields.
func (p UpsertPrecondition) Check(current any) error {
	return checkVersion(p.IfMatch, p.IfNoneMatch, current)
}

func checkVersion(ifMatch, ifNoneMatch []string, current any) error {
	version := deriveVersion(current)
	var params conditional.Params
	for _, tag := range ifMatch {
		if tag = strings.TrimSpace(tag); tag == "*" && current != nil { // huma knows * only in If-None-Match
			tag = version
		}
		params.IfMatch = append(params.IfMatch, tag)
	}
	for _, tag := range ifNoneMatch {
		params.IfNoneMatch = append(params.IfNoneMatch, strings.TrimSpace(tag))
	}
	if params.PreconditionFailed(version, time.Time{}) != nil {
		return RefuseStale()
	}
	return nil
}

// RefuseStale returns the response to a request whose precondition does not hold.
func RefuseStale() *problem.Problem {
	return problem.Coded(http.StatusPreconditionFailed, "precondition_failed", "the document has changed since it was read", "read it again, and repeat your change")
}
