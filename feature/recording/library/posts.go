package library

import (
	"errors"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

type postRequest struct {
	Space   string `json:"space"`
	Message string `json:"message"`
}

// postEntry lets the readers of a message fetch the video. The message may be sent afterwards.
func (a accountAPI) postEntry(c call, in postRequest) (any, error) {
	if !validEntryID().MatchString(in.Space) || !validName().MatchString(in.Message) {
		return nil, newBadRequest("space and message must be the IDs of a space and of a message")
	}
	return a.change(c, "recording.shared", "space "+in.Space, getOwned, func(tx *store.Tx, e catalog.Entry) error {
		if c.isKeyless() {
			return catalog.SetKeylessPost(tx, e.ID, catalog.Post(in))
		}
		return catalog.PutPost(tx, e.ID, catalog.Post(in))
	})
}

func (a accountAPI) unpostEntry(c call, _ struct{}) (any, error) {
	if err := updateWithoutCopy(c.Context(), a.Library, func(tx *store.Tx, requireNoCopy func(recording string) error) error {
		e, err := getOwned(tx, c)
		if err != nil {
			return err
		}
		return requireNoCopy(e.Recording)
	}); err != nil {
		return nil, err
	}
	return a.change(c, "recording.unshared", "space", getOwned, func(tx *store.Tx, e catalog.Entry) error {
		if c.isKeyless() {
			return catalog.SetKeylessPost(tx, e.ID, catalog.Post{})
		}
		return catalog.RemovePost(tx, e.ID)
	})
}

func (a accountAPI) describePlayable(c call, _ struct{}) (any, error) {
	if c.isKeyless() {
		return keylessAPI{a}.describeVideo(c)
	}
	var v entryView
	err := a.view(c.Context(), func(tx *store.Tx) error {
		e, err := a.getPlayable(tx, c)
		if err == nil {
			v, err = a.describeEntry(tx, c, e)
		}
		return err
	})
	return v, err
}

// getPlayable is getAccessible that also admits the readers of the entry's post.
func (a accountAPI) getPlayable(tx *store.Tx, c call) (catalog.Entry, error) {
	e, refusal := getAccessible(tx, c)
	if !errors.Is(refusal, admin.ErrNotFound) || a.cfg.CanReadMessage == nil {
		return e, refusal
	}
	post, allowed, err := catalog.FindPost(tx, c.id)
	if allowed {
		allowed, err = a.cfg.CanReadMessage(tx, c.account, post.Space, post.Message)
	}
	if err != nil {
		return e, err
	} else if !allowed {
		return e, refusal
	}
	return catalog.GetEntry(tx, c.id)
}
