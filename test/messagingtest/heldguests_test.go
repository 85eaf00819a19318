//go:build linux

package messagingtest

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Bob and Carol joined before their names were stored: he is held by his ID, and she has left a space
// that his hold covers. Dave is added by his ID, and is held after the federation has ended.
func TestHoldKeepsWhoAGuestWas(t *testing.T) {
	p := startPartners(t)
	carol, dave := must.Get(p.b.SignUp(must.Context(t), "Carol"))(t), must.Get(p.b.SignUp(must.Context(t), "Dave"))(t)
	officer := must.Get(p.a.SignUp(must.Context(t), "Olivia", "compliance"))(t)
	must.Succeed(t, p.a.EnableService(must.Context(t), wire.DiscoveryService))
	hers, his := shareGroup(t, p.alice, p.bob, "Joint venture")
	must.Succeed(t, hers.Members().Add(must.Context(t), carol.Account()))
	must.Succeed(t, hers.Members().Remove(must.Context(t), carol.Account()))
	send(t, his, "evidence")
	for _, guest := range []*messaging.Client{p.bob, carol} {
		runCtl(t, p.a, "users", "forget", guest.Account())
	}
	must.Get(p.alice.OpenDirect(must.Context(t), dave.Account()))(t)
	must.Succeed(t, officer.Holds().Place(must.Context(t), "case-1", messaging.HoldScope{Accounts: []string{p.bob.Account()}}))

	expectNames := func() {
		t.Helper()
		must.Eventually(t, func() error { // the services start after the appliance
			_, err := officer.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{Senders: []string{p.bob.Account()}})
			return err
		})
		var buffer bytes.Buffer
		summary := must.Get(officer.Compliance().Export(must.Context(t), messaging.DiscoveryQuery{Senders: []string{"bob@b.example"}}, &buffer))(t)
		archive := must.Get(zip.NewReader(bytes.NewReader(buffer.Bytes()), int64(buffer.Len())))(t)
		if rows := string(must.Get(fs.ReadFile(archive, "messages-0001.csv"))(t)); summary.Records != 1 || !strings.Contains(rows, ",Bob,bob@b.example,") {
			t.Errorf("the export has %d records:\n%s", summary.Records, rows)
		}
		want := []messaging.Person{
			{Account: p.bob.Account(), Name: "Bob", Email: "bob@b.example", Organization: "b.example"},
			{Account: carol.Account(), Name: "Carol", Email: "carol@b.example", Organization: "b.example"},
		}
		if got := must.Get(p.alice.LookUpPeople(must.Context(t), p.bob.Account(), carol.Account()))(t); !slices.Equal(got, want) {
			t.Errorf("a member looks up %v, want %v", got, want)
		}
	}
	must.Succeed(t, p.b.Stop())
	expectNames()
	removePeers(t, p.a)
	expectNames()
	if found := must.Get(p.alice.FindPeople(must.Context(t), "bob@b.example"))(t); len(found) > 0 {
		t.Errorf("a member can still invite %v", found)
	}

	must.Succeed(t, officer.Holds().Place(must.Context(t), "case-2", messaging.HoldScope{Accounts: []string{"dave@b.example"}}))
	forget := func() error {
		return officer.Identity().Do(must.Context(t), http.MethodDelete, "/v1/custodians/"+dave.Account(), nil, nil)
	}
	if err := forget(); err == nil || !strings.Contains(err.Error(), "legal hold") {
		t.Errorf("erasing the name of a held guest: %v", err)
	}
	must.Succeed(t, officer.Holds().Release(must.Context(t), "case-2"))
	runCtl(t, p.a, "users", "forget", dave.Account())
	if got := must.Get(officer.LookUpPeople(must.Context(t), dave.Account()))(t); len(got) > 0 {
		t.Errorf("after the erasure: %v", got)
	}
	must.Succeed(t, hers.Members().Remove(must.Context(t), p.bob.Account()))
	send(t, hers, "among ourselves")
}
