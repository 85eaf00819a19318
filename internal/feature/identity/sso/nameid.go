package sso

import (
	"crypto/x509"
	"errors"
	"strings"

	"github.com/beevik/etree"
	"github.com/crewjam/saml"
	dsig "github.com/russellhaering/goxmldsig"
)

func lacksNameID(err error) bool {
	return errors.Is(err, saml.ErrMissingElement) && strings.Contains(err.Error(), "has no BaseID, NameID")
}

// nameIDSupplier verifies a signature, and then gives an empty NameID to each signed subject that has no
// identifier. The identifier is optional (SAML Core §2.4.1) and AD FS omits it, but the library requires
// the element. All other checks of the library still apply.
type nameIDSupplier struct{}

var _ saml.SignedElementVerifier = nameIDSupplier{}

// VerifySignature implements saml.SignatureVerifier.
func (s nameIDSupplier) VerifySignature(validation *dsig.ValidationContext, element *etree.Element) error {
	_, err := s.VerifySignedElement(validation, element)
	return err
}

// VerifySignedElement tries each trusted certificate, because a signature need not name its own.
func (nameIDSupplier) VerifySignedElement(validation *dsig.ValidationContext, element *etree.Element) (*etree.Element, error) {
	certificates, err := validation.CertificateStore.Certificates()
	if err != nil {
		return nil, err
	}
	for _, certificate := range certificates {
		single := *validation
		single.CertificateStore = &dsig.MemoryX509CertificateStore{Roots: []*x509.Certificate{certificate}}
		if signed, err := single.Validate(element); err == nil {
			addEmptyNameIDs(signed)
			return signed, nil
		}
	}
	return nil, saml.ErrInvalidSignature
}

// addEmptyNameIDs changes a response or an assertion.
func addEmptyNameIDs(signed *etree.Element) {
	for _, subject := range append(signed.FindElements("./Subject"), signed.FindElements("./Assertion/Subject")...) {
		if len(subject.ChildElements()) == len(subject.SelectElements("SubjectConfirmation")) {
			subject.CreateElement("NameID").Space = subject.Space
		}
	}
}
