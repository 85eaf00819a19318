//go:build sincebf7ea736

package main

import (
	"context"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() {
	actions["write-applications"], actions["check-applications"] = writeApplications, checkApplications
}

// applicationRecord is an API key, and the room that it has named.
type applicationRecord struct{ Key, Room string }

func createNamedRoom(ctx context.Context, application client.Application) (room string) {
	retry(func() error {
		meeting, err := application.CreateRoom(ctx, wire.MeetingRequest{RoomName: "appointment 7"})
		room = meeting.Room
		return err
	})
	return room
}

// writeApplications takes an API key.
func writeApplications(ctx context.Context, url string, args []string) {
	printRecord(applicationRecord{args[0], createNamedRoom(ctx, client.Application{URL: url, Key: args[0], TLS: insecure})})
}

// checkApplications finds the room by its name, and joins it with a token of the key.
func checkApplications(ctx context.Context, url string, args []string) {
	r := parseRecord[applicationRecord](args[0])
	application := client.Application{URL: url, Key: r.Key, TLS: insecure}
	expect("named room", createNamedRoom(ctx, application), r.Room)
	token := must(application.SignToken(r.Room, wire.TokenRequest{Name: "patient"}))
	check(must(client.Join(ctx, client.Config{URL: url, Room: r.Room, Token: token, Name: "patient", TLS: insecure})).Leave(ctx))
}
