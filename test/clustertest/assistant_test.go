//go:build linux

package clustertest

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/feature/messaging/content/assistant"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// Row P9. Settings that are approved on one node reach the assistant of another, which serves both.
func TestAssistantSettingsSpanNodes(t *testing.T) {
	cluster, _ := startWithDevices(t, lab.Config{Nodes: 2})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"choices":[{"message":{"content":"A greeting."}}]}`)
	})}
	listener := must.Get(net.Listen("tcp", netns.Address.String()+":0"))(t)
	go func() { _ = server.ServeTLS(listener, cluster.CertFile, cluster.KeyFile) }()
	t.Cleanup(func() { _ = server.Close() })
	approve := appointOfficers(t, n1)
	approve(n1, "kms", "settings", "set", "assistant", "url=https://"+listener.Addr().String(), "model=small", "roots=@"+cluster.CertFile)
	approve(n2, "content", "enable", "assistant")

	alice := connectFirstAccount(t, cluster, n1)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t)
	request := assistant.SummaryRequest{ID: "1", Space: space.ID(), Messages: []assistant.SummarizedMessage{{Author: "Alice", Text: "Hello"}}}
	must.Eventually(t, func() error {
		var summary assistant.Summary
		err := errors.Join(
			alice.Services().Call(must.Context(t), assistant.Name, assistant.StartSummary, request, nil),
			alice.Services().Call(must.Context(t), assistant.Name, assistant.PollSummary, assistant.SummaryRef{ID: request.ID}, &summary))
		if summary.Text != "A greeting." {
			return fmt.Errorf("got %+v: %w", summary, err)
		}
		return nil
	})
}
