//go:build linux

package messagingtest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// sendObserver counts the messages sent over HTTP, and can discard what the send socket receives.
type sendObserver struct {
	http.RoundTripper
	posts      atomic.Int64
	discarding atomic.Bool
}

func (o *sendObserver) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/messages") {
		o.posts.Add(1)
	}
	response, err := o.RoundTripper.RoundTrip(r)
	if err == nil && r.URL.Path == wire.SendSocketPath {
		response.Body = discardingConn{response.Body.(io.ReadWriteCloser), &o.discarding}
	}
	return response, err
}

type discardingConn struct {
	io.ReadWriteCloser
	discarding *atomic.Bool
}

func (c discardingConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.ReadWriteCloser.Read(p); err != nil || !c.discarding.Load() {
			return n, err
		}
	}
}

func TestBusyClientUsesTheSendSocket(t *testing.T) {
	t.Parallel()
	l, ctx := messaginglab.Start(t, "[messaging]\nwrites_per_second = 1000\n"), must.Context(t)
	must.Get(l.SignUp(ctx, "Bob"))(t)
	observer := &sendObserver{RoundTripper: l.Transport}
	bob := must.Get(messaging.Connect(ctx, messaging.Config{URL: l.URL, Transport: observer, SignIn: func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: l.Email("Bob"), Password: messaginglab.Password})
		return err
	}}))(t)
	defer func() { _ = bob.Close() }()
	space := must.Get(bob.CreateGroup(ctx, messaging.Group{Members: []string{l.Admin.Account()}}))(t)
	send := func(text string) (sequence int64, overSocket bool) {
		before := observer.posts.Load()
		m := must.Get(space.Send(ctx, messaging.Draft{Text: text}))(t)
		if m.Text != text {
			t.Fatalf("stored %+v, want %q", m, text)
		}
		return m.Sequence, observer.posts.Load() == before
	}
	for i, overSocket := 0, false; !overSocket; i++ {
		_, overSocket = send(fmt.Sprint(i))
	}
	_, err := space.Send(ctx, messaging.Draft{Text: "reply", Thread: 1 << 30})
	expectCode(t, err, wire.CodeNotFound)

	first, _ := send("before")
	observer.discarding.Store(true)
	for i, text := range []string{"its reply is lost", "after"} {
		if sequence, overSocket := send(text); overSocket || sequence != first+int64(i)+1 {
			t.Errorf("%q follows %d as %d; over the socket: %v", text, first, sequence, overSocket)
		}
	}
}
