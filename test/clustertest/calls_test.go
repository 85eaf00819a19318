//go:build linux

package clustertest

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// callDevice uses the API of calls, which the Go client lacks, on one node.
type callDevice struct {
	t      *testing.T
	url    string
	api    http.RoundTripper
	events *websocket.Conn
}

func connectCallDevice(t *testing.T, cluster *lab.Lab, c *messaging.Client, n *lab.Node) *callDevice {
	transport := newNodeTransport(cluster, n)
	conn, _, err := websocket.Dial(must.Context(t), cluster.URL+wire.SocketPath, &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = conn.CloseNow() })
	d := &callDevice{t, cluster.URL + wire.BasePath, c.Identity().Appliance(transport), conn}
	request := must.Get(http.NewRequestWithContext(must.Context(t), http.MethodGet, cluster.URL+wire.SocketPath, nil))(t)
	must.Succeed(t, must.Get(c.Identity().Appliance(d).RoundTrip(request))(t).Body.Close())
	return d
}

// RoundTrip authenticates the socket with the credentials of a request.
func (d *callDevice) RoundTrip(r *http.Request) (*http.Response, error) {
	command := wire.Command{Type: wire.TypeAuthenticate, Authorization: r.Header.Get("Authorization"), Proof: r.Header.Get(dpop.Header)}
	must.Succeed(d.t, wsjson.Write(r.Context(), d.events, command))
	var reply wire.Event
	must.Succeed(d.t, wsjson.Read(r.Context(), d.events, &reply))
	response := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}
	if reply.Error != nil {
		response.StatusCode = reply.Error.Status
		response.Header.Set(dpop.NonceHeader, reply.Nonce)
	}
	return response, nil
}

func (d *callDevice) sendRequest(method, path string, in, out any) {
	r := must.Get(http.NewRequestWithContext(must.Context(d.t), method, d.url+path, bytes.NewReader(must.Get(json.Marshal(in))(d.t))))(d.t)
	r.Header.Set("Content-Type", "application/json")
	response := must.Get(d.api.RoundTrip(r))(d.t)
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		d.t.Fatalf("%s %s: %s", method, path, response.Status)
	}
	must.Succeed(d.t, json.NewDecoder(response.Body).Decode(out))
}

// awaitCall returns the path of the call that the next call event names.
func (d *callDevice) awaitCall() string {
	var event wire.Event
	for event.Type != wire.TypeCall {
		must.Succeed(d.t, wsjson.Read(must.Context(d.t), d.events, &event))
	}
	return fmt.Sprintf("/spaces/%s/calls/%d", event.Space, event.Sequence)
}

// checkCallAcrossNodes rings from one node, and answers on another (row N14).
func checkCallAcrossNodes(t *testing.T, caller, callee *callDevice, spaceID string) {
	var (
		space wire.Space
		call  wire.CallState
	)
	caller.sendRequest(http.MethodGet, "/spaces/"+spaceID, nil, &space)
	content := wire.Sealed{Key: "kms://" + space.Domain + "/keys/" + spaceID, Data: []byte("ciphertext")}
	caller.sendRequest(http.MethodPost, "/spaces/"+spaceID+"/calls", wire.NewMessage{ID: rand.Text(), Epoch: space.Epoch, Content: content}, &call)
	caller.awaitCall()
	callee.sendRequest(http.MethodPatch, callee.awaitCall(), wire.CallChange{Action: wire.CallJoin}, new(wire.CallState))
	if caller.sendRequest(http.MethodGet, caller.awaitCall(), nil, &call); !call.Answered {
		t.Errorf("the caller's node does not know of the answer: %+v", call)
	}
}
