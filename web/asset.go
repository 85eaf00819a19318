package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"sync"
	"time"
)

// asset is one file of the build. One that is not stored compressed is compressed on first use.
type asset struct {
	open           func() io.ReadSeeker
	openCompressed func() *io.SectionReader
	digest         func() string // of the compressed bytes, computed on first use
	kind           string
}

func newAsset(files gzipFS, name string) (asset, error) {
	file, err := files.Open(name) // it is in memory, and needs no Close
	if err != nil {
		return asset{}, err
	}
	a := asset{kind: contentType(name)}
	if stored, ok := file.(*gzipFile); ok {
		a.open, a.openCompressed = func() io.ReadSeeker { return stored.reopen() }, stored.openCompressed
	} else if a.open, a.openCompressed, err = preparePlainFile(file); err != nil {
		return asset{}, err
	}
	a.digest = sync.OnceValue(func() string {
		sum := sha256.New()
		if _, err := io.Copy(sum, a.openCompressed()); err != nil {
			panic(err) // the file is part of the binary
		}
		return hex.EncodeToString(sum.Sum(nil)[:12])
	})
	return a, nil
}

func preparePlainFile(file fs.File) (open func() io.ReadSeeker, openCompressed func() *io.SectionReader, err error) {
	info, err := file.Stat()
	if err != nil {
		return nil, nil, err
	}
	open = func() io.ReadSeeker { return io.NewSectionReader(file.(io.ReaderAt), 0, info.Size()) }
	compress := sync.OnceValue(func() *bytes.Reader {
		var compressed bytes.Buffer
		w, _ := gzip.NewWriterLevel(&compressed, gzip.BestCompression) // the level is valid
		if _, err := io.Copy(w, open()); err != nil || w.Close() != nil {
			panic(err) // the file is part of the binary
		}
		return bytes.NewReader(bytes.Clone(compressed.Bytes()))
	})
	return open, func() *io.SectionReader { return io.NewSectionReader(compress(), 0, compress().Size()) }, nil
}

func (a asset) serve(w http.ResponseWriter, r *http.Request) {
	content, etag := a.open(), a.digest()
	w.Header().Add("Vary", "Accept-Encoding")
	if takesGzip(r) {
		content, etag = a.openCompressed(), etag+"-gzip" // other bytes (RFC 9110 §8.8.3)
		w.Header().Set("Content-Encoding", "gzip")
	}
	if strings.Contains(r.Header.Get("Range"), ",") {
		// Each of several ranges could decompress the file again, and clients apply Content-Encoding to
		// the whole multipart body. A server may ignore them (RFC 9110 §14.2).
		r = r.Clone(r.Context())
		r.Header.Del("Range")
	}
	w.Header().Set("Content-Type", a.kind)
	w.Header().Set("ETag", `"`+etag+`"`)
	http.ServeContent(w, r, "", time.Time{}, content)
}

// takesGzip reads Accept-Encoding (RFC 9110 §12.5.3) as browsers write it.
func takesGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		name, weight, _ := strings.Cut(coding, ";")
		if strings.TrimSpace(name) == "gzip" {
			weight = strings.TrimSpace(weight)
			return weight == "" || strings.Trim(weight, "q=0.") != ""
		}
	}
	return false
}
