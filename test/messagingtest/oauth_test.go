//go:build linux

package messagingtest

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// connectOAuthClient obtains tokens with client credentials, and gives them to the Go client.
func connectOAuthClient(t *testing.T, site *messaginglab.Lab, issuer string, app identitywire.OAuthClient, scope string) *messaging.Client {
	_, key, _ := ed25519.GenerateKey(nil) // never fails
	var tokens oauth.TokenResponse
	var nonce string
	must.Eventually(t, func() error {
		form := url.Values{"grant_type": {oauth.GrantClientCredentials}, "client_id": {app.ID}, "client_secret": {app.Secret}, "scope": {scope}}
		request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, issuer+oauth.TokenPath, strings.NewReader(form.Encode())))(t)
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set(dpop.Header, must.Get(dpop.Prove(key, dpop.Request{Method: http.MethodPost, URL: request.URL.String(), Nonce: nonce}, time.Now()))(t))
		response, err := site.Transport.RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if nonce = response.Header.Get(dpop.NonceHeader); response.StatusCode != http.StatusOK {
			return errors.New(response.Status)
		}
		return json.NewDecoder(response.Body).Decode(&tokens)
	})
	user, domain, _ := strings.Cut(tokens.Account, "@")
	c := must.Get(messaging.Connect(must.Context(t), messaging.Config{URL: site.URL, Transport: site.Transport, Key: key, SignIn: func(_ context.Context, c *identity.Client) error {
		c.Use(identitywire.Session{
			CloudToken: tokens.AccessToken, KMSToken: tokens.KMSToken, RefreshToken: "none", ExpiresIn: tokens.ExpiresIn,
			Domain: domain, Device: identitywire.Named{ID: "reminders"}, User: identitywire.Person{ID: user, Email: tokens.Account},
		})
		return nil
	}}))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// The messaging API, the KMS and the admin API each enforce the scopes of an OAuth client (I2).
func TestOAuthScopes(t *testing.T) {
	t.Parallel()
	address := lab.ReserveAddress(t)
	issuer := "https://" + address
	ctx := must.Context(t)
	site := messaginglab.Start(t, fmt.Sprintf("url = %q\n[identity]\nlisten = %q\nurl = %q\n", messaginglab.OwnURL, address, issuer))
	var app identitywire.OAuthClient
	must.Succeed(t, json.Unmarshal([]byte(runBotCtl(t, site, "--json", "oauth", "create", "Reminders", "--grant", "client_credentials",
		"--scope", "messages:read,messages:write,members:write", "--owner", messaginglab.Email("Admin"))), &app))
	reader, writer := connectOAuthClient(t, site, issuer, app, "messages:read"), connectOAuthClient(t, site, issuer, app, "messages:write")

	written := must.Get(writer.CreateGroup(ctx, messaging.Group{Members: []string{site.Admin.Account()}}))(t)
	sent := must.Get(written.Send(ctx, messaging.Draft{Text: "Reminder"}))(t)
	_, err := written.Message(ctx, sent.Sequence)
	expectCode(t, err, wire.CodeInsufficientScope)

	read := must.Get(reader.Space(ctx, written.ID()))(t)
	if got := must.Get(read.Message(ctx, sent.Sequence))(t); got.Text != "Reminder" {
		t.Errorf("read %+v", got)
	}
	_, err = read.Send(ctx, messaging.Draft{Text: "Refused"})
	expectCode(t, err, wire.CodeInsufficientScope)
	expectNoDialPad(t, site, writer, wire.CodeInsufficientScope) // C13
	_, err = reader.Webhooks().List(ctx)
	expectCode(t, err, wire.CodeInsufficientScope)
	if _, err := reader.KMS().CreateResource(ctx, kmswire.NewResource{}); err == nil || !strings.Contains(err.Error(), "messages:write") {
		t.Errorf("a reader creates a KMS resource: %v", err)
	}

	admin, manager := site.Admin.Account(), connectOAuthClient(t, site, issuer, app, "members:write")
	removal := must.Get(http.NewRequestWithContext(ctx, http.MethodPatch, site.URL+wire.BasePath+"/spaces/"+written.ID()+"/members", strings.NewReader(`{"remove":["`+admin+`"]}`)))(t)
	refusal := must.Get(writer.Identity().Appliance(site.Transport).RoundTrip(removal))(t)
	var problem wire.Problem
	must.Succeed(t, json.NewDecoder(refusal.Body).Decode(&problem), refusal.Body.Close())
	for i, err := range []error{&problem, written.Members().Promote(ctx, admin), written.Members().Remove(ctx, admin)} { // the appliance, then the KMS
		if err == nil || !strings.Contains(err.Error(), "members:write") {
			t.Errorf("member change %d without the scope: %v", i, err)
		}
	}
	managed := must.Get(manager.Space(ctx, written.ID()))(t).Members()
	must.Succeed(t, managed.Remove(ctx, admin), managed.Add(ctx, admin), written.Members().Remove(ctx, writer.Account()))

	request := must.Get(http.NewRequestWithContext(ctx, http.MethodGet, site.AdminURL+"/admin/v1/session", nil))(t)
	response := must.Get(writer.Identity().Appliance(site.Transport).RoundTrip(request))(t)
	if must.Succeed(t, response.Body.Close()); response.StatusCode != http.StatusUnauthorized {
		t.Errorf("the admin API answers %s", response.Status)
	}
}
