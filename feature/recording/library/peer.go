package library

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

// PeerPrefix is the path of PeerHandler on the links between nodes.
const PeerPrefix = "/recordings/"

const peerTimeout = 5 * time.Second

func newUnavailableError(reason string) error {
	return &admin.UnavailableError{Reason: reason, RetryAfter: peerTimeout}
}

// PeerHandler serves this node's parts to the other nodes, which have authorized and audited the request.
func (l *Library) PeerHandler() http.Handler {
	mux := http.NewServeMux()
	handle := func(method, path string, h func(w http.ResponseWriter, r *http.Request, id string)) {
		mux.HandleFunc(method+" "+PeerPrefix+"{id}/"+path, func(w http.ResponseWriter, r *http.Request) {
			if id := r.PathValue("id"); l.cfg.Directory != "" && validID().MatchString(id) {
				h(w, r, id)
			} else {
				http.NotFound(w, r)
			}
		})
	}
	handle(http.MethodGet, "files", peerServer{l}.sendFiles)
	handle(http.MethodGet, "transcript", func(w http.ResponseWriter, r *http.Request, id string) {
		journal := r.URL.Query().Get("journal") == "true"
		if lines, err := readPartTranscript(r.Context(), l, Part{ID: id, Node: l.cfg.Node, InBucket: journal, Journaled: journal}); err != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		} else {
			_ = json.NewEncoder(w).Encode(lines) // the caller may have disconnected
		}
	})
	handle(http.MethodPost, "export", peerServer{l}.acceptExport)
	handle(http.MethodGet, "video/{parts}", func(w http.ResponseWriter, r *http.Request, id string) {
		parts, _ := strconv.Atoi(r.PathValue("parts")) // no video has 0
		l.storage.serveFile(w, r, id, formatVideoName(parts), "video/mp4")
	})
	mux.HandleFunc("GET "+PeerPrefix+"{id}/encrypted", func(w http.ResponseWriter, r *http.Request) {
		if id := r.PathValue("id"); validVideoID().MatchString(id) {
			l.storage.serveFile(w, r, id, encryptedVideoName, binaryType)
		} else {
			http.NotFound(w, r)
		}
	})
	return mux
}

// peerClient calls the PeerHandler of other nodes.
type peerClient struct{ cluster Cluster }

func formatPeerURL(p Part, path string) string { return "http://node" + PeerPrefix + p.ID + "/" + path }

func (pc peerClient) newRPCClient(p Part) rpc.Client {
	return rpc.Client{Send: pc.cluster.Transport(p.Node).RoundTrip, Timeout: peerTimeout}
}

// requestVideo repeats a client's request for a video at the node that stores it.
func (pc peerClient) requestVideo(r *http.Request, last Part, path string) (*http.Response, error) {
	out, err := http.NewRequestWithContext(r.Context(), r.Method, formatPeerURL(last, path), nil)
	if err != nil {
		return nil, err
	}
	copyHeader(out.Header, r.Header, "Range", "If-Range")
	return pc.cluster.Transport(last.Node).RoundTrip(out)
}

func copyHeader(to, from http.Header, names ...string) {
	for _, name := range names {
		if value := from.Get(name); value != "" {
			to.Set(name, value)
		}
	}
}

// peerServer answers the other nodes.
type peerServer struct{ *Library }

func (l peerServer) sendFiles(w http.ResponseWriter, r *http.Request, id string) {
	archive := tar.NewWriter(w)
	err := l.readFiles(r.Context(), Part{ID: id, Node: l.cfg.Node}, func(name string, size int64, content io.Reader) error {
		err := archive.WriteHeader(&tar.Header{Name: name, Size: size})
		if err == nil {
			_, err = io.Copy(archive, content)
		}
		return err
	})
	if err != nil || archive.Close() != nil {
		panic(http.ErrAbortHandler)
	}
}

func (pc peerClient) fetchFiles(ctx context.Context, p Part, visit visitFunc) error {
	body, err := pc.newRPCClient(p).Open(ctx, http.MethodGet, formatPeerURL(p, "files"), nil)
	if err != nil {
		return fmt.Errorf("node %s: %w", p.Node, err)
	}
	defer body.Close()
	for archive := tar.NewReader(body); ; {
		h, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("node %s: %w", p.Node, err)
		case !filepath.IsLocal(h.Name) || filepath.Base(h.Name) != h.Name:
			return fmt.Errorf("node %s: invalid file name %q", p.Node, h.Name)
		}
		if err := visit(h.Name, h.Size, archive); err != nil {
			return err
		}
	}
}

func (pc peerClient) requestExport(ctx context.Context, c chain) error {
	err := pc.newRPCClient(c.last()).Call(ctx, http.MethodPost, formatPeerURL(c.last(), "export"), c, nil)
	if _, refused := errors.AsType[*rpc.StatusError](err); refused {
		return newUnavailableError("the node that stores the recording cannot prepare a video now")
	} else if err != nil {
		return newUnavailableError("the node that stores the recording is unreachable")
	}
	return nil
}

func (l peerServer) acceptExport(w http.ResponseWriter, r *http.Request, _ string) {
	var c chain
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&c)
	if err != nil || len(c) == 0 || c.last().Node != l.cfg.Node || slices.ContainsFunc(c, func(p Part) bool { return !validID().MatchString(p.ID) }) {
		w.WriteHeader(http.StatusBadRequest)
	} else if l.exporter.enqueue(c) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

func (pc peerClient) proxyVideo(w http.ResponseWriter, r *http.Request, last Part, path string) {
	resp, err := pc.requestVideo(r, last, path)
	if err != nil {
		http.Error(w, "the node that stores the recording is unreachable", http.StatusServiceUnavailable)
		return
	}
	defer resp.Body.Close()
	copyHeader(w.Header(), resp.Header, "Content-Type", "Content-Length", "Content-Range", "Accept-Ranges", "Last-Modified")
	w.WriteHeader(resp.StatusCode)
	if _, err := io.Copy(w, resp.Body); err != nil {
		panic(http.ErrAbortHandler)
	}
}
