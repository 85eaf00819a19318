//go:build sincebf7ea736

package main

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"net/http"
	neturl "net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() {
	actions["write-team-space"], actions["check-team-space"] = writeTeamSpace, checkTeamSpace
}

const (
	retentionDays = 36500
	noteContent   = `{"version":1,"element":"note","text":"Ship on Friday"}`
	agendaContent = `{"title":"Forecast"}`
)

// teamSpaceRecord names a space and what it contains.
type teamSpaceRecord struct {
	Moderator, Member, Group string
	Space, Room, WebhookPath string
}

// sealed is a ciphertext of the messaging API.
type sealed struct {
	Key  string `json:"key"`
	Data []byte `json:"data"`
}

// spaceCipher encrypts content that belongs to one message or room of a space.
type spaceCipher struct {
	user
	purpose, resource, sender, message string
}

func (c spaceCipher) derive(uri string) (key, associatedData []byte) {
	if key = c.fetchKey(uri); c.purpose == "agenda" {
		key = must(hkdf.Key(sha256.New, key, nil, "sotto agenda 1", 32))
	}
	const threadAndRevision = 16
	return key, append(encodeFields("sotto messaging 1", c.purpose, c.resource, uri, c.sender, c.message), make([]byte, threadAndRevision)...)
}

func (c spaceCipher) seal(content string) sealed {
	uri := must(c.KMS().Resource(c.ctx, parseURI(c.resource))).Current.String()
	key, associatedData := c.derive(uri)
	return sealed{uri, newCipher(key).Seal(nil, nil, fmt.Appendf(nil, "%-128s", content), associatedData)}
}

func (c spaceCipher) open(s sealed) string {
	key, associatedData := c.derive(s.Key)
	return strings.TrimSpace(string(must(newCipher(key).Open(nil, nil, s.Data, associatedData))))
}

// spaceState has the members of a space that the SDK does not show.
type spaceState struct {
	Epoch    int64
	Favorite bool
	Pinned   []int64
}

// writeTeamSpace takes the addresses of a moderator and of a member of a group, and that group's name.
func writeTeamSpace(ctx context.Context, url string, args []string) {
	u := connectUser(ctx, url, args[0])
	space := must(u.CreateGroup(ctx, messaging.Group{Title: title, Moderated: true}))
	r := teamSpaceRecord{Moderator: args[0], Member: args[1], Group: args[2], Space: space.ID()}
	retry(func() error { return space.Members().FollowGroup(ctx, r.Group) })
	retry(func() error {
		members, err := space.Members().List(ctx)
		if err == nil && len(members) != 2 {
			err = fmt.Errorf("the space has %d members", len(members))
		}
		return err
	})
	check(space.SetRetention(ctx, messaging.RetentionChange{Days: retentionDays, ConfirmDeletion: true}))
	retry(func() error {
		_, err := space.MailAddresses().Create(ctx, "Inbox", []string{"@customer.example"})
		return err
	})
	retry(func() error {
		webhook, err := space.IncomingWebhooks().Create(ctx, "Monitor")
		r.WebhookPath = must(neturl.Parse(webhook.URL)).Path
		return err
	})

	card, path := must(space.Send(ctx, messaging.Draft{Text: "card"})), "/messaging/spaces/"+r.Space
	u.call(http.MethodPut, fmt.Sprintf("%s/messages/%d/pin", path, card.Sequence), nil, nil)
	u.call(http.MethodPut, path+"/settings/favorite", nil, nil)
	var state spaceState
	u.call(http.MethodGet, path, nil, &state)
	resource := must(space.Info(ctx)).Resource
	note := spaceCipher{u, "whiteboard", resource, u.Account(), card.ID}.seal(noteContent)
	u.call(http.MethodPost, fmt.Sprintf("%s/whiteboards/%d", path, card.Sequence), map[string]any{
		"epoch": state.Epoch, "entries": []any{map[string]any{"id": "first", "element": "note", "content": note}},
	}, nil)

	var series wire.ScheduledMeeting
	start := time.Now().AddDate(0, 0, 2)
	u.call(http.MethodPost, "/schedule", wire.ScheduleRequest{
		Title: "Meeting", Start: start.Format(time.DateOnly) + "T09:30", TimeZone: seriesZone, Minutes: 45,
		Repeat: "weekly", RepeatUntil: start.AddDate(0, 0, 14).Format(time.DateOnly),
	}, &series)
	r.Room = series.Room
	u.call(http.MethodPut, "/messaging/calendar/meetings/"+r.Space+"/"+r.Room, map[string]any{
		"epoch": state.Epoch, "sequence": card.Sequence, "content": spaceCipher{u, "agenda", resource, u.Account(), r.Room}.seal(agendaContent),
	}, nil)
	printRecord(r)
}

// checkTeamSpace takes the record and the address of the inbound service.
func checkTeamSpace(ctx context.Context, url string, args []string) {
	r := parseRecord[teamSpaceRecord](args[0])
	moderator, member := connectUser(ctx, url, r.Moderator), connectUser(ctx, url, r.Member)
	own, space := must(moderator.Space(ctx, r.Space)), must(member.Space(ctx, r.Space))
	info, card := must(space.Info(ctx)), readHistory(ctx, space, 0, "card")[0]
	expect("retention", info.Retention.Days, retentionDays)
	expect("followed group", must(own.Members().FetchFollowedGroup(ctx)).Name, r.Group)
	expect("senders of mail", must(own.MailAddresses().List(ctx))[0].Senders, []string{"@customer.example"})

	var state spaceState
	path := "/messaging/spaces/" + r.Space
	moderator.call(http.MethodGet, path, nil, &state)
	expect("pins and favorite", state, spaceState{state.Epoch, true, []int64{card.Sequence}})

	var board struct{ Entries []struct{ Content sealed } }
	member.call(http.MethodGet, fmt.Sprintf("%s/whiteboards/%d", path, card.Sequence), nil, &board)
	expect("whiteboard entries", len(board.Entries), 1)
	expect("whiteboard", spaceCipher{member, "whiteboard", info.Resource, card.Sender, card.ID}.open(board.Entries[0].Content), noteContent)

	var calendar struct{ Meetings []struct{ Content sealed } }
	member.call(http.MethodGet, "/messaging/calendar", nil, &calendar)
	expect("meetings of the space", len(calendar.Meetings), 1)
	expect("agenda", spaceCipher{member, "agenda", info.Resource, card.Sender, r.Room}.open(calendar.Meetings[0].Content), agendaContent)

	retry(func() error {
		response, err := web.Post("https://"+args[1]+r.WebhookPath, "application/json", strings.NewReader(`{"text":"disk full"}`))
		if err == nil && response.Body.Close() == nil && response.StatusCode != http.StatusOK {
			err = fmt.Errorf("post to the incoming webhook: %s", response.Status)
		}
		return err
	})
	readHistory(ctx, space, 0, "card", "disk full")
}
