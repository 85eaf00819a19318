package lab

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// requestTimeout limits the requests that Lab sends to one node after another.
const requestTimeout = 5 * time.Second

// Request sends a request to the node's admin listener, with the admin token and an optional JSON
// body. The path is complete, such as "/admin/v1/nodes" or "/readyz".
func (n *Node) Request(ctx context.Context, method, path string, body any) (status int, response []byte, err error) {
	token, tokenErr := readToken(filepath.Join(n.DataDir, "admin", "token"))
	trust, trustErr := trustFile(filepath.Join(n.DataDir, "admin", "cert.pem"))
	var payload []byte
	if body != nil {
		payload, err = json.Marshal(body)
	}
	if err := errors.Join(err, tokenErr, trustErr); err != nil {
		return 0, nil, err
	}
	r, err := http.NewRequestWithContext(ctx, method, n.AdminURL+path, bytes.NewReader(payload))
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("Authorization", "Bearer "+token)
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	transport := &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true, DialContext: n.dialAdmin}
	reply, err := transport.RoundTrip(r)
	if err != nil {
		return 0, nil, fmt.Errorf("%s: %s %s: %w", n.Name, method, path, err)
	}
	defer reply.Body.Close()
	response, err = io.ReadAll(reply.Body)
	return reply.StatusCode, response, err
}

func (n *Node) dialAdmin(ctx context.Context, network, address string) (conn net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	n.Do(func() { conn, err = new(net.Dialer).DialContext(ctx, network, address) })
	return conn, err
}

// Admin calls the admin API at a path below /admin/v1 and decodes the response into out, which may be
// nil. A status of 400 or above is an error.
func (n *Node) Admin(ctx context.Context, method, path string, body, out any) error {
	status, response, err := n.Request(ctx, method, "/admin/v1"+path, body)
	switch {
	case err != nil:
		return err
	case status >= http.StatusBadRequest:
		return fmt.Errorf("%s: %s %s: status %d: %s", n.Name, method, path, status, response)
	case out == nil:
		return nil
	}
	return json.Unmarshal(response, out)
}

// Metrics holds the samples of a node, by name and labels as they are written.
type Metrics map[string]float64

// Sum adds up the samples of a metric over all labels.
func (m Metrics) Sum(name string) (sum float64) {
	for key, value := range m {
		if key == name || strings.HasPrefix(key, name+"{") {
			sum += value
		}
	}
	return sum
}

// Metrics reads the node's metrics.
func (n *Node) Metrics(ctx context.Context) (Metrics, error) {
	status, text, err := n.Request(ctx, http.MethodGet, "/metrics", nil)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("%s: GET /metrics: status %d", n.Name, status)
	}
	metrics := Metrics{}
	for line := range strings.SplitSeq(string(text), "\n") {
		if space := strings.LastIndexByte(line, ' '); space > 0 && line[0] != '#' {
			metrics[line[:space]], _ = strconv.ParseFloat(line[space+1:], 64)
		}
	}
	return metrics, err
}

// SumMetric adds up a metric over all running nodes.
func (l *Lab) SumMetric(ctx context.Context, name string) (sum float64, err error) {
	for _, n := range l.Nodes {
		if n.Running() {
			metrics, nodeErr := n.Metrics(ctx)
			sum, err = sum+metrics.Sum(name), errors.Join(err, nodeErr)
		}
	}
	return sum, err
}

// MemberStates returns the state of each member, by name, as this node sees it.
func (n *Node) MemberStates(ctx context.Context) (map[string]string, error) {
	var list struct {
		Nodes []struct{ Name, State string }
	}
	err := n.Admin(ctx, http.MethodGet, "/nodes", nil, &list)
	states := map[string]string{}
	for _, member := range list.Nodes {
		states[member.Name] = member.State
	}
	return states, err
}

// FindOwner returns the node that owns a meeting, as the first of the running nodes among asked
// reports it that knows. Without asked, it asks all nodes.
func (l *Lab) FindOwner(ctx context.Context, room string, asked ...*Node) (*Node, error) {
	if len(asked) == 0 {
		asked = l.Nodes
	}
	errs := []error{fmt.Errorf("no running node owns the meeting %s", room)}
	for _, n := range asked {
		if !n.Running() {
			continue
		}
		var meeting struct{ Node string }
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		errs = append(errs, n.Admin(ctx, http.MethodGet, "/conferences/"+room, nil, &meeting))
		cancel()
		if owner := l.Node(meeting.Node); owner != nil && owner.Running() {
			return owner, nil
		}
	}
	return nil, errors.Join(errs...)
}

// WaitUntilProtected waits until at least the given number of the node's meetings would survive its
// loss without renegotiation.
func (n *Node) WaitUntilProtected(ctx context.Context, meetings int) error {
	// A term is about to move from the database to a third node that has returned, and a fault must
	// not fall between the two terms. It stays if that node cannot be the witness.
	settled := time.Now().Add(5 * time.Second)
	return must.Poll(ctx, func() error {
		metrics, err := n.Metrics(ctx)
		if got := int(metrics.Sum("sotto_cluster_protected_meetings")); err == nil && got < meetings {
			err = fmt.Errorf("%s has %d protected meetings, want %d", n.Name, got, meetings)
		}
		if metrics.Sum("sotto_cluster_database_witness_meetings") > 0 && metrics.Sum("sotto_cluster_nodes_alive") > 2 && time.Now().Before(settled) {
			err = fmt.Errorf("%s still has the database as a witness", n.Name)
		}
		return err
	})
}
