// Messagingpeer signs up with the Go client and answers each message with a reaction and a reply that
// mentions the sender and quotes the space's title.
//
// Usage: messagingpeer URL EMAIL PASSWORD INVITATION
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
)

func main() {
	log.Fatal(run(context.Background(), os.Args[1], wire.SignUp{Name: "Gopher", Email: os.Args[2], Password: os.Args[3], Code: os.Args[4]}))
}

func run(ctx context.Context, url string, account wire.SignUp) error {
	client, err := messaging.Connect(ctx, messaging.Config{URL: url, SignIn: func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignUp(ctx, account)
		return err
	}})
	if err != nil {
		return err
	}
	watcher, err := client.Watch(ctx, nil)
	if err != nil {
		return err
	}
	fmt.Println("ready")
	for {
		event, err := watcher.Next(ctx)
		if e, ok := event.(*messaging.MessageEvent); ok && e.New && e.Message.Kind == messaging.Text && e.Message.Sender != client.Account() {
			err = answer(ctx, e.Space, e.Message)
		}
		if err != nil {
			return err
		}
	}
}

func answer(ctx context.Context, space *messaging.Space, m messaging.Message) error {
	info, err := space.Info(ctx)
	if err != nil {
		return err
	}
	if err := space.React(ctx, m, "👀"); err != nil {
		return err
	}
	_, err = space.Send(ctx, messaging.Draft{Text: fmt.Sprintf("<@%s> wrote %s in %s", m.Sender, m.Text, info.Title), Mentions: []string{m.Sender}})
	return err
}
