package identity_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/holdcheck"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const guestAccount = "u_bob@b.example"

// onePeer is the directory of b.example, which has one account.
type onePeer struct{ name, email string }

func (*onePeer) FindPeer(mailDomain string) string {
	return map[string]string{"b.example": "b.example"}[mailDomain]
}

func (p *onePeer) Ask(context.Context, wire.PeerQuery) (wire.Directory, error) {
	return wire.Directory{Entries: []wire.DirectoryEntry{{ID: "u_bob", Name: p.name, Email: p.email}}}, nil
}

func (*onePeer) Verify(wire.SignedPeerQuery) (wire.PeerQuery, error) {
	return wire.PeerQuery{}, errors.ErrUnsupported
}

// startWithGuest returns a compliance officer, and a function that changes the guest and looks him up.
func startWithGuest(r *rig) (officer device, rename func(name, email string) wire.Directory) {
	peer := &onePeer{}
	r.peers = peer
	r.open()
	admin := r.first()
	officer, session := r.join(admin, "olivia")
	r.do(admin, http.MethodPut, "/v1/users/"+session.User.ID, wire.UserChange{Roles: &[]string{"member", "compliance"}}, nil)
	return officer, func(name, email string) (found wire.Directory) {
		*peer = onePeer{name, email}
		r.do(officer, http.MethodPost, "/v1/directory/lookup", wire.DirectoryLookup{IDs: []string{guestAccount}}, &found)
		return found
	}
}

func TestPeerCannotOverwriteWhoAGuestWas(t *testing.T) {
	each(t, func(r *rig) {
		officer, rename := startWithGuest(r)
		expectMatches := func(text string, want int) {
			r.Helper()
			var found wire.Directory
			if r.do(officer, http.MethodGet, "/v1/custodians?search="+text, nil, &found); len(found.Entries) != want {
				r.Errorf("%s finds %+v, want %d entries", text, found.Entries, want)
			}
		}
		rename("Robert", "bob@b.example")
		if got := rename("Robert", "u_bob@removed.invalid").Entries; len(got) != 1 || got[0].Email != "bob@b.example" || !got[0].Removed {
			r.Errorf("after the peer has released the address: %+v", got)
		}
		for i := range 25 {
			rename("Nobody", fmt.Sprintf("n%d@b.example", i))
		}
		for text, want := range map[string]int{"bob@b.example": 1, "robert": 1, "nobody": 1, "n18@": 1, "n19@": 0, "n24@": 1, "removed.invalid": 0} {
			expectMatches(text, want)
		}
		r.do(officer, http.MethodDelete, "/v1/custodians/"+guestAccount, nil, nil)
		expectMatches("robert", 0)
	})
}

func TestEarlierApplianceCannotReleaseAGuest(t *testing.T) {
	each(t, func(r *rig) {
		officer, rename := startWithGuest(r)
		rename("Robert", "bob@b.example")
		appliance := rpc.Client{Send: way{tokens.AdmitAppliance(r.Service)}.RoundTrip, MaxResponseBytes: 4 << 10}
		exchange := func(query string, held map[string]bool) map[string]string {
			var open holdcheck.HoldChecks
			must.Succeed(r.T, appliance.Call(r.Context(), http.MethodPost, "http://identity"+holdcheck.Path+query, holdcheck.HoldAnswers{Held: held}, &open))
			return open.Accounts
		}
		exchange("", nil) // the service now knows that there is an appliance
		erased := make(chan error, 1)
		go func() { erased <- officer.Do(r.Context(), http.MethodDelete, "/v1/custodians/"+guestAccount, nil, nil) }()
		answers := map[string]bool{}
		must.Eventually(r.T, func() error {
			for check := range exchange(holdcheck.GuestsQuery, nil) {
				answers[check] = true
				return nil
			}
			return errors.New("no check is open")
		})
		if open := exchange("", nil); len(open) > 0 {
			r.Errorf("an appliance of version 1.2 is asked about %v", open)
		}
		exchange(holdcheck.GuestsQuery, answers)
		r.refused(<-erased, http.StatusConflict, "legal_hold")
	})
}
