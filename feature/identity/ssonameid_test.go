package identity_test

import (
	"crypto"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/samlpost"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestSAMLWithoutNameID(t *testing.T) {
	suite.SkipIfShort(t)
	r, admin := startWithAdmin(t)
	p := startSAML(r, admin)
	writeAssertion := func(v ssoVisit) string {
		return v.writeAssertion(`<NameID Format="urn:oasis:names:tc:SAML:2.0:nameid-format:persistent">bob-1</NameID>`, "",
			"<AttributeStatement>", `<AttributeStatement><Attribute Name="objectGUID"><AttributeValue>guid-1</AttributeValue></Attribute>`)
	}
	sign := func(element string) string { return signXML(trustedIDPKey(), crypto.SHA256, element) }
	for _, signed := range []string{"assertion", "response", "both"} {
		v := p.visit()
		assertion := writeAssertion(v)
		if signed != "response" {
			assertion = sign(assertion)
		}
		form := v.wrapInResponse(assertion)
		if signed != "assertion" {
			response := string(must.Get(samlpost.Decode(strings.TrimPrefix(form, "SAMLResponse=")))(t))
			response = strings.Replace(response, "<p:Status>", `<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">urn:idp</Issuer><p:Status>`, 1)
			form = "SAMLResponse=" + samlpost.Encode([]byte(sign(strings.Replace(response, " ID=", ` Destination="`+ssoOrigin+`/sign-in/saml" ID=`, 1))))
		}
		if out, err := v.submit(form); err != nil || out.Session.User.Email != "bob@"+domain {
			t.Fatalf("signed %s: %v: %+v", signed, err, r.last())
		}
	}
	for _, c := range []struct{ from, to, reason string }{
		{"objectGUID", "department", "claims"},
		{"urn:sotto:", "urn:other:", "audience"},
		{"InResponseTo", "Address", "another request"},
		{`NotOnOrAfter="2026`, `NotOnOrAfter="2025`, "expired"},
	} {
		v := p.visit()
		_, err := v.submit(v.wrapInResponse(sign(strings.ReplaceAll(writeAssertion(v), c.from, c.to))))
		p.expectRefusal(c.to, err, 403, wire.CodeSSORefused, c.reason)
		r.clock.advance(5 * time.Second)
	}
	v := p.visit()
	_, err := v.submit(v.wrapInResponse(strings.ReplaceAll(sign(writeAssertion(v)), "guid-1", "guid-2")))
	p.expectRefusal("tampered", err, 403, wire.CodeSSORefused, "signature")
}
