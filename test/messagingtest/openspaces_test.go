//go:build linux

package messagingtest

import (
	"net/http"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestFederatedMemberPinsAndSeesWhoCanRead(t *testing.T) {
	suite.Require(t, suite.Messaging)
	t.Parallel()
	labs := federate(t, "a.example", "b.example")
	allowExternal(t, labs[0], "b.example")
	allowExternal(t, labs[1], "a.example")
	ctx, host, guest := must.Context(t), labs[0].Admin, labs[1].Admin
	events := watch(t, guest, nil)
	space := must.Get(host.CreateGroup(ctx, messaging.Group{Title: "Joint", Members: []string{guest.Account()}}))(t)
	awaitSpace(t, events, space.ID(), false)
	send(t, space, "agenda")

	var state wire.Space
	path := "/spaces/" + space.ID()
	request(t, labs[1], guest, http.MethodPut, path+"/messages/1/pin", nil, nil)
	request(t, labs[1], guest, http.MethodPut, path+"/settings/favorite", nil, nil)
	if request(t, labs[1], guest, http.MethodGet, path, nil, &state); !state.Favorite || !slices.Equal(state.Pinned, []int64{1}) {
		t.Errorf("the guest's state: %+v", state)
	}

	uri, _ := kmswire.ParseURI(state.Resource())
	must.Succeed(t, host.KMS().MarkResource(ctx, "", uri, kmswire.MarkOpen))
	must.Succeed(t, labs[0].ApproveService(ctx, wire.SearchService))
	if got := must.Get(guest.KMS().Resource(ctx, uri))(t); !got.Open || !slices.Equal(got.Services, []string{"index"}) {
		t.Errorf("the guest's KMS reports open = %t and the services %v", got.Open, got.Services)
	}
}
