//go:build linux

package chaostest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// messagingUsers are Alice, who writes, Bob, who reads and searches, and Carol, who signs in on new devices.
type messagingUsers struct {
	site              *site
	alice, bob, carol *messaging.Client
	space             *messaging.Space // Alice's
	bobsSpace         *messaging.Space // the same one

	sent, searchable, titles, devices journal[string] // acknowledged
	delivered                         journal[string]
	checkedDevices                    int
}

func startMessagingUsers(t *testing.T, s *site) *messagingUsers {
	u, ctx := &messagingUsers{site: s}, must.Context(t)
	signUp := func(name, code string) *messaging.Client {
		c := must.Get(messaging.Connect(ctx, messaging.Config{URL: s.URL, Transport: s.newTransport(), SignIn: func(ctx context.Context, c *identity.Client) error {
			_, err := c.SignUp(ctx, wire.SignUp{Email: messaginglab.Email(name), Name: name, Password: messaginglab.Password, Code: code})
			return err
		}}))(t)
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	invite := func(name string) *messaging.Client {
		var invitation wire.Invitation
		must.Succeed(t, u.alice.Identity().Do(ctx, http.MethodPost, "/v1/invitations", wire.Invite{Email: messaginglab.Email(name)}, &invitation))
		return signUp(name, invitation.Code)
	}
	u.alice = signUp("Alice", regexp.MustCompile(`([a-z2-7]{5}-){3}[a-z2-7]{5}`).FindString(must.Get(s.Nodes[0].Ctl(ctx, "organisations"))(t)))
	u.bob, u.carol = invite("Bob"), invite("Carol")
	s.enableSearch(t)
	u.space = must.Get(u.alice.CreateGroup(ctx, messaging.Group{Members: []string{u.bob.Account()}}))(t)
	u.bobsSpace = must.Get(u.bob.Space(ctx, u.space.ID()))(t)
	watcher := must.Get(u.bob.Watch(ctx, nil))(t)
	startTask(t, func(ctx context.Context) {
		defer watcher.Close()
		for {
			event, err := watcher.Next(ctx)
			if err != nil {
				if ctx.Err() == nil {
					t.Errorf("the watcher has ended: %v", err)
				}
				return
			}
			if e, ok := event.(*messaging.MessageEvent); ok && e.New && e.Message.Kind == messaging.Text {
				u.delivered.add(e.Message.Text)
			}
		}
	})
	return u
}

func (u *messagingUsers) listFunctions() []*function {
	return []*function{
		{name: "sign-in", interval: 2 * time.Second, use: u.signIn},
		{name: "message", interval: 250 * time.Millisecond, use: u.deliverMessage},
		{name: "new space", interval: 2 * time.Second, use: u.createSpace},
		{name: "upload", interval: time.Second, use: u.shareFile},
		{name: "search", interval: time.Second, use: u.findNewMessage},
	}
}

// newWord returns a unique word that the search index keeps whole.
func newWord() string { return "w" + strings.ToLower(rand.Text()[:12]) + "0" }

func (u *messagingUsers) signIn(ctx context.Context) error {
	transport, name := u.site.newTransport(), newWord()
	defer transport.CloseIdleConnections()
	c, err := messaging.Connect(ctx, messaging.Config{URL: u.site.URL, Transport: transport, SignIn: func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, wire.SignIn{Email: messaginglab.Email("Carol"), Password: messaginglab.Password, DeviceName: name})
		if err == nil {
			u.devices.add(name)
		}
		return err
	}})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Spaces(ctx)
	return err
}

func (u *messagingUsers) sendWord(ctx context.Context, files ...messaging.File) (string, error) {
	word := newWord()
	_, err := u.space.Send(ctx, messaging.Draft{Text: word, Files: files})
	if err == nil {
		u.sent.add(word)
	}
	return word, err
}

func (u *messagingUsers) deliverMessage(ctx context.Context) error {
	word, err := u.sendWord(ctx)
	for err == nil && !slices.Contains(u.delivered.list(), word) {
		if !run.Sleep(ctx, 50*time.Millisecond) {
			return errors.New("the message was not delivered")
		}
	}
	return err
}

func (u *messagingUsers) createSpace(ctx context.Context) error {
	title := newWord()
	_, err := u.alice.CreateGroup(ctx, messaging.Group{Title: title})
	if err == nil {
		u.titles.add(title)
	}
	return err
}

func buildContent(name string) string { return strings.Repeat(name, 2000) }

func (u *messagingUsers) shareFile(ctx context.Context) error {
	name := newWord()
	content := strings.NewReader(buildContent(name))
	file := messaging.NewFile(name, content.Size())
	if err := u.space.Upload(ctx, &file, content, nil); err != nil {
		return err
	}
	if _, err := u.sendWord(ctx, file); err != nil {
		return err
	}
	return u.checkFile(ctx, file)
}

func (u *messagingUsers) checkFile(ctx context.Context, file messaging.File) error {
	content, err := io.ReadAll(u.bobsSpace.OpenFile(ctx, file))
	if err == nil && string(content) != buildContent(file.Name) {
		err = fmt.Errorf("the file %s has other content", file.Name)
	}
	return err
}

// findNewMessage needs the indexer as well as queries.
func (u *messagingUsers) findNewMessage(ctx context.Context) error {
	word, err := u.sendWord(ctx)
	if err != nil {
		return err
	}
	u.searchable.add(word)
	for run.Sleep(ctx, 400*time.Millisecond) {
		if results, err := u.bob.Search(ctx, messaging.Query{Text: word}); err != nil || len(results.Hits) > 0 {
			return err
		}
	}
	return errors.New("the message was not indexed")
}

// checkDevices checks the sign-ins since its last call, and signs those devices out, because an
// account keeps only 50.
func (u *messagingUsers) checkDevices(t *testing.T) {
	acknowledged := u.devices.list()[u.checkedDevices:]
	var reply struct{ Devices []wire.Device }
	must.Eventually(t, func() error {
		return u.carol.Identity().Do(must.Context(t), http.MethodGet, "/v1/devices", nil, &reply)
	})
	var found []string
	finished := acknowledged[:max(0, len(acknowledged)-1)] // the last one may be in use
	for _, d := range reply.Devices {
		if found = append(found, d.Name); slices.Contains(finished, d.Name) {
			must.Succeed(t, u.carol.Identity().Do(must.Context(t), http.MethodDelete, "/v1/devices/"+d.ID, nil, nil))
		}
	}
	u.checkedDevices += len(finished)
	checkExactlyOnce(t, "sign-ins", acknowledged, found)
}

// checkStored reads everything back on a new device, which has no cached keys.
func (u *messagingUsers) checkStored(t *testing.T) {
	ctx := must.Context(t)
	must.Succeed(t, u.deliverMessage(ctx), u.findNewMessage(ctx), u.deliverMessage(ctx)) // both keep the order
	reader := must.Get(messaging.Connect(ctx, messaging.Config{URL: u.site.URL, Transport: u.site.newTransport(), SignIn: func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, wire.SignIn{Email: messaginglab.Email("Alice"), Password: messaginglab.Password})
		return err
	}}))(t)
	defer reader.Close()
	var stored, titles, hits []string
	space, files := must.Get(reader.Space(ctx, u.space.ID()))(t), 0
	for page := (messaging.Page{Limit: 200}); ; {
		messages, more, err := space.History(ctx, page)
		must.Succeed(t, err)
		for _, m := range messages {
			if must.Succeed(t, m.Err); m.Kind == messaging.Text {
				stored = append(stored, m.Text)
			}
			for _, file := range m.Files {
				must.Succeed(t, u.checkFile(ctx, file))
				files++
			}
		}
		if !more {
			break
		}
		page.Before = messages[0].Sequence
	}
	for _, info := range must.Get(reader.Spaces(ctx))(t) {
		titles = append(titles, info.Title)
	}
	for _, word := range u.searchable.list() {
		for _, hit := range must.Get(reader.Search(must.Context(t), messaging.Query{Text: word}))(t).Hits {
			hits = append(hits, hit.Message.Text)
		}
	}
	checkExactlyOnce(t, "stored messages", u.sent.list(), stored)
	checkExactlyOnce(t, "delivered messages", u.sent.list(), u.delivered.list())
	checkExactlyOnce(t, "messages that were stored after their delivery", u.delivered.list(), stored)
	checkExactlyOnce(t, "spaces", u.titles.list(), titles)
	checkExactlyOnce(t, "search hits", u.searchable.list(), hits)
	t.Logf("checked %d messages, %d files, %d spaces, %d search hits and %d sign-ins", len(stored), files, len(titles), len(hits), u.checkedDevices)
}
