package library

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/feature/recording/hostapi"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/storage/store"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	accountPath        = "/api/v1/library"
	playbackTicketKind = "rp1"
	playbackTicketLife = 15 * time.Minute
	maxSealedBytes     = 2048
	defaultListLimit   = 20
)

var (
	validEntryID = lazyregexp.New(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	validName    = lazyregexp.New(`^[A-Za-z0-9_-]{1,64}$`) // of an account or a room

	errNoVideo  = fmt.Errorf("%w: the video has not been made", admin.ErrRefused)
	errReplaced = fmt.Errorf("%w: the video has been replaced by a more complete one", admin.ErrRefused)
)

// accountAPI serves the entries of the catalog to signed-in users (docs/reference/recording-format.md).
type accountAPI struct{ hostAPI }

func (a accountAPI) mount(handle func(pattern string, handler http.Handler, query ...string)) {
	handle("POST "+accountPath, serveAccount(a, a.list))
	for action, handler := range map[string]http.Handler{
		"create": serveAccount(a, a.create), "rename": serveAccount(a, a.rename), "delete": serveAccount(a, a.delete),
		"share": serveAccount(a, a.share), "unshare": serveAccount(a, a.unshare), "transfer": serveAccount(a, a.transfer),
		"key-offer": serveAccount(a, a.offerKey), "retry": serveAccount(a, a.retry), "open": serveAccount(a, a.open),
		"post": serveAccount(a, a.postEntry), "unpost": serveAccount(a, a.unpostEntry), "describe": serveAccount(a, a.describePlayable),
		"transcript": serveAccount(a, transcriptAPI{a}.readTranscript),
	} {
		handle("POST "+accountPath+"/{id}/"+action, handler)
	}
	handle("GET "+accountPath+"/{id}/video", http.HandlerFunc(a.serveRange), "ticket")
}

// call is a request of a signed-in user.
type call struct {
	*http.Request
	account, id string
	lineage     grant.Lineage // of the sign-in; zero for an application or a ticket
}

func serveAccount[In any](a accountAPI, serve func(call, In) (any, error)) http.Handler {
	return hostapi.Handle(a.cfg.Log, func(r *http.Request, in In) (out any, err error) {
		caller := a.readCaller(r)
		switch c := (call{r, caller.GetOwnerID(), r.PathValue("id"), caller.Issuer.Lineage}); {
		case c.account == "":
			return nil, &wire.Error{Code: wire.Unauthorized, Message: "this needs a signed-in user", Hint: "sign in"}
		case c.id != "" && !validEntryID().MatchString(c.id) && !validID().MatchString(c.id):
			err = admin.ErrNotFound
		default:
			out, err = serve(c, in)
		}
		if _, malformed := errors.AsType[*wire.Error](err); malformed || errors.Is(err, admin.ErrNotFound) {
			a.counters.refusals.Add(1)
		}
		return out, err
	})
}

func newBadRequest(message string) error { return &wire.Error{Code: wire.BadRequest, Message: message} }

func getOwned(tx *store.Tx, c call) (catalog.Entry, error) {
	e, err := getAccessible(tx, c)
	if err == nil && e.Owner != c.account {
		return catalog.Entry{}, admin.ErrNotFound
	}
	return e, err
}

// getOwnedWithKey is getOwned for the calls that need a file key.
func getOwnedWithKey(tx *store.Tx, c call) (catalog.Entry, error) {
	if c.isKeyless() {
		return catalog.Entry{}, admin.ErrNotFound
	}
	return getOwned(tx, c)
}

// findEntry looks an entry up in a transaction of its own.
func (a accountAPI) findEntry(c call, get func(*store.Tx, call) (catalog.Entry, error)) (e catalog.Entry, err error) {
	err = a.view(c.Context(), func(tx *store.Tx) (err error) {
		e, err = get(tx, c)
		return err
	})
	return e, err
}

// change modifies an entry of the caller, and reports that.
func (a accountAPI) change(c call, event, detail string, get func(*store.Tx, call) (catalog.Entry, error), modify func(*store.Tx, catalog.Entry) error) (any, error) {
	var e catalog.Entry
	err := a.update(c.Context(), func(tx *store.Tx) (err error) {
		if e, err = get(tx, c); err != nil {
			return err
		}
		return modify(tx, e)
	})
	if err == nil {
		a.cfg.Audit(Event{Name: event, Room: e.Room, Recording: e.Recording, Detail: detail, Actor: c.account, Remote: c.RemoteAddr})
	}
	return struct{}{}, err
}

func getAccessible(tx *store.Tx, c call) (catalog.Entry, error) {
	if c.isKeyless() {
		return getKeylessAsEntry(tx, c)
	}
	return catalog.GetAccessible(tx, c.id, c.account)
}

// sealedDetails is the title and the file key of a recording, encrypted under a KMS key.
type sealedDetails struct {
	Key  string `json:"key"`  // URI
	Data string `json:"data"` // base64url
}

func (s sealedDetails) validate() error {
	data, err := base64.RawURLEncoding.DecodeString(s.Data)
	if uri, ok := kmswire.ParseURI(s.Key); err != nil || !ok || uri.Kind != kmswire.Keys || len(data) == 0 || len(s.Data) > base64.RawURLEncoding.EncodedLen(maxSealedBytes) {
		return newBadRequest("details needs the URI of a KMS key, and at most 2048 bytes in base64url")
	}
	return nil
}

type entryView struct {
	ID         string        `json:"id"`
	Owner      string        `json:"owner"`
	Author     string        `json:"author,omitempty"` // after a transfer: the account that encrypted the details
	Room       string        `json:"room"`
	Created    time.Time     `json:"created"`
	Details    sealedDetails `json:"details"`
	State      string        `json:"state"`
	Reason     string        `json:"reason,omitempty"`
	Notes      []string      `json:"notes,omitempty"`
	Seconds    float64       `json:"seconds"`
	Bytes      int64         `json:"bytes"`
	SharedWith []string      `json:"sharedWith,omitempty"` // only for the owner
	Posted     bool          `json:"posted,omitempty"`     // only for the owner
	ArchiveURL string        `json:"archiveUrl,omitempty"` // only for the owner
}

type entryList struct {
	Entries []entryView `json:"entries"`
	More    bool        `json:"more,omitempty"`
}

type entryQuery struct {
	Room  string `json:"room"`
	Limit int    `json:"limit"`
}

func (a accountAPI) list(c call, in entryQuery) (any, error) {
	if in.Limit == 0 {
		in.Limit = defaultListLimit
	}
	if in.Limit < 0 || in.Limit > catalog.MaxEntries || in.Room != "" && !validName().MatchString(in.Room) {
		return nil, newBadRequest("limit must be at most 10000, and room a room ID")
	}
	var out entryList
	err := a.view(c.Context(), func(tx *store.Tx) error {
		entries, err := catalog.ListAccessible(tx, c.account, in.Room, in.Limit+1)
		out = entryList{Entries: make([]entryView, min(len(entries), in.Limit)), More: len(entries) > in.Limit}
		for i := 0; i < len(out.Entries) && err == nil; i++ {
			out.Entries[i], err = a.describeEntry(tx, c, entries[i])
		}
		return err
	})
	return out, err
}

func (a accountAPI) describeEntry(tx *store.Tx, c call, e catalog.Entry) (v entryView, err error) {
	if e, err = a.states.resolveState(tx, e); err != nil {
		return v, err
	}
	v = entryView{
		ID: e.ID, Owner: e.Owner, Author: e.Author, Created: e.Created, Details: sealedDetails{e.KeyURI, e.Sealed},
		State: e.State, Reason: e.Reason, Notes: e.Notes, Seconds: e.Duration.Seconds(), Bytes: e.Bytes,
	}
	if e.Owner != c.account { // a room's ID admits to its meetings
		return v, nil
	}
	if v.Room = e.Room; v.State != catalog.StateRecording && v.Reason != reasonFilesMissing {
		v.ArchiveURL = a.formatLink(e.Room, e.Recording, admin.RecordingArchive, c.account, newSignIn(c.lineage))
	}
	if _, v.Posted, err = catalog.FindPost(tx, e.ID); err != nil {
		return v, err
	}
	v.SharedWith, err = catalog.ListShares(tx, e.ID)
	return v, err
}

type createRequest struct {
	Room    string        `json:"room"`
	Details sealedDetails `json:"details"`
}

func (a accountAPI) create(c call, in createRequest) (any, error) {
	if !validEntryID().MatchString(c.id) || !validName().MatchString(in.Room) {
		return nil, newBadRequest("the ID must be that of a KMS resource, and room a room ID")
	}
	if err := in.Details.validate(); err != nil {
		return nil, err
	}
	return struct{}{}, a.update(c.Context(), func(tx *store.Tx) error {
		return createEntry(tx, catalog.Entry{ID: c.id, Owner: c.account, Room: in.Room, Created: time.Now(), KeyURI: in.Details.Key, Sealed: in.Details.Data})
	})
}

type renameRequest struct {
	Title   string        `json:"title"` // of a keyless recording
	Details sealedDetails `json:"details"`
}

func (a accountAPI) rename(c call, in renameRequest) (any, error) {
	if c.isKeyless() {
		return keylessAPI{a}.setTitle(c, in.Title)
	}
	if err := in.Details.validate(); err != nil {
		return nil, err
	}
	return a.change(c, "recording.renamed", "", getOwned, func(tx *store.Tx, e catalog.Entry) error {
		return catalog.ReplaceSealed(tx, e.ID, in.Details.Key, in.Details.Data)
	})
}

// delete also takes the ID of a recording that has no entry.
func (a accountAPI) delete(c call, _ struct{}) (any, error) {
	part := c.id
	if !validID().MatchString(part) {
		e, err := a.findEntry(c, getOwned)
		if err != nil {
			return nil, err
		}
		if part, err = a.findAnyPart(c, e.Recording); err != nil {
			return nil, err
		}
	}
	err := a.deleteRecording(c.Context(), part, Event{Detail: causeOwner, Actor: c.account, Remote: c.RemoteAddr})
	if errors.Is(err, errHeld) { // only compliance officers learn of holds
		err = &wire.Error{Code: wire.Forbidden, Message: "your organization does not allow this recording to be deleted"}
	}
	return struct{}{}, err
}

func (a accountAPI) findAnyPart(c call, recording string) (part string, err error) {
	err = a.view(c.Context(), func(tx *store.Tx) error {
		all, err := catalog.GetRecording(tx, recording)
		if parts := all.ListParts(); len(parts) > 0 {
			part = parts[0].ID
		}
		return err
	})
	return part, err
}

type shareRequest struct {
	Account string `json:"account"`
}

func (a accountAPI) share(c call, in shareRequest) (any, error) {
	if !validName().MatchString(in.Account) || in.Account == c.account {
		return nil, newBadRequest("account must be the ID of another user of this organization")
	}
	if _, err := a.findEntry(c, getOwned); err != nil {
		return nil, err
	}
	if exists, err := a.cfg.HasAccount(c.Context(), in.Account); err != nil {
		a.cfg.Log.Warn("account lookup for a share failed", "err", err)
		return nil, newUnavailableError("the identity service is unreachable")
	} else if !exists {
		return nil, newBadRequest("no account has this ID")
	}
	return a.change(c, "recording.shared", in.Account, getOwned, func(tx *store.Tx, e catalog.Entry) error { return catalog.AddShare(tx, e.ID, in.Account) })
}

// unshare also lets an account remove its own access.
func (a accountAPI) unshare(c call, in shareRequest) (any, error) {
	if !validName().MatchString(in.Account) {
		return nil, newBadRequest("account must be the ID of a user")
	}
	get := getOwned
	if in.Account == c.account {
		get = getAccessible
	}
	return a.change(c, "recording.unshared", in.Account, get, func(tx *store.Tx, e catalog.Entry) error { return catalog.RemoveShare(tx, e.ID, in.Account) })
}

func (a accountAPI) offerKey(c call, _ struct{}) (any, error) {
	e, err := a.findEntry(c, getOwnedWithKey)
	if err != nil {
		return nil, err
	}
	if a.cfg.Renderer == nil {
		return nil, newUnavailableError(ErrRendererUnavailable.Error())
	}
	offer, err := a.cfg.Renderer.OfferKey(c.Context(), e.ID, e.Room)
	return offer, convertRendererError(err)
}

func convertRendererError(err error) error {
	if errors.Is(err, ErrRendererUnavailable) {
		return newUnavailableError(err.Error())
	} else if errors.Is(err, ErrBadKey) {
		return newBadRequest("the connector cannot decrypt the file key")
	}
	return err
}

// retryRequest may carry the file key, encrypted to the connector of a KeyOffer.
type retryRequest struct {
	Participant string `json:"participant"`
	Sealed      string `json:"sealed"` // base64url
}

func (a accountAPI) retry(c call, in retryRequest) (any, error) {
	e, err := a.findEntry(c, getOwnedWithKey)
	if err != nil {
		return nil, err
	}
	sealed, err := base64.RawURLEncoding.DecodeString(in.Sealed)
	if err != nil {
		return nil, newBadRequest("sealed must be base64url")
	}
	if len(sealed) > 0 && a.cfg.Renderer != nil {
		connector, stored, err := a.cfg.Renderer.AcceptKey(c.Context(), e.ID, e.Room, in.Participant, sealed)
		if err == nil {
			err = a.Intake.AddConnectorKey(c.Context(), e.ID, e.Room, c.account, connector, stored)
		}
		if err != nil {
			return nil, convertRendererError(err)
		}
	}
	var video catalog.Directory
	if e.State == catalog.StateReady {
		if err := a.view(c.Context(), func(tx *store.Tx) (err error) {
			video, err = catalog.GetDirectory(tx, e.Video)
			return err
		}); err != nil {
			return nil, err
		}
	}
	gone := video.ID != "" && (!video.HasCopy(a.cfg.Bucket != nil) || a.isVideoGone(c.Request, video))
	defer a.Intake.Wake()
	return a.change(c, "recording.retried", "", getOwned, func(tx *store.Tx, e catalog.Entry) error {
		all, err := catalog.GetRecording(tx, e.Recording)
		if err != nil {
			return err
		}
		if a.states.findMissingFiles(e, all) == reasonFilesMissing {
			return fmt.Errorf("%w: the files of the recording are missing", admin.ErrRefused)
		}
		if e.State == catalog.StateFailed || e.State == catalog.StatePreparing && e.Reason != "" || gone && e.State == catalog.StateReady && e.Video == video.ID {
			return catalog.Requeue(tx, e.ID, time.Now())
		}
		return nil
	})
}

// playbackTicket authorizes the range requests for one video, which then need no DPoP proof. Each
// of them still checks the account's access.
type playbackTicket struct {
	Entry, Account, Video string
	Expires               int64
	Credential            credential.Credential
}

type openRequest struct {
	Download bool `json:"download"`
}

type openResponse struct {
	Ticket string `json:"ticket"`
	Bytes  int64  `json:"bytes"`
}

func (a accountAPI) open(c call, in openRequest) (any, error) {
	if c.isKeyless() {
		return keylessAPI{a}.openVideo(c, in)
	}
	e, err := a.findEntry(c, a.getPlayable)
	if err != nil {
		return nil, err
	}
	if e.State != catalog.StateReady {
		return nil, errNoVideo
	}
	return a.issueTicket(c, in, e, playbackTicketLife), nil
}

// issueTicket also reports the playback or the download.
func (a accountAPI) issueTicket(c call, in openRequest, e catalog.Entry, life time.Duration) openResponse {
	event := Event{Name: "recording.played", Room: e.Room, Recording: e.Recording, Actor: c.account, Remote: c.RemoteAddr}
	if in.Download {
		event.Name, event.Detail = "recording.downloaded", admin.RecordingVideo
	}
	a.cfg.Audit(event)
	a.counters.playbacks.Add(1)
	text, _ := json.Marshal(playbackTicket{c.id, c.account, e.Video, time.Now().Add(life).Unix(), newSignIn(c.lineage)}) // cannot fail
	return openResponse{a.signer.SignDocument(playbackTicketKind, text), e.Bytes}
}

func (a accountAPI) serveRange(w http.ResponseWriter, r *http.Request) {
	locate := a.locateVideo
	if validID().MatchString(r.PathValue("id")) {
		locate = keylessAPI{a}.locateFile
	}
	serve, err := locate(r)
	if err != nil {
		a.counters.refusals.Add(1)
		hostapi.WriteError(w, a.cfg.Log, err)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	serve(goneWriter{w}, r)
}

func (a accountAPI) verifyTicket(r *http.Request, signed string) (t playbackTicket, err error) {
	text, err := a.signer.Verifier().VerifyDocument(playbackTicketKind, signed)
	if err != nil || json.Unmarshal(text, &t) != nil || t.Entry != r.PathValue("id") || time.Now().Unix() > t.Expires {
		return t, &wire.Error{Code: wire.Unauthorized, Message: "the ticket is invalid or has expired", Hint: "open the recording again"}
	}
	return t, a.cfg.Credentials.Check(r.Context(), "", t.Credential)
}

func (a accountAPI) locateVideo(r *http.Request) (http.HandlerFunc, error) {
	t, err := a.verifyTicket(r, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	if err != nil {
		return nil, err
	}
	budget.Release(r.Context())
	var d catalog.Directory
	err = a.view(r.Context(), func(tx *store.Tx) error {
		e, err := a.getPlayable(tx, call{Request: r, account: t.Account, id: t.Entry})
		if err != nil {
			return err
		}
		if e.Video != t.Video {
			return errReplaced
		}
		d, err = catalog.GetDirectory(tx, e.Video)
		return err
	})
	return a.sendVideo(d), err
}

// sendVideo returns the handler for an encrypted video, on whichever node it is.
func (a accountAPI) sendVideo(d catalog.Directory) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if a.readsLocally(d) {
			a.storage.serveFile(w, r, d.ID, encryptedVideoName, binaryType)
		} else {
			a.peers.proxyVideo(w, r, Part{ID: d.ID, Node: d.Node}, "encrypted")
		}
	}
}
