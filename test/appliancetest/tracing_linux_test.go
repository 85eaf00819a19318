package appliancetest

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Rows C18 and A13: a collector receives the spans of the control path, and no room ID.
func TestTracing(t *testing.T) {
	t.Parallel()
	var (
		mu       sync.Mutex
		exported []byte
	)
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || r.URL.Path != "/v1/traces" || r.Header.Get("X-Key") != "a=b" {
			t.Errorf("%s %v: %v", r.URL, r.Header, err)
		}
		mu.Lock()
		defer mu.Unlock()
		exported = append(exported, body...) // concatenated messages merge
	}))
	defer collector.Close()
	client := appliancelab.NewClient(nil)
	s := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("[tracing]\nendpoint = %q\nheaders = ['X-Key=a=b']\n", collector.URL)})
	room, conn := client.CreateAndJoin(t, s.URL, s.ReadOwnerToken(t))
	appliancelab.DiscardEvents(t, conn)
	const adminTrace, publicTrace = "0af7651916cd43dd8448eb211c80319c", "1af7651916cd43dd8448eb211c80319c"
	token := s.ReadAdminToken(t)
	client.Send(t, "DELETE", s.AdminURL+"/admin/v1/conferences/"+room, "", "Authorization", "Bearer "+token, "Traceparent", "00-"+adminTrace+"-b7ad6b7169203331-01")
	client.Send(t, "POST", s.URL+"/api/v1/codes", "{}", "Traceparent", "00-"+publicTrace+"-b7ad6b7169203331-01")
	client.Send(t, "GET", s.AdminURL+"/metrics", "")
	must.Succeed(t, s.Shutdown())

	var traces tracepb.TracesData // the same encoding as the export request
	if err := proto.Unmarshal(exported, &traces); err != nil {
		t.Fatal(err)
	}
	var all, continued []string
	for _, resource := range traces.ResourceSpans {
		for _, span := range resource.ScopeSpans[0].Spans {
			switch all = append(all, span.Name); hex.EncodeToString(span.TraceId) {
			case adminTrace:
				continued = append(continued, span.Name)
			case publicTrace:
				t.Error("a public client chose the trace")
			}
		}
	}
	for _, want := range []string{"POST /api/v1/meetings", "POST /api/v1/meetings/{room}/token", "signaling join"} {
		if !slices.Contains(all, want) {
			t.Errorf("no span %q in %q", want, all)
		}
	}
	if !slices.Contains(continued, "DELETE /admin/v1/conferences/{room}") || !slices.Contains(continued, "database update") {
		t.Errorf("spans of the administrator's trace: %q", continued)
	}
	if bytes.Contains(exported, []byte(room)) || bytes.Contains(exported, []byte("/metrics")) {
		t.Errorf("the spans name the room or a scrape: %q", all)
	}
}
