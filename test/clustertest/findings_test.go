//go:build linux

package clustertest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// In a cluster, a content service or a DLP provider on one node serves them all.
func TestFindingsSpanNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster, _ := startWithDevices(t, lab.Config{Nodes: 2})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	approve := appointOfficers(t, n1)
	approve(n1, "content", "enable", "dlp")
	approve(n1, "kms", "consent", "index", "on") // without a service
	expectReadiness(t, n2, "fault dlp_without_provider")
	must.Get(n1.Run(must.Context(t), "content", "dlp", "set", "scanner", n1.URL, "--config", n1.ConfigFile))(t)
	must.Eventually(t, func() error {
		_, body, err := n2.Request(t.Context(), http.MethodGet, "/admin/v1/health", nil)
		if text := string(body); strings.Count(text, `"subject":"search"`) != 2 || strings.Contains(text, "dlp") {
			return fmt.Errorf("want only search missing, on both nodes: %s %w", text, err)
		}
		return nil
	})
}
