//go:build since812db1cf

package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"reflect"
	"slices"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
)

func init() { actions["write-messages"], actions["check-messages"] = writeMessages, checkMessages }

const (
	title    = "Launch plan"
	english  = "We cancelled the meetings"
	japanese = "見積書を送りました"
	fileName = "figures.txt"
)

var fileContent = bytes.Repeat([]byte("0123456789"), 100)

// messagesRecord names the spaces of two accounts.
type messagesRecord struct {
	Email, Account string // of the member who reads
	Author         string
	Group, Direct  string
	File           bool
}

// connectMessaging returns a new device once it can reach the spaces and the KMS.
func connectMessaging(ctx context.Context, url, email string) *messaging.Client {
	return connectWithPassword(ctx, url, email, password)
}

func connectWithPassword(ctx context.Context, url, email, password string) (c *messaging.Client) {
	retry(func() (err error) {
		c, err = messaging.Connect(ctx, messaging.Config{URL: url, Transport: web.Transport, SignIn: func(ctx context.Context, device *identity.Client) error {
			_, err := device.SignIn(ctx, identitywire.SignIn{Email: email, Password: password})
			return err
		}})
		return err
	})
	retry(func() error {
		if _, err := c.Spaces(ctx); err != nil {
			return err
		}
		return c.KMS().Ping(ctx)
	})
	return c
}

// signUp creates an account and returns its first device.
func signUp(ctx context.Context, url, email, code string) *identity.Client {
	device, _ := connectIdentity(url)
	must(device.SignUp(ctx, identitywire.SignUp{Email: email, Name: email, Password: password, Code: code}))
	return device
}

// writeMessages has an existing account write to a new one, which places a legal hold. Its arguments
// are their addresses, an invitation with the role compliance, and "file" to attach one.
func writeMessages(ctx context.Context, url string, args []string) {
	signUp(ctx, url, args[1], args[2])
	author, reader := connectMessaging(ctx, url, args[0]), connectMessaging(ctx, url, args[1])
	r := messagesRecord{Email: args[1], Account: reader.Account(), Author: author.Account(), File: args[3] == "file"}

	group := must(author.CreateGroup(ctx, messaging.Group{Title: title, Members: []string{r.Account}}))
	first := must(group.Send(ctx, messaging.Draft{Text: "a draft"}))
	first = must(group.Edit(ctx, first, messaging.Draft{Text: english}))
	shared := must(reader.Space(ctx, group.ID()))
	check(shared.React(ctx, first, "👍"))
	must(shared.Send(ctx, messaging.Draft{Text: japanese, Thread: first.Sequence}))
	check(group.Delete(ctx, must(group.Send(ctx, messaging.Draft{Text: "a mistake"})).Sequence))

	direct, draft := must(author.OpenDirect(ctx, r.Account)), messaging.Draft{Text: "attached"}
	if r.File {
		file := messaging.NewFile(fileName, int64(len(fileContent)))
		check(direct.Upload(ctx, &file, bytes.NewReader(fileContent), nil))
		draft.Files = append(draft.Files, file)
	}
	must(direct.Send(ctx, draft))
	check(reader.Holds().Place(ctx, "matter", messaging.HoldScope{Spaces: []string{group.ID()}}))
	r.Group, r.Direct = group.ID(), direct.ID()
	checkSearch(ctx, reader) // waits until the index is complete
	printRecord(r)
}

// checkMessages reads everything on a new device, and continues the conversation.
func checkMessages(ctx context.Context, url string, args []string) {
	r := parseRecord[messagesRecord](args[0])
	c := connectMessaging(ctx, url, r.Email)
	group, direct := must(c.Space(ctx, r.Group)), must(c.Space(ctx, r.Direct))
	expect("title", must(group.Info(ctx)).Title, title)
	expect("members", len(must(group.Members().List(ctx))), 2)

	first := readHistory(ctx, group, 0, english)[0]
	expect("sender", first.Sender, r.Author)
	expect("reactions", first.Reactions, map[string][]string{"👍": {r.Account}})
	readHistory(ctx, group, first.Sequence, japanese)
	if attached := readHistory(ctx, direct, 0, "attached")[0]; r.File {
		expect("file name", attached.Files[0].Name, fileName)
		expect("file is intact", bytes.Equal(must(io.ReadAll(direct.OpenFile(ctx, attached.Files[0]))), fileContent), true)
	}
	expect("held spaces", must(c.Holds().List(ctx))[0].Spaces, []string{r.Group})
	checkSearch(ctx, c)

	const later = "The next meeting is on"
	must(group.Send(ctx, messaging.Draft{Text: later}))
	awaitHits(ctx, c, "meeting", later, english)
}

// readHistory returns the text messages of a space or thread, which must have these texts.
func readHistory(ctx context.Context, space *messaging.Space, thread int64, want ...string) (messages []messaging.Message) {
	all, _, err := space.History(ctx, messaging.Page{Thread: thread, Limit: 100})
	check(err)
	var texts []string
	for _, m := range all {
		if check(m.Err); m.Kind == messaging.Text && !m.Deleted && m.Thread == thread {
			messages, texts = append(messages, m), append(texts, m.Text)
		}
	}
	expect("messages", texts, want)
	return messages
}

func checkSearch(ctx context.Context, c *messaging.Client) {
	awaitHits(ctx, c, "cancel meeting", english)
	awaitHits(ctx, c, "送る", japanese)
	awaitHits(ctx, c, "attach", "attached")
	awaitHits(ctx, c, "draft")
	awaitHits(ctx, c, "mistake")
}

// awaitHits ignores the order of the hits, which depends on the clock that wrote the fixture.
func awaitHits(ctx context.Context, c *messaging.Client, query string, want ...string) {
	retry(func() error {
		results, err := c.Search(ctx, messaging.Query{Text: query})
		var got []string
		for _, hit := range results.Hits {
			got = append(got, hit.Message.Text)
		}
		if err == nil && !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
			err = fmt.Errorf("search for %q: got %q, want %q", query, got, want)
		}
		return err
	})
}

func expect[T any](what string, got, want T) {
	if !reflect.DeepEqual(got, want) {
		log.Panicf("%s: got %v, want %v", what, got, want)
	}
}
