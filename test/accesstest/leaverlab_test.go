//go:build linux

package accesstest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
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

// leaverLab has the steps of the tests about leavers and the administration of spaces.
type leaverLab struct {
	*messaginglab.Lab
	t *testing.T
}

func startLeaverLab(t *testing.T) leaverLab { return leaverLab{messaginglab.Start(t, ""), t} }

func (l leaverLab) runCtl(args ...string) string {
	l.t.Helper()
	return must.Get(l.Ctl(must.Context(l.t), args...))(l.t)
}

func (l leaverLab) addUser(name string, roles ...string) *messaging.Client {
	l.t.Helper()
	return must.Get(l.SignUp(must.Context(l.t), name, roles...))(l.t)
}

func (l leaverLab) addBot(owner *messaging.Client) *messaging.Client {
	l.t.Helper()
	public, key, err := ed25519.GenerateKey(nil)
	var bot identitywire.Bot
	must.Succeed(l.t, err, owner.Identity().Do(must.Context(l.t), http.MethodPost, "/v1/bots", identitywire.NewBot{Name: "Alerts", Thumbprint: must.Get(identity.Thumbprint(public))(l.t)}, &bot))
	must.Succeed(l.t, l.Admin.Identity().Do(must.Context(l.t), http.MethodPut, "/v1/bots/"+bot.ID, map[string]bool{"allowed": true}, nil))
	c := must.Get(messaging.Connect(must.Context(l.t), messaging.Config{URL: l.URL, Transport: l.Transport, Key: key, SignIn: messaging.SignInWithKey(bot.ID)}))(l.t)
	l.t.Cleanup(func() { _ = c.Close() })
	return c
}

// createGroup creates a moderated group and returns its ID.
func (l leaverLab) createGroup(creator *messaging.Client, members ...*messaging.Client) string {
	l.t.Helper()
	group := messaging.Group{Title: "Plans", Moderated: true}
	for _, m := range members {
		group.Members = append(group.Members, m.Account())
	}
	return must.Get(creator.CreateGroup(must.Context(l.t), group))(l.t).ID()
}

func (l leaverLab) openSpace(c *messaging.Client, id string) *messaging.Space {
	l.t.Helper()
	return must.Get(c.Space(must.Context(l.t), id))(l.t)
}

func (l leaverLab) sendText(c *messaging.Client, id, text string) (messaging.Message, error) {
	return l.openSpace(c, id).Send(must.Context(l.t), messaging.Draft{Text: text})
}

// callAppliance makes a request without the KMS. A refusal is a *messaging.Error.
func (l leaverLab) callAppliance(c *messaging.Client, method, path string, in, out any) error {
	r := must.Get(http.NewRequestWithContext(must.Context(l.t), method, l.URL+wire.BasePath+path, bytes.NewReader(must.Get(json.Marshal(in))(l.t))))(l.t)
	r.Header.Set("Content-Type", "application/json")
	response, err := c.Identity().Appliance(l.Transport).RoundTrip(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if refusal := new(messaging.Error); response.StatusCode >= http.StatusBadRequest {
		return errors.Join(refusal, json.Unmarshal(body, refusal))
	} else if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(body, out)
}

func (l leaverLab) fetchResource(c *messaging.Client, id string) (kmswire.Resource, error) {
	uri, _ := kmswire.ParseURI("kms://" + wire.DomainOf(c.Account()) + "/resources/" + id)
	return c.KMS().Resource(must.Context(l.t), uri)
}

// awaitMembers waits until the appliance and the KMS both have these members, of which the first
// are moderators. It reads as the first, and does not let the client repair anything.
func (l leaverLab) awaitMembers(id string, moderators int, members ...*messaging.Client) {
	l.t.Helper()
	want := map[string]string{}
	for i, m := range members {
		if want[m.Account()] = wire.Participant; i < moderators {
			want[m.Account()] = wire.Moderator
		}
	}
	must.Eventually(l.t, func() error {
		var routed wire.Members
		resource, err := l.fetchResource(members[0], id)
		err = errors.Join(err, l.callAppliance(members[0], http.MethodGet, "/spaces/"+id+"/members", nil, &routed))
		appliance, kms := map[string]string{}, map[string]string{}
		for _, m := range routed.Members {
			appliance[m.Account] = m.Role
		}
		for _, a := range resource.Authorizations {
			if !strings.Contains(a.AuthID, "@") {
				a.AuthID += "@" + resource.URI.Host
			}
			kms[a.AuthID] = string(a.Role)
		}
		if err == nil && (!maps.Equal(appliance, want) || !maps.Equal(kms, want)) {
			err = fmt.Errorf("the appliance has %v and the KMS %v, want %v", appliance, kms, want)
		}
		return err
	})
}

func (l leaverLab) awaitPeerGone(c *messaging.Client, id string, gone bool) {
	l.t.Helper()
	space := l.openSpace(c, id)
	must.WaitFor(l.t, "the state of the peer", func() bool { return must.Get(space.Info(must.Context(l.t)))(l.t).PeerGone == gone })
}

// expectHistory compares the texts, and the kinds of the notices.
func (l leaverLab) expectHistory(c *messaging.Client, id string, want ...string) {
	l.t.Helper()
	messages, _, err := l.openSpace(c, id).History(must.Context(l.t), messaging.Page{})
	must.Succeed(l.t, err)
	var got []string
	for _, m := range messages {
		if must.Succeed(l.t, m.Err); m.Kind != messaging.Text {
			m.Text = string(m.Kind)
		}
		got = append(got, m.Text)
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("the history is %q, want %q", got, want)
	}
}

func (l leaverLab) expectCode(err error, codes ...string) {
	l.t.Helper()
	if refusal, ok := errors.AsType[*messaging.Error](err); !ok || !slices.Contains(codes, refusal.Code) {
		l.t.Errorf("got %v, want one of the codes %q", err, codes)
	}
}

// expectText checks that an output or an error contains texts.
func (l leaverLab) expectText(got any, parts ...string) {
	l.t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			l.t.Errorf("%q is not in: %v", part, got)
		}
	}
}
