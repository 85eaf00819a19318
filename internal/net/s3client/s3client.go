// Package s3client sets up the client of an S3-compatible object store. Call [Open].
package s3client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/sotto-edge/sotto/internal/net/egress"
)

// Config names a location in a store and says how to reach it.
type Config struct {
	// URL is https://HOST/BUCKET/PREFIX?region=REGION. The prefix and the region are optional.
	URL         string
	Credentials string            // ID:SECRET
	MaxAttempts int               // of each request
	Transport   http.RoundTripper // default: egress.NewTransport
}

// Location is a prefix in a bucket, with the client of its store.
type Location struct {
	Client         *minio.Client
	Bucket, Prefix string

	transport *trackedTransport
	prober    *minio.Client    // bypasses transport, because a probe's own error is more precise
	markers   *markerTransport // of prober
}

// errURL does not quote the URL, which may contain a password.
var errURL = errors.New("want https://host/bucket or https://host/bucket/prefix")

// Open checks the configuration and creates the client. It makes no request.
func Open(cfg Config) (Location, error) {
	u, err := url.Parse(cfg.URL)
	if err != nil {
		return Location{}, errURL
	}
	bucket, prefix, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	if bucket == "" {
		return Location{}, errURL
	}
	id, secret, _ := strings.Cut(strings.TrimSpace(cfg.Credentials), ":")
	if id == "" || secret == "" {
		return Location{}, errors.New("credentials: want ID:SECRET")
	}
	if cfg.Transport == nil {
		transport := egress.NewTransport(nil)
		transport.ResponseHeaderTimeout = time.Minute
		transport.DisableCompression = true // an object is returned as it is stored
		cfg.Transport = transport
	}
	transport := &trackedTransport{next: cfg.Transport}
	newClient := func(transport http.RoundTripper) (*minio.Client, error) {
		return minio.New(u.Host, &minio.Options{
			Creds: credentials.NewStaticV4(id, secret, ""), Secure: u.Scheme == "https", Region: u.Query().Get("region"),
			Transport: transport, MaxRetries: cfg.MaxAttempts,
		})
	}
	client, err := newClient(transport)
	if err != nil {
		return Location{}, err
	}
	markers := &markerTransport{next: cfg.Transport}
	prober, err := newClient(markers)
	return Location{client, bucket, prefix, transport, prober, markers}, err
}

// RemoveObject deletes the object with a key, which includes the prefix. It succeeds if there is none.
func (l Location) RemoveObject(ctx context.Context, key string) error {
	return removeObject(ctx, l.Client, l.Bucket, key)
}

// removeObject accepts the 404 with which Google Cloud Storage, unlike S3, answers for a missing object.
func removeObject(ctx context.Context, client *minio.Client, bucket, key string) error {
	err := client.RemoveObject(ctx, bucket, key, minio.RemoveObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil
	}
	return err
}
