package e2ee

import (
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/perc/mls"
)

// ownConnector is the certificate of a client that is itself a connector.
type ownConnector struct {
	member *connectorauth.Member // nil for other clients
	inbox  *connectorcert.Inbox  // nil until the first KeyPackage of an admitted connector
}

// SetConnector makes the client present a connector's certificate. Call it before Session.Start.
func (c *Certificates) SetConnector(member *connectorauth.Member) {
	c.session.membership.connector.member = member
}

// proveLeaf puts the connector's own kind and destination into the credential, and returns its field
// `certificate`, which is empty without a certificate.
func (c *ownConnector) proveLeaf(m *membership, signatureKey []byte) (_ string, err error) {
	if c.member == nil || m.self.Connector == "" {
		return "", nil
	}
	m.self.Connector, m.self.Destination = c.member.Type(), c.member.Destination
	if c.inbox == nil {
		if c.inbox, err = c.member.StartSession(m.room, m.self.Participant, m.self.AdmittedBy); err != nil {
			return "", err
		}
	}
	if holder := c.member.LastCertificate(); holder != nil {
		return holder.Prove(c.inbox, signatureKey), nil
	}
	return "", nil
}

func (c *ownConnector) checkEpoch(members []member, host string, byWelcome bool) error {
	if c.inbox == nil {
		return nil
	}
	var leaves []mls.Member // the inbox would parse the others' credentials only to skip them
	for _, m := range members {
		if m.Participant == host {
			leaves = append(leaves, m.leaf)
		}
	}
	return c.inbox.NoteEpoch(leaves, byWelcome)
}
