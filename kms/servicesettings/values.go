package servicesettings

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/kms/wire"
)

// The KMS commands (docs/reference/kms-commands.md).
const (
	FetchCommand   = "fetch-settings"
	ListCommand    = "list-settings"
	SetCommand     = "set-settings"
	ApproveCommand = "approve-settings"
	RemoveCommand  = "remove-settings"
)

// ErrNoConsent is the error of Fetch for a type of service without consent.
var ErrNoConsent = errors.New("servicesettings: the organization has not consented to this service")

// Values are validated settings by name, including defaults.
type Values map[string]string

// Int returns a Number, or 0 if it is not set.
func (v Values) Int(name string) int {
	n, _ := strconv.Atoi(v[name])
	return n
}

// Bool returns a Flag.
func (v Values) Bool(name string) bool { return v[name] == "true" }

// TLSConfig returns a client configuration that trusts the named Roots, or else the system's.
func (v Values) TLSConfig(name string) (*tls.Config, error) {
	roots, err := certfile.ParsePool(v[name])
	return &tls.Config{RootCAs: roots}, err
}

// Client is the KMS client of a service account.
type Client interface {
	RunCommand(context.Context, wire.Command) (string, error)
}

// Fetch returns the approved settings of the client's type, or nil if a required one is missing.
func Fetch(ctx context.Context, client Client) (values Values, err error) {
	output, err := client.RunCommand(ctx, wire.Command{Name: FetchCommand, Token: wire.NewBearer(confirmation.NoBearer)})
	switch {
	case errors.Is(err, wire.Refuse(wire.StatusConflict, "")):
		return nil, ErrNoConsent
	case err == nil:
		err = json.Unmarshal([]byte(output), &values)
	}
	return values, err
}

// ParseArguments parses NAME=VALUE and NAME=@FILE. A value that begins with @ is written with two.
func ParseArguments(arguments []string) (Values, error) {
	values := Values{}
	for i, argument := range arguments {
		name, value, ok := strings.Cut(argument, "=")
		if !ok {
			return nil, fmt.Errorf("kms: setting %d must have the form NAME=VALUE or NAME=@FILE", i+1)
		}
		if value, ok = strings.CutPrefix(value, "@"); ok && !strings.HasPrefix(value, "@") {
			text, err := textfile.ReadSecret(value)
			if err != nil {
				return nil, fmt.Errorf("kms: %s: %w", name, err)
			}
			value = text
		}
		values[name] = value
	}
	return values, nil
}

// formatValues returns NAME=VALUE for each field, without secrets.
func (s Schema) formatValues(values Values) (pairs []string) {
	masked := s.maskSecrets(values)
	for _, f := range s.Fields {
		value := masked[f.Name]
		if f.Kind == Roots && value != "" {
			value = fmt.Sprintf("sha256:%.8x", sha256.Sum256([]byte(value+"\n"))) // as of a PEM file
		}
		pairs = append(pairs, f.Name+"="+value)
	}
	return pairs
}

// Print writes the state for the command line.
func (s State) Print(w io.Writer) {
	printValues := func(heading string, values Values) {
		fmt.Fprintf(w, "%s: %s\n  %s\n", s.Service, heading, strings.Join(s.formatValues(values), "\n  "))
	}
	if e := s.Active; e != nil {
		printValues(fmt.Sprintf("requested by %s, approved by %s", e.Asked, e.Agreed), e.Values)
	}
	if e := s.Pending; e != nil {
		printValues(fmt.Sprintf("requested by %s; another officer must run `sotto kms settings approve %s %s`", e.Asked, s.Service, e.ID), e.Values)
	} else if s.Damaged {
		printValues("the stored settings cannot be decrypted; set them again", nil)
	} else if s.Active == nil {
		printValues("not configured", nil)
	}
}
