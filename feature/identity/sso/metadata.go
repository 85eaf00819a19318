package sso

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/crewjam/saml"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

const (
	metadataNamespace = "urn:oasis:names:tc:SAML:2.0:metadata"
	maxCertificates   = 8
	maxCertificateLen = 4096
)

// Metadata is the part of an identity provider's SAML metadata that a service provider needs.
type Metadata struct {
	EntityID, SSOURL string
	Certificates     [][]byte // DER
}

// Check refuses metadata with which no sign-in can work.
func (m *Metadata) Check() error {
	switch err := CheckBrowserURL(m.SSOURL); {
	case m.EntityID == "" || len(m.EntityID) > 1024 || m.EntityID != Truncate(m.EntityID, 1024):
		return errors.New("want an entity ID of 1 to 1024 printable characters")
	case err != nil:
		return fmt.Errorf("single sign-on URL %q: %w", Truncate(m.SSOURL, 200), err)
	case len(m.Certificates) == 0 || len(m.Certificates) > maxCertificates:
		return fmt.Errorf("want 1 to %d signing certificates, got %d", maxCertificates, len(m.Certificates))
	}
	for i, der := range m.Certificates {
		if _, err := x509.ParseCertificate(der); err != nil {
			return fmt.Errorf("signing certificate %d: %w", i+1, err)
		} else if len(der) > maxCertificateLen {
			return fmt.Errorf("signing certificate %d exceeds %d bytes", i+1, maxCertificateLen)
		}
	}
	return nil
}

// FetchMetadata reads metadata from a URL. HTTPS authenticates it; an XML signature is ignored.
func FetchMetadata(ctx context.Context, client *http.Client, target, entityID string) (*Metadata, error) {
	got, err := getDocument(ctx, client, target, "")
	if err != nil {
		return nil, err
	}
	return ParseMetadata(got.body, entityID)
}

type entityDescriptor struct {
	ID    string `xml:"entityID,attr"`
	Roles []struct {
		Keys []struct {
			Use          string   `xml:"use,attr"`
			Certificates []string `xml:"KeyInfo>X509Data>X509Certificate"`
		} `xml:"KeyDescriptor"`
		Services []struct {
			Binding  string `xml:",attr"`
			Location string `xml:",attr"`
		} `xml:"SingleSignOnService"`
	} `xml:"IDPSSODescriptor"`
}

// ParseMetadata reads a metadata file of at most 1 MiB in UTF-8 or UTF-16, which may be compressed
// with gzip. entityID selects a provider; it may be empty if the file describes only one.
func ParseMetadata(file []byte, entityID string) (*Metadata, error) {
	text, err := decodeMetadataFile(file)
	if err != nil {
		return nil, err
	}
	providers, entities, err := readEntities(text)
	if err != nil {
		return nil, fmt.Errorf("the metadata is not well-formed XML: %s", Truncate(err.Error(), 200))
	}
	switch {
	case entities == 0:
		return nil, errors.New("the file is not SAML metadata: it has no EntityDescriptor")
	case len(providers) == 0:
		return nil, errors.New("the metadata has no IDPSSODescriptor: use that of the identity provider, not of a service provider")
	case entityID == "" && len(providers) > 1:
		return nil, fmt.Errorf("the metadata describes %d identity providers: select one by its entity ID, such as %q", len(providers), Truncate(providers[0].ID, 200))
	}
	for _, e := range providers {
		if entityID == "" || e.ID == entityID {
			return e.extractMetadata()
		}
	}
	return nil, fmt.Errorf("the metadata describes %q, not %q", Truncate(providers[0].ID, 200), entityID)
}

// decodeMetadataFile returns UTF-8. It ignores the declared encoding, which editors leave unchanged
// when they save in another one. Invalid bytes are replaced, because they occur in display names.
func decodeMetadataFile(file []byte) ([]byte, error) {
	if r, err := gzip.NewReader(bytes.NewReader(file)); err == nil {
		if file, err = io.ReadAll(io.LimitReader(r, maxDocumentBytes+1)); err != nil {
			return nil, fmt.Errorf("decompress the metadata: %w", err)
		}
	}
	if len(file) > maxDocumentBytes {
		return nil, errors.New("the metadata exceeds 1 MiB: export that of the one identity provider")
	}
	text := bytes.TrimRight(bytes.ToValidUTF8(textfile.Decode(file), []byte("\ufffd")), "\x00\x1a")
	if bytes.ContainsRune(text, 0) {
		return nil, errors.New("the metadata is not text in UTF-8: save it as UTF-8")
	}
	return text, nil
}

func readEntities(text []byte) (providers []entityDescriptor, entities int, err error) {
	decoder := xml.NewDecoder(bytes.NewReader(text))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return providers, entities, nil
		} else if err != nil {
			return nil, 0, err
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "EntityDescriptor" {
			var e entityDescriptor
			if err := decoder.DecodeElement(&e, &start); err != nil {
				return nil, 0, err
			}
			entities++
			if e.ID = strings.TrimSpace(e.ID); len(e.Roles) > 0 {
				providers = append(providers, e)
			}
		}
	}
}

func (e entityDescriptor) extractMetadata() (*Metadata, error) {
	m := &Metadata{EntityID: e.ID}
	for _, role := range e.Roles {
		for _, service := range role.Services {
			if strings.TrimSpace(service.Binding) == saml.HTTPRedirectBinding && m.SSOURL == "" {
				m.SSOURL = strings.TrimSpace(service.Location)
			}
		}
		for _, key := range role.Keys {
			if strings.TrimSpace(key.Use) == "encryption" {
				continue
			}
			for _, encoded := range key.Certificates {
				encoded = strings.NewReplacer("-----BEGIN CERTIFICATE-----", "", "-----END CERTIFICATE-----", "").Replace(encoded)
				der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(encoded), ""))
				if err != nil {
					return nil, fmt.Errorf("signing certificate %d: %w", len(m.Certificates)+1, err)
				}
				if len(m.Certificates) <= maxCertificates && !slices.ContainsFunc(m.Certificates, func(other []byte) bool { return bytes.Equal(other, der) }) {
					m.Certificates = append(m.Certificates, der)
				}
			}
		}
	}
	if m.SSOURL == "" {
		return nil, errors.New("the metadata has no SingleSignOnService with the HTTP-Redirect binding: enable it at the provider")
	}
	if strings.ContainsRune(m.EntityID+m.SSOURL, utf8.RuneError) {
		return nil, errors.New("the entity ID or single sign-on URL is not valid UTF-8: save the file as UTF-8")
	}
	return m, m.Check()
}
