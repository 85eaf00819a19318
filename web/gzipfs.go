package web

import (
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

const gzipSuffix = ".gz"

// gzipFS presents each file NAME.gz of a file system as NAME, and decompresses it while it is read.
// Other files are unchanged. All must implement io.ReaderAt and io.Seeker.
type gzipFS struct{ stored fs.FS }

// Open implements fs.FS.
func (g gzipFS) Open(name string) (fs.File, error) {
	if !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrInvalid}
	}
	if info, err := fs.Stat(g.stored, name); err == nil && info.IsDir() {
		entries, err := g.listDir(name)
		if err != nil {
			return nil, err
		}
		return &gzipDir{info: info, entries: entries}, nil
	}
	file, err := g.openFile(name)
	if errors.Is(err, fs.ErrNotExist) && !strings.HasSuffix(name, gzipSuffix) {
		return g.stored.Open(name)
	} else if err != nil {
		return nil, err
	}
	return file, nil
}

func (g gzipFS) openFile(name string) (*gzipFile, error) {
	f, err := g.stored.Open(name + gzipSuffix)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	info, err := f.Stat() // f is in memory, and needs no Close
	content, ok := f.(io.ReaderAt)
	if err != nil || !ok {
		return nil, &fs.PathError{Op: "open", Path: name, Err: errors.Join(errors.ErrUnsupported, err)}
	}
	var size [4]byte // ISIZE (RFC 1952 §2.3.1)
	if _, err := io.ReadFull(io.NewSectionReader(content, max(info.Size()-4, 0), 4), size[:]); err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return &gzipFile{info: gzipInfo{info, int64(binary.LittleEndian.Uint32(size[:]))}, content: content}, nil
}

func (g gzipFS) listDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(g.stored, name)
	if err != nil {
		return nil, err
	}
	for i, entry := range entries {
		if entry.IsDir() || !strings.HasSuffix(entry.Name(), gzipSuffix) {
			continue
		}
		file, err := g.openFile(path.Join(name, strings.TrimSuffix(entry.Name(), gzipSuffix)))
		if err != nil {
			return nil, err
		}
		entries[i] = fs.FileInfoToDirEntry(file.info)
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, nil
}

// gzipInfo describes the decompressed content of a file.
type gzipInfo struct {
	fs.FileInfo // of the compressed file
	size        int64
}

func (i gzipInfo) Name() string { return strings.TrimSuffix(i.FileInfo.Name(), gzipSuffix) }
func (i gzipInfo) Size() int64  { return i.size }

// gzipFile is an open file. Seeking is free, but a read before the previous one decompresses from the start.
type gzipFile struct {
	info     gzipInfo
	content  io.ReaderAt
	offset   int64        // of the next Read
	stream   *gzip.Reader // nil before the first Read
	streamed int64        // the bytes that stream has returned
}

func (f *gzipFile) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f *gzipFile) Close() error               { return nil }

// reopen returns the same file with an offset of its own.
func (f *gzipFile) reopen() *gzipFile { return &gzipFile{info: f.info, content: f.content} }

// openCompressed returns the file's bytes in the gzip format.
func (f *gzipFile) openCompressed() *io.SectionReader {
	return io.NewSectionReader(f.content, 0, f.info.FileInfo.Size())
}

func (f *gzipFile) Read(p []byte) (int, error) {
	if f.offset >= f.info.size {
		return 0, io.EOF
	}
	if f.stream == nil || f.offset < f.streamed {
		stream, err := gzip.NewReader(f.openCompressed())
		if err != nil {
			return 0, err
		}
		f.stream, f.streamed = stream, 0
	}
	skipped, err := io.CopyN(io.Discard, f.stream, f.offset-f.streamed)
	f.streamed += skipped
	if err != nil {
		return 0, err
	}
	n, err := f.stream.Read(p)
	f.offset += int64(n)
	f.streamed = f.offset
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil // like other files, it reports the end with the next call
	}
	return n, err
}

func (f *gzipFile) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 {
		return 0, fs.ErrInvalid
	}
	other := f.reopen()
	other.offset = offset
	n, err := io.ReadFull(other, p)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = io.EOF
	}
	return n, err
}

func (f *gzipFile) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += f.offset
	case io.SeekEnd:
		offset += f.info.size
	}
	if offset < 0 {
		return 0, fs.ErrInvalid
	}
	f.offset = offset
	return offset, nil
}

// gzipDir is an open directory.
type gzipDir struct {
	info    fs.FileInfo
	entries []fs.DirEntry // not yet read
}

func (d *gzipDir) Stat() (fs.FileInfo, error) { return d.info, nil }
func (d *gzipDir) Close() error               { return nil }

func (d *gzipDir) Read([]byte) (int, error) {
	return 0, &fs.PathError{Op: "read", Path: d.info.Name(), Err: fs.ErrInvalid}
}

func (d *gzipDir) ReadDir(n int) ([]fs.DirEntry, error) {
	if n > 0 && len(d.entries) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(d.entries) {
		n = len(d.entries)
	}
	entries := d.entries[:n:n]
	d.entries = d.entries[n:]
	return entries, nil
}
