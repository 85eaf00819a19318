package hostsetup

import (
	"fmt"
	"net/url"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

// ParseHost accepts NAME and NAME:PORT, also as an https URL. It converts an international name.
func ParseHost(host string) (*url.URL, error) {
	authority := strings.TrimSuffix(strings.TrimPrefix(strings.ToLower(host), "https://"), "/")
	u, err := url.Parse("https://" + authority)
	if err != nil || u.Host != authority || u.Hostname() == "" {
		return nil, fmt.Errorf("%q is not a host name such as meet.example.org", host)
	}
	if name := u.Hostname(); utf8.RuneCountInString(name) != len(name) {
		ascii, err := ParseDomain(name)
		if err != nil {
			return nil, err
		}
		u.Host = ascii + strings.TrimPrefix(u.Host, name)
	}
	u.Host = strings.TrimSuffix(u.Host, ":443")
	return u, nil
}

// ParseDomain returns a domain name in lower case, with A-labels (RFC 5890 §2.3.2.1).
func ParseDomain(name string) (string, error) {
	ascii, err := idna.New(idna.MapForLookup(), idna.BidiRule(), idna.CheckHyphens(false), idna.VerifyDNSLength(true)).ToASCII(name)
	if err != nil || strings.HasSuffix(ascii, ".") {
		return "", fmt.Errorf("%q is not a domain name such as example.org", name)
	}
	return ascii, nil
}
