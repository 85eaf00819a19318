//go:build sinced2f72762

package main

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() {
	actions["write-owned-rooms"], actions["check-owned-rooms"] = writeOwnedRooms, checkOwnedRooms
	actions["write-followed-thread"], actions["check-followed-thread"] = writeFollowedThread, checkFollowedThread
}

// ownedRoomsRecord has an account's rooms. The link of Replaced has become that of Personal.
type ownedRoomsRecord struct {
	Email                                      string
	Personal, Replaced, Closed, Unlisted, Team string
	Space                                      string
}

func (u user) createRoom(request map[string]any) (meeting wire.Meeting) {
	u.call(http.MethodPost, "/meetings", request, &meeting)
	return meeting
}

// writeOwnedRooms takes the address of the owner.
func writeOwnedRooms(ctx context.Context, url string, args []string) {
	u := connectUser(ctx, url, args[0])
	r := ownedRoomsRecord{Email: args[0], Space: must(u.CreateGroup(ctx, messaging.Group{Title: title})).ID()}
	r.Replaced, r.Closed = u.createRoom(map[string]any{"personal": true}).Room, u.createRoom(map[string]any{}).Room
	r.Unlisted, r.Team = u.createRoom(map[string]any{"unlisted": true}).Room, u.createRoom(map[string]any{"space": r.Space}).Room
	u.call(http.MethodDelete, "/rooms/"+r.Closed, nil, nil)
	var link wire.ReplacedLink
	u.call(http.MethodPost, "/rooms/"+r.Replaced+"/replace-link", nil, &link)
	r.Personal = link.Room
	host := must(client.Join(ctx, client.Config{URL: url, Room: link.Room, HostToken: link.HostToken, Name: "host", TLS: insecure}))
	check(host.SetDoor(ctx, wire.Door{History: wire.HistoryHidden}))
	check(host.Leave(ctx))
	printRecord(r)
}

func checkOwnedRooms(ctx context.Context, url string, args []string) {
	r := parseRecord[ownedRoomsRecord](args[0])
	u := connectUser(ctx, url, r.Email)
	var list wire.OwnedRooms
	u.call(http.MethodGet, "/rooms", nil, &list)
	expect("listed rooms", len(list.Rooms), 1)
	expect("personal room", list.Rooms[0], wire.OwnedRoom{Room: r.Personal, Personal: true, UsedAt: list.Rooms[0].UsedAt})
	for id, space := range map[string]string{r.Unlisted: "", r.Team: r.Space} {
		var room wire.OwnedRoom
		u.call(http.MethodGet, "/rooms/"+id, nil, &room)
		expect("space of "+id, room.Space, space)
	}
	for _, room := range []string{r.Replaced, r.Closed} {
		_, err := client.Join(ctx, client.Config{URL: url, Room: room, Name: "guest", TLS: insecure})
		refusal, refused := errors.AsType[*wire.Error](err)
		expect("closure of "+room, refused && refusal.Code == "room_closed", true)
	}
	first := must(client.Join(ctx, client.Config{URL: url, Room: r.Personal, Name: "first", TLS: insecure}))
	must(first.Chat(ctx, "earlier"))
	second := must(client.Join(ctx, client.Config{URL: url, Room: r.Personal, Name: "second", TLS: insecure}))
	expect("earlier chat messages", len(must(second.History(ctx))), 0)
	check(errors.Join(first.Leave(ctx), second.Leave(ctx)))
}

// followedThreadRecord has a thread that the account follows although it has no reply.
type followedThreadRecord struct {
	Email, Space string
	Thread       int64
}

func writeFollowedThread(ctx context.Context, url string, args []string) {
	u := connectUser(ctx, url, args[0])
	space := must(u.CreateGroup(ctx, messaging.Group{Title: title}))
	r := followedThreadRecord{args[0], space.ID(), must(space.Send(ctx, messaging.Draft{Text: "question"})).Sequence}
	u.call(http.MethodPatch, "/messaging/spaces/"+r.Space+"/settings/read", map[string]any{"thread": r.Thread, "follow": true}, nil)
	printRecord(r)
}

func checkFollowedThread(ctx context.Context, url string, args []string) {
	r := parseRecord[followedThreadRecord](args[0])
	var state struct{ Unread struct{ Followed []int64 } }
	connectUser(ctx, url, r.Email).call(http.MethodGet, "/messaging/spaces/"+r.Space, nil, &state)
	expect("following of the thread", slices.Contains(state.Unread.Followed, r.Thread), true)
}
