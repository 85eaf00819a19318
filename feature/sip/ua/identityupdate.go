package ua

import (
	"cmp"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// Identities delivers the party that the peer asserts in a re-INVITE or an UPDATE (RFC 5876 §3.2). The
// zero value stands for one who asks for privacy.
func (c *Call) Identities() <-chan Identity { return c.identities }

func (c *Call) noteIdentity(request *sipmsg.Message) {
	asserted := cmp.Or(findIdentity(request, "P-Asserted-Identity"), newIdentity(findRemoteParty(request)))
	if asserted == (Identity{}) {
		return
	}
	if requestsPrivacy(request) {
		asserted = Identity{}
	}
	select {
	case <-c.identities:
	default:
	}
	c.identities <- asserted // run is the only sender
}
