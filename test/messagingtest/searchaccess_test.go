//go:build linux

package messagingtest

import (
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// expectNoHitsForKMSMember authorizes an outsider at the KMS only, which is what a member can still
// do for an account that a contact rule refuses.
func expectNoHitsForKMSMember(t *testing.T, member, outsider *messaging.Client, space *messaging.Space, query string) {
	t.Helper()
	must.Get(member.KMS().Authorize(must.Context(t), fetchResource(t, member, space).URI, kmswire.Participant, outsider.Account()))(t)
	if results := must.Get(outsider.Search(must.Context(t), messaging.Query{Text: query, Space: space.ID()}))(t); len(results.Hits) > 0 {
		t.Errorf("an account that the appliance has not admitted found %v", results.Hits)
	}
}
