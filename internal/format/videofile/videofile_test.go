package videofile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var testKey = bytes.Repeat([]byte{7}, KeyBytes)

func encodeMP4(t testing.TB, output ...string) []byte {
	suite.SkipIfShort(t)
	return must.Get(exec.Command(suite.RequireTool(t, "ffmpeg"), slices.Concat([]string{
		"-v", "error", "-f", "lavfi", "-i", "testsrc=s=32x32:r=25:d=7", "-f", "lavfi", "-i", "sine=d=7:r=8000", "-pix_fmt", "yuv420p", "-g", "50", "-sc_threshold", "0",
	}, output, []string{"pipe:1"})...).Output())(t)
}

func encrypt(mp4 []byte, writeBytes int) ([]byte, error) {
	var file bytes.Buffer
	w, err := NewWriter(&file, testKey)
	for piece := range slices.Chunk(mp4, writeBytes) {
		if err == nil {
			_, err = w.Write(piece)
		}
	}
	if err == nil {
		err = w.Finish(7 * time.Second)
	}
	return file.Bytes(), err
}

// splitSegments returns the segments of a file and their start times. The last piece is the index.
func splitSegments(t *testing.T, file []byte) (pieces [][]byte, startsMs []uint32) {
	index, _, err := readIndex(must.Get(newAEAD(testKey))(t), bytes.NewReader(file), int64(len(file)))
	must.Succeed(t, err)
	for entry := range slices.Chunk(index[indexHeadBytes:], indexEntryBytes) {
		length := binary.BigEndian.Uint32(entry) + overheadBytes
		pieces, startsMs, file = append(pieces, file[:length]), append(startsMs, binary.BigEndian.Uint32(entry[4:])), file[length:]
	}
	return append(pieces, file), startsMs
}

func TestRoundTrip(t *testing.T) {
	mp4 := encodeMP4(t, FFmpegOutput...)
	for _, writeBytes := range []int{1, 1000, len(mp4)} {
		file := must.Get(encrypt(mp4, writeBytes))(t)
		var plaintext bytes.Buffer
		if duration, err := Decrypt(&plaintext, bytes.NewReader(file), int64(len(file)), testKey); err != nil || duration != 7*time.Second || !bytes.Equal(plaintext.Bytes(), mp4) {
			t.Errorf("writes of %d bytes: %v, %v", writeBytes, duration, err)
		}
		_, starts := splitSegments(t, file)
		if !slices.EqualFunc(starts, []uint32{0, 0, 2000, 4000, 6000, 7000}, func(got, want uint32) bool { return got >= want && got < want+100 }) {
			t.Errorf("starts: %v", starts)
		}
		if bytes.Contains(file, []byte("moof")) {
			t.Error("the file has plaintext")
		}
	}
}

func TestModificationsAreDetected(t *testing.T) {
	mp4 := encodeMP4(t, FFmpegOutput...)
	file := must.Get(encrypt(mp4, 4096))(t)
	s, _ := splitSegments(t, file)
	again, _ := splitSegments(t, must.Get(encrypt(mp4, 4096))(t))
	flipped := slices.Clone(file)
	flipped[len(file)/2] ^= 1
	for name, modified := range map[string][]byte{
		"empty": nil, "bit flipped": flipped, "truncated": file[:len(file)-1], "without its index": slices.Concat(s[:6]...),
		"segment removed":             slices.Concat(s[0], s[1], s[2], s[3], s[5], s[6]),
		"segment added":               slices.Concat(s[0], s[1], s[2], s[3], s[4], s[5], s[5], s[6]),
		"reordered":                   slices.Concat(s[0], s[2], s[1], s[3], s[4], s[5], s[6]),
		"segment of another run":      slices.Concat(s[0], again[1], s[2], s[3], s[4], s[5], s[6]),
		"index of another run":        slices.Concat(s[0], s[1], s[2], s[3], s[4], s[5], again[6]),
		"segment instead of an index": binary.BigEndian.AppendUint32(slices.Clone(s[0]), uint32(len(s[0]))),
	} {
		if _, err := Decrypt(io.Discard, bytes.NewReader(modified), int64(len(modified)), testKey); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Decrypt(io.Discard, bytes.NewReader(file), int64(len(file)), make([]byte, KeyBytes)); !errors.Is(err, ErrDamaged) {
		t.Errorf("another key: %v", err)
	}
}

func TestOtherInputIsRefused(t *testing.T) {
	mp4 := encodeMP4(t, FFmpegOutput...)
	for name, input := range map[string][]byte{"empty": nil, "cut short": mp4[:len(mp4)/2], "twice": slices.Concat(mp4, mp4), "Matroska": encodeMP4(t, "-f", "matroska")} {
		if _, err := encrypt(input, 4096); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func FuzzWriter(f *testing.F) {
	f.Add(encodeMP4(f, append([]string{"-t", "0.1"}, FFmpegOutput...)...))
	f.Fuzz(func(t *testing.T, input []byte) {
		_, _ = Decrypt(io.Discard, bytes.NewReader(input), int64(len(input)), testKey) // it must not panic
		file, err := encrypt(input, 100)
		if err != nil {
			return
		}
		var plaintext bytes.Buffer
		if _, err := Decrypt(&plaintext, bytes.NewReader(file), int64(len(file)), testKey); err != nil || !bytes.Equal(plaintext.Bytes(), input) {
			t.Errorf("the input does not come back: %v", err)
		}
	})
}
