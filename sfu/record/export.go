package record

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/sfu/record/internal/container"
)

var exportSources = map[frame.Source]string{
	frame.Microphone: "microphone", frame.Camera: "camera", frame.Screen: "screen", frame.ScreenAudio: "screen-audio",
}

// Export decrypts the end-to-end encrypted recording in the directory src into the new directory
// dst, as the files and the manifest of an unencrypted recording. The epochs must be in ascending
// order. A frame that does not decrypt, or that another participant or source sent than its
// track's, is left out and counted.
func Export(src, dst string, epochs []frame.Epoch) (Manifest, error) {
	m, err := ReadManifest(src)
	if err != nil {
		return m, err
	}
	root, err := os.OpenRoot(src) // the manifest names the files
	if err != nil {
		return m, fmt.Errorf("record: %w", err)
	}
	defer root.Close()
	if err := os.Mkdir(dst, 0o700); err != nil {
		return m, fmt.Errorf("record: %w", err)
	}
	for _, entry := range m.Tracks {
		if entry == nil {
			return m, errors.New("record: manifest: null track")
		}
		t := trackExport{entry: entry, dst: dst}
		if err := t.convertFiles(root, epochs); err != nil {
			return m, fmt.Errorf("record: export track %d: %w", entry.Number, err)
		}
	}
	m.Encrypted = false
	return m, writeManifest(dst, &m)
}

// trackExport decrypts the files of one track and updates its manifest entry.
type trackExport struct {
	entry *TrackEntry
	dst   string
	sink  *appender // replaces dst; see DecryptFile
	// A KID holds the epoch modulo 256, so each 256 epochs have a ring. The first is the one that
	// decrypted the latest frame.
	rings []*frame.KeyRing
}

func (t *trackExport) addEpochs(epochs []frame.Epoch) error {
	for i, e := range epochs {
		if i == 0 || e.Number>>8 != epochs[i-1].Number>>8 {
			t.rings = append(t.rings, new(frame.KeyRing))
		}
		if err := t.rings[len(t.rings)-1].AddEpoch(e); err != nil {
			return err
		}
	}
	return nil
}

func (t *trackExport) convertFiles(src *os.Root, epochs []frame.Epoch) error {
	if err := t.addEpochs(epochs); err != nil {
		return err
	}
	files := t.entry.Files
	t.entry.Files = []*FileEntry{}
	for _, in := range files {
		if in == nil || in.Format != FormatRTPDump {
			return errors.New("a file is not in the rtpdump format")
		}
		dump, err := src.Open(in.Name)
		if err == nil {
			err = errors.Join(t.convertFile(in, dump), dump.Close())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", in.Name, err)
		}
	}
	return nil
}

func (t *trackExport) decryptFrame(codec rtp.Codec, ciphertext []byte) ([]byte, bool) {
	for i, ring := range t.rings {
		plaintext, origin, err := ring.Decrypt(codec, ciphertext)
		if err == nil && origin.Participant == t.entry.Participant && exportSources[origin.Source] == t.entry.Source {
			t.rings[0], t.rings[i] = ring, t.rings[0]
			return plaintext, true
		}
	}
	t.entry.Undecrypted++
	return nil, false
}

// createFile returns the writer of a decrypted file, whose name it stores in out.
func (t *trackExport) createFile(codec rtp.Codec, out *FileEntry, decrypt container.DecryptFunc) (file, error) {
	d := &disk{dir: t.dst, sink: t.sink}
	if codec == rtp.Opus {
		out.Name, out.Format = fileStem(t.entry.Number, "audio", len(t.entry.Files))+".ogg", FormatOgg
		return asFile(newSound(d, out.Name, uint32(t.entry.Number)))
	}
	name := func(extension string) string {
		return fileStem(t.entry.Number, "video", len(t.entry.Files)) + extension
	}
	video := newPictures(d, codec, out, name, func(from, to int64) {
		put(&t.entry.Gaps, Gap{Span: Span{AtSeconds: out.OffsetSeconds + seconds(from), Seconds: seconds(to - from)}, Reason: GapLoss}, &t.entry.Omitted)
	})
	if video.stream.Decrypt = decrypt; t.sink == nil {
		video.camera = newCameraFiles(t.entry)
	}
	return video, nil
}

func (t *trackExport) convertFile(in *FileEntry, dump io.Reader) error {
	codec := rtp.ParseCodec(in.Codec)
	if codec == rtp.Unknown || codec == rtp.RED {
		t.entry.Undecrypted++ // RED that the node could not unpack
		return nil
	}
	decrypt := func(ciphertext []byte) ([]byte, bool) { return t.decryptFrame(codec, ciphertext) }
	out := &FileEntry{Codec: in.Codec, OffsetSeconds: in.OffsetSeconds}
	f, err := t.createFile(codec, out, decrypt)
	if err != nil {
		return err
	}
	var last rtp.Header
	var number int64
	err = container.ReadDump(dump, func(at int64, data []byte) error {
		var h rtp.Header
		if !h.Parse(data) || rtp.PaddingLen(data, &h) < 0 {
			t.entry.Malformed++
			return nil
		}
		p := packet{
			codec: codec, ts: h.Timestamp, marker: h.Marker, turned: h.SSRC != last.SSRC,
			data: data, from: h.HeaderLen, to: len(data) - rtp.PaddingLen(data, &h),
		}
		if number++; !p.turned {
			number += int64(h.SequenceNumber - last.SequenceNumber - 1) // the packets are in order
		}
		p.number, last = number, h
		if codec == rtp.Opus && p.to > p.from {
			var ok bool
			if p.data, ok = decrypt(p.payload()); !ok {
				return nil
			}
			p.from, p.to = 0, len(p.data)
		}
		return f.write(&p, at)
	})
	if err := errors.Join(err, f.finish()); err != nil {
		return err
	}
	if video, ok := f.(*pictures); ok {
		out = video.entry // without a key frame it has no name
	}
	describeFile(f, out)
	listFile(t.entry, out)
	return nil
}
