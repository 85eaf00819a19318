package appliancelab

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// InsecureTLS accepts the self-signed certificates of the processes that a test starts.
func InsecureTLS() *tls.Config { return &tls.Config{InsecureSkipVerify: true} }

// DialFunc opens the connections of a Client.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Client sends HTTP requests and signaling messages, and ends the test if the transport fails.
type Client struct{ HTTP *http.Client }

// NewClient returns a client that accepts any certificate and opens a connection for each request.
// dial may be nil.
func NewClient(dial DialFunc) Client {
	return Client{&http.Client{
		Timeout: must.Timeout, Transport: &http.Transport{TLSClientConfig: InsecureTLS(), DialContext: dial, DisableKeepAlives: true},
	}}
}

// Send sends a request with a JSON body. header holds pairs of names and values.
func (c Client) Send(t testing.TB, method, url, body string, header ...string) (status int, text string) {
	t.Helper()
	request := must.Get(http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body)))(t)
	request.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}
	response := must.Get(c.HTTP.Do(request))(t)
	defer response.Body.Close()
	return response.StatusCode, string(must.Get(io.ReadAll(response.Body))(t))
}

// OpenSocket opens the signaling WebSocket of a site, sends a request and returns the reply.
func (c Client) OpenSocket(t testing.TB, site, request string) (conn *websocket.Conn, reply string) {
	t.Helper()
	conn, _, err := websocket.Dial(t.Context(), site+"/ws", &websocket.DialOptions{HTTPClient: c.HTTP, Subprotocols: []string{wire.Subprotocol}})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = conn.CloseNow() })
	conn.SetReadLimit(1 << 20)
	must.Succeed(t, conn.Write(t.Context(), websocket.MessageText, []byte(request)))
	_, message, err := conn.Read(must.Context(t))
	must.Succeed(t, err)
	return conn, string(message)
}

// JoinRoom joins a room under the name Ann, and returns the WebSocket and the participant's ID.
func (c Client) JoinRoom(t testing.TB, site, room, hostToken string) (conn *websocket.Conn, participant string) {
	t.Helper()
	status, body := c.Send(t, http.MethodPost, site+"/api/v1/meetings/"+room+"/token", fmt.Sprintf(`{"hostToken":%q}`, hostToken))
	var token wire.TokenReply
	if err := json.Unmarshal([]byte(body), &token); status != http.StatusOK || err != nil {
		t.Fatalf("token: %d %s %v", status, body, err)
	}
	conn, reply := c.OpenSocket(t, site, fmt.Sprintf(`{"id":1,"type":"join","version":1,"token":%q,"name":"Ann"}`, token.Token))
	var joined struct{ Type, Participant string }
	if err := json.Unmarshal([]byte(reply), &joined); err != nil || joined.Type != "join.ok" {
		t.Fatalf("join: %s %v", reply, err)
	}
	return conn, joined.Participant
}

// CreateAndJoin creates an unguarded room with the owner token, and joins it without keys.
func (c Client) CreateAndJoin(t testing.TB, site, ownerToken string) (room string, conn *websocket.Conn) {
	t.Helper()
	var created wire.Meeting
	status, body := c.Send(t, http.MethodPost, site+"/api/v1/meetings", `{"guarded":false}`, "Authorization", "Bearer "+ownerToken)
	if err := json.Unmarshal([]byte(body), &created); status != http.StatusCreated || err != nil {
		t.Fatalf("create a meeting: %d %s %v", status, body, err)
	}
	conn, _ = c.JoinRoom(t, site, created.Room, "")
	return created.Room, conn
}

// DiscardEvents reads a WebSocket in the background. A client that does not read never answers the
// close handshake, and the server waits 5 s for it at shutdown.
func DiscardEvents(t testing.TB, conn *websocket.Conn) {
	go func() {
		for err := error(nil); err == nil; {
			_, _, err = conn.Read(t.Context())
		}
	}()
}

// AwaitEvent returns the next message of a type.
func AwaitEvent(t testing.TB, conn *websocket.Conn, eventType string) string {
	t.Helper()
	for ctx := must.Context(t); ; {
		_, message, err := conn.Read(ctx)
		if err != nil {
			t.Fatalf("waiting for %s: %v", eventType, err)
		}
		var event struct{ Type string }
		if json.Unmarshal(message, &event) == nil && event.Type == eventType {
			return string(message)
		}
	}
}
