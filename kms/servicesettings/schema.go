// Package servicesettings stores the settings of the services that send plaintext to another system
// (docs/operate/kms.md#service-settings). A service declares a [Schema] and calls [Fetch].
//
// Guarantees:
//   - The settings are in the KMS, so the appliance can neither read nor change them.
//   - They are stored encrypted, under the seal.
//   - A change takes effect after the same approval as a consent.
//   - Only a service of the schema's type, with consent, can read a secret.
package servicesettings

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// Kind determines how a field is validated and displayed.
type Kind string

// The kinds of fields.
const (
	Text    Kind = "text"
	URL     Kind = "url"     // https, or http on loopback or with AllowHTTP
	Address Kind = "address" // host:port
	Secret  Kind = "secret"
	Roots   Kind = "roots" // CA certificates in PEM
	Number  Kind = "number"
	Flag    Kind = "flag" // true or false
)

// AllowHTTP is the name of the Flag with which a schema permits URLs without TLS.
const AllowHTTP = "allow-http"

const maxValueBytes = 512 // except for Roots and Secret

// Field describes one setting.
type Field struct {
	Name     string `json:"name"`
	Kind     Kind   `json:"kind"`
	Required bool   `json:"required,omitempty"`
	Default  string `json:"default,omitempty"`
	Min      int    `json:"min,omitempty"` // of a Number
	Max      int    `json:"max,omitempty"` // of a Number; 0: no limit
}

// Schema describes the settings of one service. A type has at most one schema.
type Schema struct {
	Service string          `json:"service"`
	Type    keyring.Service `json:"type"`
	Fields  []Field         `json:"fields"`
	// Validate, if not nil, checks values whose fields are valid. Its error must not quote a secret.
	Validate func(Values) error `json:"-"`
}

// applyChanges returns the validated result of changing some settings. An empty value restores the
// default.
func (s Schema) applyChanges(current, changes Values) (Values, error) {
	var names []string
	values, moved := Values{}, false
	for _, f := range s.Fields {
		names = append(names, f.Name)
		value, changed := changes[f.Name]
		if !changed {
			value = current[f.Name]
		}
		if value = cmp.Or(strings.TrimSpace(value), f.Default); value != "" {
			values[f.Name] = value
			moved = moved || (f.Kind == URL || f.Kind == Address) && value != current[f.Name]
		}
	}
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("unknown setting %.32q; the settings are: %s", name, strings.Join(names, ", "))
		}
	}
	for _, f := range s.Fields {
		if err := f.validateValue(values[f.Name], values.Bool(AllowHTTP)); err != nil {
			return nil, fmt.Errorf("%s %w", f.Name, err)
		}
		// Otherwise a new server would receive a secret that the officers need not know.
		if _, changed := changes[f.Name]; f.Kind == Secret && moved && !changed && values[f.Name] != "" {
			return nil, fmt.Errorf("%s must be entered again when the server changes", f.Name)
		}
	}
	if s.Validate != nil {
		return values, s.Validate(values)
	}
	return values, nil
}

func (f Field) validateValue(value string, allowHTTP bool) error {
	switch {
	case value == "" && f.Required:
		return errors.New("is required")
	case value == "":
		return nil
	case f.Kind == Roots:
		if _, err := certfile.ParsePool(value); err != nil || strings.Contains(value, "PRIVATE KEY") {
			return errors.New("must contain PEM certificates, and no private key")
		}
	case strings.ContainsFunc(value, func(r rune) bool { return !unicode.IsGraphic(r) }):
		return errors.New("must be one line without control characters")
	case f.Kind != Secret && len(value) > maxValueBytes:
		return fmt.Errorf("must have at most %d bytes", maxValueBytes)
	case f.Kind == URL:
		return validateURL(value, allowHTTP)
	case f.Kind == Address:
		host, port, _ := net.SplitHostPort(value)
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" {
			return errors.New("must have the form HOST:PORT")
		}
	case f.Kind == Number:
		limit := cmp.Or(f.Max, math.MaxInt32)
		if n, err := strconv.Atoi(value); err != nil || n < f.Min || n > limit {
			return fmt.Errorf("must be an integer from %d to %d", f.Min, limit)
		}
	case f.Kind == Flag && value != "true" && value != "false":
		return errors.New("must be true or false")
	}
	return nil
}

func validateURL(value string, allowHTTP bool) error {
	u, err := url.Parse(value)
	// User information would disguise the host from the approving officer.
	if err != nil || u.Hostname() == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
		return errors.New("must be an https URL without a user name")
	}
	address, _ := netip.ParseAddr(u.Hostname())
	if u.Scheme == "http" && !allowHTTP && u.Hostname() != "localhost" && !address.IsLoopback() {
		return errors.New("must use https, or http with a loopback address")
	}
	return nil
}

// maskSecrets returns a copy of the values that an administrator may see.
func (s Schema) maskSecrets(values Values) Values {
	masked := Values{}
	for _, f := range s.Fields {
		if value := values[f.Name]; value != "" && f.Kind == Secret {
			masked[f.Name] = "********"
		} else if value != "" {
			masked[f.Name] = value
		}
	}
	return masked
}
