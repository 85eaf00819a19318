package ldapdir

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/slapdtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestReadExplainsFailures(t *testing.T) {
	suite.Require(t, suite.Identity)
	var ldif strings.Builder
	for i := range 1100 {
		ldif.WriteString(slapdtest.User(fmt.Sprint("u", i), "u@example.org"))
	}
	server := slapdtest.Start(t, ldif.String()+slapdtest.Group("outer", slapdtest.GroupDN("inner"))+
		"dn: "+slapdtest.GroupDN("inner")+"\nobjectClass: posixGroup\ncn: inner\ngidNumber: 1\nmemberUid: u7\n")
	good := wire.LDAPSettings{URL: server.URL, CACertificates: server.CA, BindDN: slapdtest.Reader, BindPassword: slapdtest.Password, BaseDN: slapdtest.Suffix, GroupFilter: "(cn=outer)"}
	if got, err := new(Pool).Read(t.Context(), good); err != nil || len(got.Users) != 1100 || len(got.Groups) != 1 || !slices.Equal(got.Groups[0].Members, []string{got.Users[7].ID}) {
		t.Fatalf("%d users, groups %+v, %v", len(got.Users), got.Groups, err)
	}
	for want, change := range map[string]func(*wire.LDAPSettings){
		"tls: add the certificate of the CA":  func(s *wire.LDAPSettings) { s.CACertificates = "" },
		"tls: the URL's host must be":         func(s *wire.LDAPSettings) { s.URL = strings.Replace(s.URL, "127.0.0.1", "localhost", 1) },
		"tls: if this is the plain LDAP port": func(s *wire.LDAPSettings) { s.URL = strings.Replace(s.URL, "ldap:", "ldaps:", 1) },
		"tls: give the server a certificate":  func(s *wire.LDAPSettings) { s.URL = strings.Replace(server.SecureURL, "ldaps:", "ldap:", 1) },
		"bind: the bind DN or the password":   func(s *wire.LDAPSettings) { s.BindPassword = "wrong" },
		"users: the base DN does not exist":   func(s *wire.LDAPSettings) { s.BaseDN = "dc=typo" },
		"users: raise the server's limits":    func(s *wire.LDAPSettings) { s.BindDN = slapdtest.Limited },
		"users: set the ID attribute":         func(s *wire.LDAPSettings) { s.IDAttribute = "mail" },
	} {
		settings := good
		change(&settings)
		got, err := new(Pool).Read(t.Context(), settings)
		steps := Check(t.Context(), settings).Steps
		if last := steps[len(steps)-1]; err == nil || got.Users != nil || !strings.HasPrefix(last.Step+": "+last.Hint, want) {
			t.Errorf("want %q, got %+v", want, last)
		}
	}
}

type searchFunc func(*ldap.SearchRequest) *ldap.Entry

func (f searchFunc) Search(request *ldap.SearchRequest) (*ldap.SearchResult, error) {
	return &ldap.SearchResult{Entries: []*ldap.Entry{f(request)}}, nil
}

func TestMemberRanges(t *testing.T) {
	ranges := map[string]map[string][]string{"member;range=2-*": {"member;range=2-3": {"c", "d"}}, "member;range=4-*": {"member;Range=4-*": {"e"}}}
	r := reader{conn: searchFunc(func(request *ldap.SearchRequest) *ldap.Entry {
		return ldap.NewEntry("cn=g", ranges[request.Attributes[0]])
	})}
	first := ldap.NewEntry("cn=g", map[string][]string{"member": nil, "member;range=0-1": {"a", "b"}})
	if got, failure := r.readMemberRanges(first); failure != nil || strings.Join(got, "") != "abcde" {
		t.Errorf("%q, %v", got, failure)
	}
	delete(ranges, "member;range=4-*")
	if _, failure := r.readMemberRanges(first); failure == nil {
		t.Error("an incomplete list was accepted")
	}
}

func TestActiveDirectoryAttributes(t *testing.T) {
	if got := formatID("objectGUID", []byte("\x33\x22\x11\x00\x55\x44\x77\x66\x88\x99\xaa\xbb\xcc\xdd\xee\xff")); got != "00112233-4455-6677-8899-aabbccddeeff" {
		t.Error(got)
	}
	for attribute, want := range map[string]bool{
		"userAccountControl=512": false, "userAccountControl=66050": true, "accountExpires=0": false, "accountExpires=9223372036854775807": false,
		"suspended=true": true, "suspended=false": false,
		"accountExpires=132000000000000000": true, "pwdAccountLockedTime=20200101000000Z": false, "pwdAccountLockedTime=000001010000Z": true,
	} {
		name, value, _ := strings.Cut(attribute, "=")
		if isDisabled(ldap.NewEntry("", map[string][]string{name: {value}}), time.Unix(1_700_000_000, 0)) != want {
			t.Errorf("%s: want %t", attribute, want)
		}
	}
}

func TestWithheldAccountControlIsUnknown(t *testing.T) {
	for _, test := range []struct {
		activeDirectory, unknown bool
		class, control           []string
	}{
		{true, true, []string{"person", "user"}, nil},
		{true, true, nil, nil},
		{true, true, []string{"user"}, []string{"garbled"}},
		{true, false, []string{"user"}, []string{"512"}},
		{true, false, []string{"person", "contact"}, nil},
		{false, false, []string{"user"}, nil},
	} {
		r := reader{settings: wire.LDAPSettings{SkipGroups: true, IDAttribute: "uid"}, conn: searchFunc(func(request *ldap.SearchRequest) *ldap.Entry {
			if request.Scope == ldap.ScopeBaseObject && test.activeDirectory {
				return ldap.NewEntry("", map[string][]string{"supportedCapabilities": {activeDirectoryCapability}})
			}
			return ldap.NewEntry("cn=ann", map[string][]string{"uid": {"ann"}, "objectClass": test.class, "userAccountControl": test.control})
		})}
		if failure := r.detectSchema(); failure != nil {
			t.Fatal(failure)
		}
		got, failure := r.readSnapshot()
		if failure != nil || len(got.Users) != 1 || got.Users[0].StatusUnknown != test.unknown || (got.UnknownStatus != nil) != test.unknown {
			t.Errorf("%+v: got %+v, %v", test, got, failure)
		}
	}
}

// Servers that were loaded from the same file have generated their own entryUUID values.
func TestCheckComparesIdentifiers(t *testing.T) {
	suite.Require(t, suite.Identity)
	ldif := slapdtest.User("ann", "ann@example.org")
	first, second := slapdtest.Start(t, ldif), slapdtest.Start(t, ldif)
	for attribute, want := range map[string]bool{"entryUUID": false, "uid": true} {
		got := Check(t.Context(), wire.LDAPSettings{
			URL: first.URL, FallbackURLs: &second.URL, CACertificates: first.CA + second.CA, IDAttribute: attribute,
			BindDN: slapdtest.Reader, BindPassword: slapdtest.Password, BaseDN: slapdtest.Suffix,
		})
		if got.OK != want || strings.Contains(got.Steps[len(got.Steps)-1].Detail, "uid=ann") == want {
			t.Errorf("%s: %+v", attribute, got)
		}
	}
}
