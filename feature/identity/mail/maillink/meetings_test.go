package maillink

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/identity/mail/alerts"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestInvitationsWaitForTheIdentityService(t *testing.T) {
	var isDown bool
	var received []int64
	send := func(r *http.Request) (*http.Response, error) {
		if isDown {
			return nil, errors.New("down")
		}
		if r.URL.Path == alerts.MeetingPath {
			var m ical.MeetingMail
			must.Succeed(t, json.NewDecoder(r.Body).Decode(&m))
			received = append(received, m.Sequence)
		}
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`{"enabled":true}`))}, nil
	}
	dir := t.TempDir()
	database := store.NewMonitor(storetest.Open(t, filepath.Join(dir, "core.db"), sharedstate.Domain))
	restart := func() *Link {
		return Open(Config{DataDir: dir, Send: send, Database: database, Metrics: obs.NewMetrics("")})
	}

	must.Succeed(t, restart().sendReport(t.Context(), nil))
	isDown = true
	for _, sequence := range []int64{9, 10} {
		must.Succeed(t, restart().MailInvitation(t.Context(), ical.MeetingMail{UID: "m_1@sotto", Sequence: sequence}))
	}
	isDown = false
	must.Succeed(t, restart().sendReport(t.Context(), nil), restart().sendReport(t.Context(), nil))
	if !slices.Equal(received, []int64{9, 10}) {
		t.Errorf("received the revisions %v", received)
	}
}
