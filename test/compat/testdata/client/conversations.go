//go:build since04c89282

package main

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() {
	actions["write-conversation"], actions["react"], actions["check-conversation"] = writeConversation, react, checkConversation
	actions["write-endless-series"], actions["check-endless-series"] = writeEndlessSeries, checkEndlessSeries
}

// conversationRecord is a direct space with one message, which the account has hidden.
type conversationRecord struct {
	Email, Space string
	Sequence     int64
}

// writeConversation takes the addresses of two accounts.
func writeConversation(ctx context.Context, url string, args []string) {
	u := connectUser(ctx, url, args[0])
	space := must(u.OpenDirect(ctx, connectMessaging(ctx, url, args[1]).Account()))
	r := conversationRecord{args[0], space.ID(), must(space.Send(ctx, messaging.Draft{Text: "goodbye"})).Sequence}
	u.call(http.MethodPut, "/messaging/spaces/"+r.Space+"/settings/hidden", nil, nil)
	printRecord(r)
}

func react(ctx context.Context, url string, args []string) {
	r := parseRecord[conversationRecord](args[0])
	space := must(connectMessaging(ctx, url, r.Email).Space(ctx, r.Space))
	check(space.React(ctx, must(space.Message(ctx, r.Sequence)), "🎉"))
}

func checkConversation(ctx context.Context, url string, args []string) {
	r := parseRecord[conversationRecord](args[0])
	u := connectUser(ctx, url, r.Email)
	var state struct{ HiddenUntil int64 }
	u.call(http.MethodGet, "/messaging/spaces/"+r.Space, nil, &state)
	expect("hiding of the space", state.HiddenUntil > r.Sequence, true)
	m := must(must(u.Space(ctx, r.Space)).Message(ctx, r.Sequence))
	expect("reactions", m.Reactions, map[string][]string{"🎉": {u.Account()}})
}

// writeEndlessSeries takes the address of the organizer, who also removes a guest from the first meeting.
func writeEndlessSeries(ctx context.Context, url string, args []string) {
	var series wire.ScheduledMeeting
	connectUser(ctx, url, args[0]).call(http.MethodPost, "/schedule", wire.ScheduleRequest{
		Title: seriesTitle, Start: time.Now().AddDate(0, 0, 2).Format(time.DateOnly) + "T09:30", TimeZone: seriesZone, Minutes: 45, Repeat: "weekly",
	}, &series)
	host := must(client.Join(ctx, client.Config{URL: url, Room: series.Room, HostToken: series.HostToken, Name: "host", TLS: insecure}))
	check(host.SetDoor(ctx, wire.Door{}))
	guest := must(client.Join(ctx, client.Config{URL: url, Room: series.Room, Name: "guest", TLS: insecure}))
	check(host.Remove(ctx, guest.Participant()))
	<-guest.Done()
	check(host.Leave(ctx))
	printRecord(scheduleRecord{args[0], series.Room, series.Code})
}

// checkEndlessSeries also joins the room, which loads its records of removals. What they refuse depends on the clock.
func checkEndlessSeries(ctx context.Context, url string, args []string) {
	r := parseRecord[scheduleRecord](args[0])
	_, schedule := connectAppliance(ctx, url, r.Email)
	series := schedule.Meetings[slices.IndexFunc(schedule.Meetings, func(m wire.ScheduledMeeting) bool { return m.Room == r.Room })]
	expect("year of the last meeting", time.UnixMilli(series.LastAt).UTC().Year(), 2099)
	check(must(client.Join(ctx, client.Config{URL: url, Room: r.Room, HostToken: series.HostToken, Name: "host", TLS: insecure})).Leave(ctx))
}
