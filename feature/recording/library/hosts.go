package library

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/feature/recording/hostapi"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	hostPath      = "/api/v1/recordings"
	maxHostTokens = 64
	ticketKind    = "rd1"
	ticketLife    = time.Hour
)

// ticket authorizes the downloads of one recording. It is in their URLs, because a browser streams
// a file to disk only when it navigates to it.
type ticket struct {
	Room, Recording, Actor string
	Expires                int64
	Credential             credential.Credential // of the host token or the sign-in
}

// hostRecording is a recording as its room's hosts see it.
type hostRecording struct {
	admin.StoredRecording
	VideoURL   string `json:"videoUrl"`
	ArchiveURL string `json:"archiveUrl"`
	Owned      bool   `json:"owned,omitempty"` // by the caller's account

	Title      string   `json:"title,omitempty"`      // not for a host token alone
	SharedBy   string   `json:"sharedBy,omitempty"`   // the owner, if it is shared with the caller
	SharedWith []string `json:"sharedWith,omitempty"` // only for the owner
	Posted     bool     `json:"posted,omitempty"`     // only for the owner
}

type listRequest struct {
	HostTokens []string `json:"hostTokens"`
	// Owned adds the recordings of the caller's account, in Room or else in all rooms.
	Owned bool   `json:"owned"`
	Room  string `json:"room"`
	// Shared, with Owned, also adds those that are shared with the account.
	Shared bool `json:"shared"`
}

type listResponse struct {
	Recordings []hostRecording `json:"recordings"`
	Partial    bool            `json:"partial,omitempty"`  // a node did not answer
	Disabled   bool            `json:"disabled,omitempty"` // this node does not record
}

type prepareRequest struct {
	HostToken string `json:"hostToken"`
}

// Callers identifies the accounts of requests, as an *auth.Accounts does.
type Callers interface {
	Middleware(next http.Handler) http.Handler
	GetCaller(ctx context.Context) signaling.Caller
}

// hostAPI serves the recordings that have no entry to their owners. Those that no account owns open
// to the holders of their rooms' host tokens.
type hostAPI struct {
	*Library
	signer  *token.Signer
	callers Callers // nil: there are no accounts
}

// MountHostAPI registers the calls of hosts and accounts. callers may be nil. wrap is applied to each
// handler.
func (l *Library) MountHostAPI(mux *http.ServeMux, signer *token.Signer, callers Callers, wrap func(http.Handler) http.Handler) {
	h := hostAPI{l, signer, callers}
	handle := func(pattern string, handler http.Handler, query ...string) {
		if handler = hostapi.Guard(handler, query...); callers != nil {
			handler = callers.Middleware(handler)
		}
		mux.Handle(pattern, wrap(handler))
	}
	handle("POST "+hostPath, hostapi.Handle(l.cfg.Log, h.list))
	handle("POST "+hostPath+"/{id}/video", hostapi.Handle(l.cfg.Log, h.prepare))
	for _, format := range []string{admin.RecordingVideo, admin.RecordingArchive} {
		handle("GET "+hostPath+"/{id}/"+format, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { h.download(w, r, format) }), "ticket")
	}
	accountAPI{h}.mount(handle)
	applicationAPI{accountAPI{h}}.mountApplication(func(pattern string, handler http.Handler) { mux.Handle(pattern, wrap(hostapi.Guard(handler))) })
}

// readCaller returns the sender of a request. No OAuth scope covers recordings, so only its GetOwnerID counts.
func (h hostAPI) readCaller(r *http.Request) signaling.Caller {
	if h.callers == nil {
		return signaling.Caller{}
	}
	return h.callers.GetCaller(r.Context())
}

func (h hostAPI) listAccountRooms(ctx context.Context, account string, withShared bool) (rooms []string, err error) {
	if account != "" {
		err = h.view(ctx, func(tx *store.Tx) (err error) {
			if rooms, err = catalog.ListOwnedRooms(tx, account); err != nil || !withShared {
				return err
			}
			shared, err := catalog.ListSharedRooms(tx, account)
			rooms = append(rooms, shared...)
			return err
		})
	}
	return rooms, err
}

// list ignores invalid tokens, because a browser sends all that it has kept.
func (h hostAPI) list(r *http.Request, in listRequest) (_ any, err error) {
	if len(in.HostTokens) > maxHostTokens {
		return nil, &wire.Error{Code: wire.BadRequest, Message: "more than 64 host tokens"}
	}
	caller := h.readCaller(r)
	var rooms []string
	if in.Owned {
		if rooms, err = h.listAccountRooms(r.Context(), caller.GetOwnerID(), in.Shared); err != nil {
			return nil, err
		}
		rooms = slices.DeleteFunc(rooms, func(room string) bool { return in.Room != "" && room != in.Room })
	}
	hosts := map[string]token.Claims{}
	for _, text := range in.HostTokens {
		if claims, err := hostapi.VerifyHost(r.Context(), h.signer, h.cfg.Credentials, text); err == nil {
			rooms, hosts[claims.Room] = append(rooms, claims.Room), claims
		}
	}
	out := listResponse{Recordings: []hostRecording{}, Disabled: h.cfg.Directory == ""}
	if len(rooms) == 0 {
		return out, nil
	}
	chains, err := h.listChains(r.Context(), rooms)
	if partial := (*admin.PartialError)(nil); errors.As(err, &partial) {
		out.Partial = true
	} else if err != nil {
		return nil, err
	}
	if err := h.addEncryptedVideos(r.Context(), chains); err != nil {
		return nil, err
	}
	accessible, err := h.findAccessibleKeyless(r.Context(), caller.GetOwnerID(), chains)
	for _, c := range chains {
		k, isAccessible := accessible[c[0].ID]
		view, err := h.authorize(caller, c, hosts)
		switch {
		case err == nil:
		case !errors.Is(err, admin.ErrNotFound):
			return nil, err
		case isAccessible && in.Shared:
			view = describeShared(c)
		default:
			continue
		}
		if view.Title = k.Title; view.Owned {
			view.SharedWith, view.Posted = k.SharedWith, k.Post.Space != ""
		} else {
			view.SharedBy = k.Owner
		}
		out.Recordings = append(out.Recordings, view)
	}
	return out, err
}

// authorize returns the caller's view of a recording, or admin.ErrNotFound. hosts has the claims of
// the caller's host tokens, by room.
func (h hostAPI) authorize(caller signaling.Caller, c chain, hosts map[string]token.Claims) (view hostRecording, err error) {
	host, isHost := hosts[c[0].Room]
	actor, from := host.ID, credential.FromClaims(host)
	if view.Owned = c[0].owner != "" && c[0].owner == caller.GetOwnerID(); view.Owned {
		actor, from = c[0].owner, newSignIn(caller.Issuer.Lineage)
	}
	if mayOpen := view.Owned || isHost && c[0].owner == ""; !mayOpen || c[0].encryptedVideo.State != "" {
		return hostRecording{}, admin.ErrNotFound
	}
	view.StoredRecording = c.describe()
	view.Parts, view.Owner = nil, "" // nodes and accounts are for the operator
	view.VideoURL, view.ArchiveURL = h.formatLink(view.Room, view.ID, admin.RecordingVideo, actor, from), h.formatLink(view.Room, view.ID, admin.RecordingArchive, actor, from)
	return view, nil
}

// checkOwner returns admin.ErrNotFound if the recording has passed to another account since a link
// was issued to the actor.
func (h hostAPI) checkOwner(ctx context.Context, recording, actor string) error {
	return h.view(ctx, func(tx *store.Tx) error {
		foreign, err := catalog.IsOwnedByOther(tx, recording, actor)
		if foreign {
			return admin.ErrNotFound
		}
		return err
	})
}

// newSignIn returns the credential of an account's sign-in, which no reset of links ends.
func newSignIn(lineage grant.Lineage) credential.Credential {
	return credential.New(lineage, math.MaxInt64)
}

func (h hostAPI) formatLink(room, recording, format, actor string, from credential.Credential) string {
	text, _ := json.Marshal(ticket{room, recording, actor, time.Now().Add(ticketLife).Unix(), from}) // cannot fail
	return hostPath + "/" + recording + "/" + format + "?ticket=" + h.signer.SignDocument(ticketKind, text)
}

func (h hostAPI) prepare(r *http.Request, in prepareRequest) (any, error) {
	caller := h.readCaller(r)
	rooms, err := h.listAccountRooms(r.Context(), caller.GetOwnerID(), false)
	if err != nil {
		return nil, err
	}
	hosts := map[string]token.Claims{}
	if host, err := hostapi.VerifyHost(r.Context(), h.signer, h.cfg.Credentials, in.HostToken); err == nil {
		rooms, hosts[host.Room] = append(rooms, host.Room), host
	} else if len(rooms) == 0 {
		return nil, err
	}
	c, err := h.findChain(r.Context(), rooms, r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	view, err := h.authorize(caller, c, hosts)
	if err != nil {
		return nil, err
	}
	prepared, err := h.prepareVideo(r.Context(), c)
	view.Video = prepared.Video
	return view, err
}

func (h hostAPI) download(w http.ResponseWriter, r *http.Request, format string) {
	var t ticket
	text, err := h.signer.Verifier().VerifyDocument(ticketKind, r.URL.Query().Get("ticket"))
	if err != nil || json.Unmarshal(text, &t) != nil || t.Recording != r.PathValue("id") || time.Now().Unix() > t.Expires {
		hostapi.WriteError(w, h.cfg.Log, &wire.Error{Code: wire.Unauthorized, Message: "the download link is invalid or has expired", Hint: "list the recordings again"})
		return
	}
	if err := h.cfg.Credentials.Check(r.Context(), t.Room, t.Credential); err != nil {
		hostapi.WriteError(w, h.cfg.Log, err)
		return
	}
	if err := h.checkOwner(r.Context(), t.Recording, t.Actor); err != nil {
		hostapi.WriteError(w, h.cfg.Log, err)
		return
	}
	download, err := h.openDownload(r.Context(), []string{t.Room}, Event{Recording: t.Recording, Detail: format, Actor: t.Actor}, true) // a host knows the room
	if err != nil {
		hostapi.WriteError(w, h.cfg.Log, err)
		return
	}
	download.ServeHTTP(w, r)
}
