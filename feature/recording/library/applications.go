package library

import (
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/feature/recording/hostapi"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// applicationAPI serves an application the encrypted videos that its hosts have recorded. The application
// takes the place of the account in each call.
type applicationAPI struct{ accountAPI }

func (a applicationAPI) mountApplication(handle func(string, http.Handler)) {
	handle("GET /api/v1/application/recordings/{id}", a.serveApplication(a.describeRecording))
	handle("GET /api/v1/application/recordings/{id}/video", a.serveApplication(a.downloadVideo))
	handle("DELETE /api/v1/application/recordings/{id}", a.serveApplication(func(w http.ResponseWriter, c call) error {
		out, err := a.delete(c, struct{}{})
		if err == nil {
			hostapi.WriteJSON(w, http.StatusOK, out)
		}
		return err
	}))
}

func (a applicationAPI) serveApplication(serve func(http.ResponseWriter, call) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		c, err := a.authenticateApplication(r)
		if err == nil {
			err = serve(w, c)
		}
		if err != nil {
			a.counters.refusals.Add(1)
			hostapi.WriteError(w, a.cfg.Log, err)
		}
	}
}

func (a applicationAPI) authenticateApplication(r *http.Request) (call, error) {
	key, err := apptoken.Keys{Signer: a.signer}.Authenticate(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	if err != nil {
		return call{}, &wire.Error{Code: wire.Unauthorized, Message: err.Error(), Hint: "send the API key as the bearer token"}
	}
	budget.Release(r.Context())
	c := call{Request: r, account: apptoken.FormatOwner(key.Application), id: r.PathValue("id")}
	if err = a.cfg.Credentials.Check(r.Context(), "", key.NewCredential()); err == nil && !validEntryID().MatchString(c.id) {
		err = admin.ErrNotFound
	}
	return c, err
}

func (a applicationAPI) getResolved(tx *store.Tx, c call) (catalog.Entry, error) {
	e, err := getOwned(tx, c)
	if err != nil {
		return e, err
	}
	return a.states.resolveState(tx, e)
}

func (a applicationAPI) describeRecording(w http.ResponseWriter, c call) error {
	e, err := a.findEntry(c, a.getResolved)
	if err == nil {
		hostapi.WriteJSON(w, http.StatusOK, wire.RecordingVideo{State: e.State, Reason: e.Reason, Notes: e.Notes, DurationMs: e.Duration.Milliseconds(), Bytes: e.Bytes})
	}
	return err
}

func (a applicationAPI) downloadVideo(w http.ResponseWriter, c call) error {
	var video catalog.Directory
	e, err := a.findEntry(c, func(tx *store.Tx, c call) (e catalog.Entry, err error) {
		if e, err = a.getResolved(tx, c); err != nil {
			return e, err
		} else if e.State != catalog.StateReady {
			return e, errNoVideo
		}
		video, err = catalog.GetDirectory(tx, e.Video)
		return e, err
	})
	if err != nil {
		return err
	}
	a.cfg.Audit(Event{Name: "recording.downloaded", Room: e.Room, Recording: e.Recording, Detail: admin.RecordingVideo, Actor: c.account, Remote: c.RemoteAddr})
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	a.sendVideo(video)(goneWriter{w}, c.Request)
	return nil
}
