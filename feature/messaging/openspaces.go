package messaging

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/jointicket"
)

// openSpaces serves the directory of open spaces, and admits the accounts that the KMS has let join.
type openSpaces struct {
	listings spaces.Listings
	accounts *accounts
	identity rpc.Client
}

func registerOpenSpaces(m *Messaging, service spaces.Spaces) {
	listings := spaces.Listings{Spaces: service}
	o := openSpaces{listings, m.accounts, m.newIdentityClient()}
	const item = "/open-spaces/{space}"
	api.Register(m.server, api.Operation("list-open-spaces", http.MethodGet, "/open-spaces", "List the open spaces of your organization"),
		func(ctx context.Context, actor string, in *struct {
			api.Paged
			After string `query:"after" maxLength:"36" doc:"The next of the previous page."`
		},
		) (*api.Body[wire.Listings], error) {
			return api.Reply(listings.List(ctx, actor, in.After, in.Limit))
		})
	api.Register(m.server, api.Operation("get-open-space", http.MethodGet, item, "Get an open space"),
		func(ctx context.Context, actor string, in *api.InSpace) (*api.Body[wire.Listing], error) {
			return api.Reply(listings.Get(ctx, actor, in.Space))
		})
	api.Register(m.server, api.Operation("add-open-space", http.MethodPut, item, "Add a group to the directory of open spaces"),
		func(ctx context.Context, actor string, in *api.InSpace) (*struct{}, error) {
			return nil, listings.SetListed(ctx, actor, in.Space, true)
		})
	api.Register(m.server, api.Operation("remove-open-space", http.MethodDelete, item, "Remove a group from the directory of open spaces"),
		func(ctx context.Context, actor string, in *api.InSpace) (*struct{}, error) {
			return nil, listings.SetListed(ctx, actor, in.Space, false)
		})
	api.Register(m.server, api.Operation("join-open-space", http.MethodPost, item+"/members", "Join an open space with a ticket of the KMS"),
		func(ctx context.Context, actor string, in *struct {
			api.InSpace
			Body wire.Join
		},
		) (*struct{}, error) {
			return nil, o.joinSpace(ctx, actor, in.Space, in.Body)
		})
}

func (o openSpaces) joinSpace(ctx context.Context, actor, id string, in wire.Join) error {
	if _, err := o.listings.Get(ctx, actor, id); err != nil {
		return err
	}
	space := wire.Space{ID: id, Domain: wire.DomainOf(actor)}
	trust, err := fetchTrust(ctx, o.identity, space.Domain)
	if err != nil {
		return err
	}
	statement := jointicket.Statement{Resource: space.Resource(), Account: actor, Challenge: in.Challenge}
	if jointicket.Verify(statement, in.Ticket, trust, time.Now()) != nil {
		return wire.Errorf(wire.CodeForbidden, "the KMS has not issued this ticket for your account, this space and this challenge")
	}
	if peers := o.accounts.peers; peers != nil {
		if err := peers.CheckJoin(ctx, id, actor); err != nil {
			return err
		}
	}
	return o.accounts.guardMembers(ctx, actor, id, []wire.Member{{Account: actor}}, func() error {
		return o.listings.Join(ctx, actor, id, in.Challenge)
	})
}

func (m *Messaging) newIdentityClient() rpc.Client {
	return rpc.Client{Send: m.cfg.IdentityClient.Do, Timeout: 10 * time.Second, MaxResponseBytes: 1 << 20}
}

// fetchTrust returns the roots by which the organization's clients recognize its KMS.
func fetchTrust(ctx context.Context, identity rpc.Client, domain string) (channel.Trust, error) {
	// The address of a bot names its organization, which need not have its own domain as a mail domain.
	address := "appliance@" + domain + ".bot.invalid"
	var organization identitywire.Bootstrap
	err := identity.Call(ctx, http.MethodGet, "http://identity/v1/bootstrap?email="+url.QueryEscape(address), nil, &organization)
	if err != nil || organization.KMS == nil {
		return channel.Trust{}, wire.Errorf(wire.CodeUnavailable, "the identity service has not named the KMS; repeat the request")
	}
	trust := channel.Trust{Domain: domain, Roots: x509.NewCertPool()}
	for _, der := range organization.KMS.Roots {
		if root, err := x509.ParseCertificate(der); err == nil {
			trust.Roots.AddCert(root)
		}
	}
	return trust, nil
}
