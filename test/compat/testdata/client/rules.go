//go:build sincece460697

package main

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() {
	actions["write-room-rules"], actions["check-room-rules"] = writeRoomRules, checkRoomRules
}

type ruledRoom struct{ Room, HostToken string }

// writeRoomRules takes the address of the room's owner.
func writeRoomRules(ctx context.Context, url string, args []string) {
	var r ruledRoom
	connectUser(ctx, url, args[0]).call(http.MethodPost, "/meetings", map[string]wire.Rules{"rules": {Chat: new(false)}}, &r)
	printRecord(r)
}

func checkRoomRules(ctx context.Context, url string, args []string) {
	r := parseRecord[ruledRoom](args[0])
	host := must(client.Join(ctx, client.Config{URL: url, Room: r.Room, HostToken: r.HostToken, Name: "host", TLS: insecure}))
	expect("rules of the room", client.RulesOf(host), wire.Rules{Chat: new(false)})
	check(host.Leave(ctx))
}
