package release

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/egress"
)

const feedTimeout = 20 * time.Second

var errNotFound = errors.New("status 404")

// Source is a feed's URL and the keys that may sign it. Neither the server nor the path to it is trusted.
type Source struct {
	URL  string
	Keys []string
}

// Fetch returns the verified feed. newest is the latest time of publication that the caller has seen.
func (s Source) Fetch(ctx context.Context, newest time.Time) (Feed, error) {
	feed, err := s.fetchSigned(ctx)
	if err == nil {
		err = feed.checkFreshness(newest, time.Now())
	}
	if err != nil {
		return Feed{}, fmt.Errorf("update feed: %w", err)
	}
	return feed, nil
}

func (s Source) fetchSigned(ctx context.Context) (Feed, error) {
	ctx, cancel := context.WithTimeout(ctx, feedTimeout)
	defer cancel()
	client := &http.Client{Transport: egress.NewTransport(nil)}
	defer client.CloseIdleConnections()
	var text, signature bytes.Buffer
	if err := copyURL(ctx, client, &text, s.URL, maxFeedBytes); err != nil {
		return Feed{}, err
	}
	if err := copyURL(ctx, client, &signature, s.URL+".sig", maxFeedBytes); err != nil {
		return Feed{}, err
	}
	if err := verifySignature(text.Bytes(), signature.Bytes(), feedNamespace, s.Keys); err != nil {
		return Feed{}, err
	}
	return parseFeed(text.Bytes())
}

// Download writes the feed's file of a kind to a new file, which remains only if its digest is right.
func (s Source) Download(ctx context.Context, feed Feed, kind, path string) error {
	file, err := feed.findFile(kind)
	if err != nil {
		return err
	}
	address, err := url.JoinPath(s.URL, "..", file.Name)
	if err != nil {
		return err
	}
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	transport, digest := egress.NewTransport(nil), sha256.New()
	transport.DisableKeepAlives = true
	transport.DisableCompression = true // some servers label a .gz file with a Content-Encoding
	err = errors.Join(copyURL(ctx, &http.Client{Transport: transport}, io.MultiWriter(out, digest), address, file.Size), out.Close())
	if err == nil && !strings.EqualFold(hex.EncodeToString(digest.Sum(nil)), file.SHA256) {
		err = fmt.Errorf("%s does not have the signed SHA-256 digest", file.Name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// copyURL writes a response body of at most limit bytes.
func copyURL(ctx context.Context, client *http.Client, w io.Writer, address string, limit int64) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Cache-Control", "no-cache") // a cache could pair a file with an earlier signature
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		var n int64
		if n, err = io.Copy(w, io.LimitReader(response.Body, limit+1)); n > limit {
			err = fmt.Errorf("larger than %d bytes", limit)
		}
	case http.StatusNotFound:
		err = errNotFound
	default:
		err = fmt.Errorf("status %d", response.StatusCode)
	}
	if err != nil {
		return fmt.Errorf("get %s: %w", address, err)
	}
	return nil
}
