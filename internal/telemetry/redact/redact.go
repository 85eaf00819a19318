// Package redact prevents secrets from being written to logs and files by accident.
//
// Embed [Guard] in a struct: every fmt verb, every standard library encoder and log/slog then
// produce a fixed placeholder or an error. It does not protect against code that reads fields by
// reflection, so keep the secret behind a pointer.
//
// This is a separate package because implementing fmt.Formatter and slog.LogValuer requires
// importing fmt and log/slog, which the packet path must not import.
package redact

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
)

// Text is what a guarded value prints as.
const Text = "[redacted]"

// ErrSecret is what every encoder gets: a stored "[redacted]" would be a
// loss that nobody notices, an error is noticed.
var ErrSecret = errors.New("redact: refusing to marshal a secret")

// Guard is embedded by types that must not be printed or marshalled.
type Guard struct{}

// String implements fmt.Stringer.
func (Guard) String() string { return Text }

// GoString implements fmt.GoStringer.
func (Guard) GoString() string { return Text }

// Format implements fmt.Formatter; it covers the verbs, such as %d, that
// pass String by.
func (Guard) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, Text) }

// LogValue implements slog.LogValuer.
func (Guard) LogValue() slog.Value { return slog.StringValue(Text) }

// MarshalJSON implements json.Marshaler.
func (Guard) MarshalJSON() ([]byte, error) { return nil, ErrSecret }

// MarshalText implements encoding.TextMarshaler, which XML, TOML and YAML
// encoders use as well.
func (Guard) MarshalText() ([]byte, error) { return nil, ErrSecret }

// MarshalBinary implements encoding.BinaryMarshaler.
func (Guard) MarshalBinary() ([]byte, error) { return nil, ErrSecret }

// GobEncode implements gob.GobEncoder.
func (Guard) GobEncode() ([]byte, error) { return nil, ErrSecret }
