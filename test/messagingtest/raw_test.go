//go:build linux

package messagingtest

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// request calls the API as a client's account, without encrypting.
func request(t *testing.T, lab *messaginglab.Lab, c *messaging.Client, method, path string, in, out any) {
	t.Helper()
	r := must.Get(http.NewRequestWithContext(must.Context(t), method, lab.URL+wire.BasePath+path, bytes.NewReader(must.Get(json.Marshal(in))(t))))(t)
	r.Header.Set("Content-Type", "application/json")
	response := must.Get(c.Identity().Appliance(lab.Transport).RoundTrip(r))(t)
	defer response.Body.Close()
	body := must.Get(io.ReadAll(response.Body))(t)
	if response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: %s", method, path, body)
	}
	if out != nil {
		must.Succeed(t, json.Unmarshal(body, out))
	}
}

// fetchStored returns a message as the appliance has it.
func fetchStored(t *testing.T, lab *messaginglab.Lab, c *messaging.Client, m messaging.Message) (stored wire.Message) {
	t.Helper()
	request(t, lab, c, http.MethodGet, fmt.Sprintf("/spaces/%s/messages/%d", m.Space, m.Sequence), nil, &stored)
	return stored
}

// postCopy sends the ciphertext of a stored message again.
func postCopy(t *testing.T, lab *messaginglab.Lab, c *messaging.Client, space *messaging.Space, stored wire.Message) {
	t.Helper()
	var state wire.Space
	request(t, lab, c, http.MethodGet, "/spaces/"+space.ID(), nil, &state)
	request(t, lab, c, http.MethodPost, "/spaces/"+space.ID()+"/messages", wire.NewMessage{ID: rand.Text(), Epoch: state.Epoch, Content: *stored.Content}, nil)
}
