package library

import (
	"errors"
	"io/fs"
	"net/http"

	"github.com/sotto-edge/sotto/feature/recording/catalog"
)

// readsLocally reports whether this node reads a directory from its disk or the bucket, and not from
// another node.
func (l *Library) readsLocally(d catalog.Directory) bool {
	return d.Node == l.cfg.Node || l.cfg.Cluster == nil || d.InBucket && l.cfg.Bucket != nil
}

// isVideoGone asks the storage, because the catalog does not learn of objects that leave the bucket.
// A storage that does not answer has not lost the video.
func (a accountAPI) isVideoGone(r *http.Request, d catalog.Directory) bool {
	if a.readsLocally(d) {
		f, _, err := a.storage.openFile(r.Context(), d.ID, encryptedVideoName)
		if err == nil {
			_ = f.Close() // nothing was written
		}
		return errors.Is(err, fs.ErrNotExist)
	}
	head := &http.Request{Method: http.MethodHead}
	resp, err := a.peers.requestVideo(head.WithContext(r.Context()), Part{ID: d.ID, Node: d.Node}, "encrypted")
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusNotFound
}

// goneWriter responds with 410 instead of 404, which to a player means that the entry is gone.
type goneWriter struct{ http.ResponseWriter }

func (w goneWriter) WriteHeader(status int) {
	if status == http.StatusNotFound {
		status = http.StatusGone
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap serves http.ResponseController.
func (w goneWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
