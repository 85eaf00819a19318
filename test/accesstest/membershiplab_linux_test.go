package accesstest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// spaceUser is an account that can call the appliance and the KMS separately, as a modified or an
// older client does.
type spaceUser struct {
	*messaging.Client
	t    *testing.T
	site *messaginglab.Lab
	name string
}

func wrapAdmin(t *testing.T, site *messaginglab.Lab) *spaceUser {
	return &spaceUser{site.Admin, t, site, "Admin"}
}

func (u *spaceUser) inviteColleague(name string) *spaceUser {
	return &spaceUser{must.Get(u.site.SignUp(must.Context(u.t), name))(u.t), u.t, u.site, name}
}

func (u *spaceUser) createBot(name string) *spaceUser {
	t, ctx := u.t, must.Context(u.t)
	public, key, _ := ed25519.GenerateKey(nil) // never fails
	var bot identitywire.Bot
	must.Succeed(t, u.Identity().Do(ctx, http.MethodPost, "/v1/bots", identitywire.NewBot{Name: name, Thumbprint: must.Get(identity.Thumbprint(public))(t)}, &bot))
	c := must.Get(messaging.Connect(ctx, messaging.Config{URL: u.site.URL, Transport: u.site.Transport, Key: key, SignIn: messaging.SignInWithKey(bot.ID)}))(t)
	t.Cleanup(func() { _ = c.Close() })
	return &spaceUser{c, t, u.site, name}
}

func (u *spaceUser) callAppliance(method, path string, in, out any) error {
	body := bytes.NewReader(must.Get(json.Marshal(in))(u.t))
	request := must.Get(http.NewRequestWithContext(must.Context(u.t), method, u.site.URL+wire.BasePath+path, body))(u.t)
	request.Header.Set("Content-Type", "application/json")
	response, err := u.Identity().Appliance(u.site.Transport).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if refusal := new(messaging.Error); response.StatusCode >= http.StatusBadRequest {
		return errors.Join(refusal, json.NewDecoder(response.Body).Decode(refusal))
	} else if out == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(out)
}

// createUnmarked creates a space as a client without marks does.
func (u *spaceUser) createUnmarked(kind string, moderated bool, members ...*spaceUser) kmswire.Resource {
	u.t.Helper()
	with, space := kmswire.NewResource{Moderated: moderated || kind == wire.Direct, Count: 1}, wire.NewSpace{Kind: kind, Moderated: moderated}
	for _, m := range members {
		with.AuthIDs, space.Members = append(with.AuthIDs, m.Account()), append(space.Members, wire.Member{Account: m.Account(), Role: wire.Participant})
	}
	resource := must.Get(u.KMS().CreateResource(must.Context(u.t), with))(u.t)
	space.ID = resource.URI.ID.String()
	must.Succeed(u.t, u.callAppliance(http.MethodPost, "/spaces", space, nil))
	return resource
}

func (u *spaceUser) openSpace(r kmswire.Resource) *messaging.Space {
	u.t.Helper()
	return must.Get(u.Space(must.Context(u.t), r.URI.ID.String()))(u.t)
}

func (u *spaceUser) fetchResource(space *messaging.Space) kmswire.Resource {
	u.t.Helper()
	uri, _ := kmswire.ParseURI(must.Get(space.Info(must.Context(u.t)))(u.t).Resource)
	return must.Get(u.KMS().Resource(must.Context(u.t), uri))(u.t)
}

// roleRemoved takes the place of a role to remove a member.
const roleRemoved = "removed"

// changeAtKMS needs the target's authorization in r for a removal.
func (u *spaceUser) changeAtKMS(r kmswire.Resource, target *spaceUser, role string) error {
	u.t.Helper()
	if role != roleRemoved {
		_, err := u.KMS().Authorize(must.Context(u.t), r.URI, kmswire.Role(role), target.Account())
		return err
	}
	for _, a := range r.Authorizations {
		if strings.HasPrefix(target.Account(), a.AuthID) {
			_, err := u.KMS().Deauthorize(must.Context(u.t), a.URI)
			return err
		}
	}
	u.t.Fatalf("%s has no authorization", target.name)
	return nil
}

func (u *spaceUser) changeAtAppliance(r kmswire.Resource, target *spaceUser, role string) error {
	change := wire.MemberChange{Add: []wire.Member{{Account: target.Account(), Role: role}}}
	if role == roleRemoved {
		change = wire.MemberChange{Remove: []string{target.Account()}}
	}
	return u.callAppliance(http.MethodPatch, "/spaces/"+r.URI.ID.String()+"/members", change, nil)
}

func (u *spaceUser) expectBothRefuse(r kmswire.Resource, target *spaceUser, role, reason string) {
	u.t.Helper()
	expectErrorText(u.t, u.changeAtKMS(r, target, role), reason)
	expectErrorText(u.t, u.changeAtAppliance(r, target, role), reason)
}

func (u *spaceUser) markResource(r kmswire.Resource, mark kmswire.Mark) error {
	return u.KMS().MarkResource(must.Context(u.t), "", r.URI, mark)
}

func (u *spaceUser) fetchKey(uri kmswire.URI) error {
	_, err := u.KMS().Key(must.Context(u.t), uri)
	return err
}

func expectErrorText(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}
