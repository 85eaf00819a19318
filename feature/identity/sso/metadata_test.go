package sso

import (
	"bytes"
	"compress/gzip"
	"crypto/x509"
	_ "embed"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

//go:embed testdata/idp.xml
var sample string

const sampleEntityID = "https://idp.example.org/saml"

func compress(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return out.String()
}

func aggregate() string {
	_, entity, _ := strings.Cut(sample, "\n")
	return "<EntitiesDescriptor>" + strings.ReplaceAll(entity, "example.org", "example.net") + entity + "</EntitiesDescriptor>"
}

func TestParseMetadata(t *testing.T) {
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(sample)
	for name, file := range map[string]string{
		"plain":              sample,
		"BOM and CRLF":       "\ufeff" + strings.ReplaceAll(sample, "\n", "\r\n"),
		"UTF-16":             utf16,
		"Latin-1":            strings.NewReplacer("UTF-8", "ISO-8859-1", "é", "\xe9").Replace(sample),
		"copied from a page": "This XML file has no style information.\n\n" + sample,
		"key without use":    strings.Replace(sample, ` use="signing"`, "", 1),
		"gzip":               compress(sample),
		"aggregate":          aggregate(),
	} {
		m, err := ParseMetadata([]byte(file), sampleEntityID)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		certificate, _ := x509.ParseCertificate(m.Certificates[0])
		if m.EntityID != sampleEntityID || m.SSOURL != "https://idp.example.org/sso?tenant=1&app=2" || len(m.Certificates) != 1 || certificate.Subject.CommonName != "signing" {
			t.Errorf("%s: %+v", name, m)
		}
	}
}

func TestParseMetadataExplains(t *testing.T) {
	for want, file := range map[string]string{
		"no EntityDescriptor":  "<html></html>",
		"save it as UTF-8":     strings.Join(strings.Split(sample, ""), "\x00"),
		"not well-formed":      sample[:900],
		"no IDPSSODescriptor":  DescribeServiceProvider("urn:sotto:example.org", nil, []string{"https://meet.example.org/sign-in/saml"}),
		"2 identity providers": aggregate(),
		"HTTP-Redirect":        strings.Replace(sample, "HTTP-Redirect", "SOAP", 1),
		"want an https URL":    strings.Replace(sample, "https://idp.example.org/sso", "javascript://idp.example.org/sso", 1),
		"signing certificates": strings.Replace(sample, `"signing"`, `"encryption"`, 1),
		"exceeds 1 MiB":        compress(strings.Repeat(" ", 2<<20)),
	} {
		if _, err := ParseMetadata([]byte(file), ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCheckCertificates(t *testing.T) {
	m, _ := ParseMetadata([]byte(sample), "")
	certificate, _ := x509.ParseCertificate(m.Certificates[0])
	for days, want := range map[time.Duration]string{31: wire.CheckOK, 29: wire.CheckWarning, -1: wire.CheckFailed} {
		if got := checkCertificates(m.Certificates, certificate.NotAfter.Add(-days*24*time.Hour)); got.Status != want {
			t.Errorf("%d days before expiry: %+v", days, got)
		}
	}
}

func FuzzParseMetadata(f *testing.F) {
	f.Add([]byte(sample))
	f.Add([]byte(compress(sample)))
	f.Fuzz(func(t *testing.T, file []byte) {
		if m, err := ParseMetadata(file, ""); err == nil && (!strings.HasPrefix(strings.ToLower(m.SSOURL), "http") || len(m.Certificates) == 0) {
			t.Errorf("accepted %+v", m)
		}
	})
}

func FuzzParseClaims(f *testing.F) {
	f.Add([]byte(`{"sub": 12345678901234567890, "realm": {"roles": ["a", true]}}`))
	f.Fuzz(func(t *testing.T, document []byte) {
		claims, _ := parseClaims(document)
		if u, err := claims.readUser(Rules{}, "sub"); err == nil && u.Subject == "" {
			t.Error("accepted an empty subject")
		}
		claims.Abridge()
	})
}
