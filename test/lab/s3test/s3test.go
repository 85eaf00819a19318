// Package s3test runs SeaweedFS as an S3 service, by default on loopback. Call [Start].
package s3test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	bucket, keyID, keySecret = "sotto", "test-id", "test-secret"
	// Credentials are the ID:SECRET of the only access key.
	Credentials = keyID + ":" + keySecret
)

// Service is a running S3 service with one bucket.
type Service struct {
	URL    string // of the bucket
	client *minio.Client
}

// Start runs the service until the end of the test, or skips the test if SeaweedFS is not installed.
func Start(t *testing.T) *Service {
	t.Helper()
	suite.SkipIfShort(t)
	return StartAt(t, netip.MustParseAddr("127.0.0.1"), func(f func()) { f() }, "", "")
}

// StartAt is Start at another address. enter runs a function in the network namespace that has it.
// Beyond loopback Sotto requires HTTPS: pass a certificate, which the nodes trust through SSL_CERT_FILE.
func StartAt(t *testing.T, addr netip.Addr, enter func(func()), certFile, keyFile string) *Service {
	t.Helper()
	weed, dir := suite.RequireTool(t, "weed"), t.TempDir()
	identities := fmt.Sprintf(`{"identities":[{"name":"test","credentials":[{"accessKey":%q,"secretKey":%q}],"actions":["Admin","Read","Write","List"]}]}`, keyID, keySecret)
	if err := os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600); err != nil {
		t.Fatal(err)
	}
	ports := findPorts(t, 9)
	args := []string{
		"server", "-dir=" + dir, "-ip=" + addr.String(), "-ip.bind=" + addr.String(), "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=100",
		"-s3", "-s3.config=" + filepath.Join(dir, "s3.json"), "-s3.port.iceberg=0",
	}
	for i, server := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", server, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", server, ports[2*i+1]))
	}
	url := fmt.Sprintf("http://%s:%d/%s", addr, ports[0], bucket)
	if certFile != "" {
		url = fmt.Sprintf("https://%s:%d/%s", addr, ports[8], bucket)
		args = append(args, fmt.Sprint("-s3.port.https=", ports[8]), "-s3.cert.file="+certFile, "-s3.key.file="+keyFile)
	}
	var log strings.Builder
	process := exec.Command(weed, args...)
	process.Dir, process.Stdout, process.Stderr = dir, &log, &log
	var err error
	if enter(func() { err = process.Start() }); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = process.Process.Kill() // it may have ended already
		_ = process.Wait()
		if t.Failed() {
			t.Log(log.String()[max(0, log.Len()-2000):])
		}
	})
	host := fmt.Sprintf("%s:%d", addr, ports[0])
	client, err := minio.New(host, &minio.Options{Creds: credentials.NewStaticV4(keyID, keySecret, ""), MaxRetries: 1})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for {
		if err = client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}); err == nil {
			return &Service{url, client}
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			t.Fatalf("SeaweedFS has not started: %v", err)
		}
	}
}

func findPorts(t *testing.T, count int) (ports []int) {
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		ports = append(ports, listener.Addr().(*net.TCPAddr).Port)
	}
	return ports
}

// List returns the keys of the objects with a prefix.
func (s *Service) List(t *testing.T, prefix string) (keys []string) {
	t.Helper()
	for object := range s.client.ListObjectsIter(t.Context(), bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if object.Err != nil {
			t.Fatal(object.Err)
		}
		if !strings.HasSuffix(object.Key, ".sotto-probe") { // it exists during a health check
			keys = append(keys, object.Key)
		}
	}
	return keys
}

// Remove removes an object.
func (s *Service) Remove(t *testing.T, key string) {
	t.Helper()
	if err := s.client.RemoveObject(t.Context(), bucket, key, minio.RemoveObjectOptions{}); err != nil {
		t.Fatal(err)
	}
}
