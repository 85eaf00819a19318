package library

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxTitleLength = 200
	// successorWait is how long a recording that has moved counts as running without its next part.
	successorWait = time.Minute
)

// keylessAPI has the calls of accountAPI that differ for a recording without a file key.
type keylessAPI struct{ accountAPI }

// isKeyless reports whether the call names a part of a recording, and not an entry.
func (c call) isKeyless() bool { return validID().MatchString(c.id) }

// getKeylessAsEntry is getAccessible for a keyless recording. The result has only IDs.
func getKeylessAsEntry(tx *store.Tx, c call) (catalog.Entry, error) {
	k, err := catalog.GetKeyless(tx, c.id)
	if err == nil && !k.IsAccessible(c.account) {
		return catalog.Entry{}, admin.ErrNotFound
	}
	return catalog.Entry{ID: k.ID, Owner: k.Owner, Room: k.Room, Recording: k.ID}, err
}

func (a keylessAPI) setTitle(c call, title string) (any, error) {
	if utf8.RuneCountInString(title) > maxTitleLength || strings.ContainsFunc(title, unicode.IsControl) {
		return nil, newBadRequest("title must have at most 200 characters, and no control characters")
	}
	return a.change(c, "recording.renamed", "", getOwned, func(tx *store.Tx, e catalog.Entry) error {
		return catalog.SetKeylessTitle(tx, e.ID, title)
	})
}

// findPlayable returns a recording to its owner, the accounts that share it and the readers of its post.
func (a keylessAPI) findPlayable(c call) (chain, error) {
	var k catalog.Keyless
	var allowed bool
	if err := a.view(c.Context(), func(tx *store.Tx) (err error) {
		if k, err = catalog.GetKeyless(tx, c.id); err != nil {
			return err
		}
		if allowed = k.IsAccessible(c.account); !allowed && k.Post.Space != "" && a.cfg.CanReadMessage != nil {
			allowed, err = a.cfg.CanReadMessage(tx, c.account, k.Post.Space, k.Post.Message)
		}
		return err
	}); err != nil {
		return nil, err
	}
	if !allowed {
		return nil, admin.ErrNotFound
	}
	return a.findChain(c.Context(), []string{k.Room}, c.id)
}

// videoView has the members of entryView that describe the video.
type videoView struct {
	State   string  `json:"state"`
	Reason  string  `json:"reason,omitempty"`
	Seconds float64 `json:"seconds"`
	Bytes   int64   `json:"bytes"`
}

// describeVideo also has the video made, unless that has been tried.
func (a keylessAPI) describeVideo(c call) (any, error) {
	parts, err := a.findPlayable(c)
	if err != nil {
		return nil, err
	}
	if last := parts.last(); last.Running || last.Moved && time.Since(last.Started.Add(last.Duration)) < successorWait {
		return videoView{State: catalog.StateRecording}, nil
	}
	r := parts.describe()
	switch r.Video.State {
	case videoNone:
		r, err = a.prepareVideo(c.Context(), parts)
	case videoUnavailable:
		r.Video.State = videoFailed
	}
	return videoView{r.Video.State, r.Video.Reason, r.Seconds, r.Video.Bytes}, err
}

// openVideo refuses a video that does not exist yet, and has it made.
func (a keylessAPI) openVideo(c call, in openRequest) (any, error) {
	parts, err := a.findPlayable(c)
	if err != nil {
		return nil, err
	}
	r, err := a.prepareVideo(c.Context(), parts)
	if err != nil {
		return nil, err
	}
	if r.Video.State != videoReady {
		return nil, errNoVideo
	}
	life := ticketLife + time.Duration(r.Seconds)*time.Second // a media element cannot renew it
	return a.issueTicket(c, in, catalog.Entry{Room: r.Room, Recording: r.ID, Video: formatVideoName(len(parts)), Bytes: r.Video.Bytes}, life), nil
}

// locateFile takes the ticket from the URL, because a media element cannot send a header.
func (a keylessAPI) locateFile(r *http.Request) (http.HandlerFunc, error) {
	t, err := a.verifyTicket(r, r.URL.Query().Get("ticket"))
	if err != nil {
		return nil, err
	}
	parts, err := a.findPlayable(call{Request: r, account: t.Account, id: t.Entry})
	if err == nil && t.Video != formatVideoName(len(parts)) {
		err = errReplaced
	}
	return download{a.Library, parts}.serveVideo, err
}

// findAccessibleKeyless returns the recordings that an account owns or shares, by their first part.
func (h hostAPI) findAccessibleKeyless(ctx context.Context, account string, chains []chain) (map[string]catalog.Keyless, error) {
	found := map[string]catalog.Keyless{}
	if account == "" {
		return found, nil
	}
	return found, h.view(ctx, func(tx *store.Tx) error {
		for _, c := range chains {
			if k, err := catalog.GetKeyless(tx, c[0].ID); err != nil && !errors.Is(err, admin.ErrNotFound) {
				return err
			} else if k.IsAccessible(account) {
				found[c[0].ID] = k
			}
		}
		return nil
	})
}

// describeShared omits the room, whose ID admits to its meetings, and the links, which contain it.
func describeShared(c chain) hostRecording {
	view := hostRecording{StoredRecording: c.describe()}
	view.Room, view.Parts, view.Owner = "", nil, ""
	return view
}
