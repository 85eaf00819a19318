// Package releasetest gives tests a later version of the binary, and a feed that OpenSSH signs.
package releasetest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Renumber links sotto with another major version. It returns the binary and its version.
func Renumber(t testing.TB, major int) (path, renumbered string) {
	t.Helper()
	const module = "github.com/sotto-edge/sotto"
	_, rest, _ := strings.Cut(version.Number(), ".")
	path, renumbered = filepath.Join(t.TempDir(), "sotto"), fmt.Sprint(major, ".", rest)
	build := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w -X "+module+"/internal/version.number="+renumbered, "-o", path, module+"/cmd/sotto")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return path, renumbered
}

// Server serves a directory with a feed.
type Server struct {
	release.Source
	Dir, KeyFile string

	t testing.TB
}

// Start serves an empty directory at an IP address, and creates a signing key.
func Start(t testing.TB, host string) *Server {
	t.Helper()
	suite.SkipIfShort(t)
	suite.RequireTool(t, "ssh-keygen")
	s := &Server{t: t, Dir: t.TempDir(), KeyFile: filepath.Join(t.TempDir(), "key")}
	must.Succeed(t, exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", s.KeyFile).Run())
	s.Keys = []string{strings.TrimSpace(string(must.Get(os.ReadFile(s.KeyFile + ".pub"))(t)))}
	listener := must.Get(net.Listen("tcp", host+":0"))(t)
	s.URL = "http://" + listener.Addr().String() + "/sotto/feed.json"
	server := &http.Server{Handler: http.StripPrefix("/sotto", http.FileServer(http.Dir(s.Dir)))}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return s
}

// TOML returns the section that makes a node follow the feed.
func (s *Server) TOML() string { return fmt.Sprintf("[update]\nfeed = %q\nkeys = %q\n", s.URL, s.Keys) }

// Publish offers a file as the binary of a version.
func (s *Server) Publish(binary, offered string) release.Feed {
	s.t.Helper()
	content := must.Get(os.ReadFile(binary))(s.t)
	var archive bytes.Buffer
	zipped := must.Get(gzip.NewWriterLevel(&archive, gzip.NoCompression))(s.t)
	files := tar.NewWriter(zipped)
	must.Succeed(s.t, files.WriteHeader(&tar.Header{Name: "release/sotto", Mode: 0o755, Size: int64(len(content))}))
	must.Get(files.Write(content))(s.t)
	must.Succeed(s.t, files.Close(), zipped.Close())
	file := release.File{
		Kind: release.Tarball, Arch: runtime.GOARCH, Name: "sotto.tar.gz", Size: int64(archive.Len()), SHA256: fmt.Sprintf("%x", sha256.Sum256(archive.Bytes())),
	}
	s.WriteFile(file.Name, archive.Bytes())
	feed := release.Feed{Version: offered, Published: time.Now(), Expires: time.Now().Add(time.Hour), Files: []release.File{file}}
	s.WriteFeed(feed)
	return feed
}

// WriteFeed signs and serves a feed.
func (s *Server) WriteFeed(feed release.Feed) {
	text := must.Get(json.Marshal(feed))(s.t)
	s.WriteFile("feed.json.sig", s.Sign("sotto-update", text))
	s.WriteFile("feed.json", text)
}

// WriteFile serves a file.
func (s *Server) WriteFile(name string, content []byte) {
	must.Succeed(s.t, os.WriteFile(filepath.Join(s.Dir, name), content, 0o644))
}

// Sign returns a signature by the server's key.
func (s *Server) Sign(namespace string, text []byte) []byte {
	cmd := exec.Command("ssh-keygen", "-q", "-Y", "sign", "-n", namespace, "-f", s.KeyFile)
	cmd.Stdin = bytes.NewReader(text)
	return must.Get(cmd.Output())(s.t)
}
