package inbound

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/inboundlink"
	"github.com/sotto-edge/sotto/feature/messaging/mailformat"
	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	"github.com/sotto-edge/sotto/internal/media/thumbnail"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	messageIDLabel = "sotto mail 1"
	maxImagePixels = 25_000_000 // a larger image gets no preview
	// previewTimeout bounds how long the images of one message hold up other mail. The size of an image
	// does not, because a progressive JPEG can have any number of scans.
	previewTimeout = 20 * time.Second
)

// incomingMail is a message that is ready for its recipients.
type incomingMail struct {
	mailformat.Message
	previews []thumbnail.Image // of each file
	digest   []byte            // equal in each delivery attempt
	peer     netip.Addr
	charged  int64 // bytes of mailServer.buffered, beyond those of the raw message
}

// parseMessage charges the buffer for files that exceed the raw message, as uuencode's can many times
// over. The caller releases in.charged.
func (m *mailServer) parseMessage(ctx context.Context, raw []byte, reversePath string) (in incomingMail, err error) {
	if err := m.parsing.Acquire(ctx, 1); err != nil {
		return in, err
	}
	defer m.parsing.Release(1)
	if in.Message, err = mailformat.Parse(raw, reversePath); err != nil {
		return in, err
	}
	var size int
	for _, f := range in.Files {
		size += len(f.Content)
	}
	if in.charged = int64(max(0, size-len(raw))); !m.buffered.TryAcquire(in.charged) {
		return incomingMail{}, mailOutcome(outcomeRateLimited)
	}
	deadline := time.Now().Add(previewTimeout)
	// The content counts too, because some devices repeat their Message-ID.
	hash := sha256.New()
	fmt.Fprintf(hash, "%q %q %q %q", messageIDLabel, cmp.Or(in.Identity, rand.Text()), in.From.Address, in.Text)
	for _, f := range in.Files {
		fmt.Fprintf(hash, " %q %x", f.Name, sha256.Sum256(f.Content))
		in.previews = append(in.previews, renderPreview(f.Content, deadline))
	}
	in.digest = hash.Sum(nil)
	return in, nil
}

// renderPreview returns the zero Image if decoding has not ended by the deadline.
func renderPreview(content []byte, deadline time.Time) thumbnail.Image {
	return thumbnail.Render(io.NewSectionReader(deadlineReader{bytes.NewReader(content), deadline}, 0, int64(len(content))), maxImagePixels, envelope.MaxPreviewBytes)
}

// deadlineReader stops a decoder that takes no context.
type deadlineReader struct {
	source   io.ReaderAt
	deadline time.Time
}

func (r deadlineReader) ReadAt(p []byte, offset int64) (int, error) {
	if time.Now().After(r.deadline) {
		return 0, context.DeadlineExceeded
	}
	return r.source.ReadAt(p, offset)
}

// deriveID is keyed with the address, so that the appliance cannot confirm a guess of the content.
func (in incomingMail) deriveID(c credential) string {
	mac := hmac.New(sha256.New, []byte(c.secret))
	mac.Write(in.digest)
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// lookUpAddress returns the source of an address that can receive mail now.
func (p poster) lookUpAddress(ctx context.Context, c credential) (kmswire.Source, error) {
	// The KMS that holds the key checks its own consent, but during a move it may not be the primary.
	if consented, err := p.account.client.Consented(ctx); err != nil {
		return kmswire.Source{}, err
	} else if !consented {
		return kmswire.Source{}, mailOutcome(outcomeNoConsent)
	}
	source, key, err := p.fetchKey(ctx, c)
	key.Wipe()
	return source, err
}

// postMail stores a message with all its files, or nothing.
func (p poster) postMail(ctx context.Context, c credential, in incomingMail) (err error) {
	source, err := p.lookUpAddress(ctx, c)
	if err != nil {
		return err
	} else if !mailaddress.AllowsSender(source.Senders, in.From.Address) {
		return mailOutcome(outcomeSenderRefused)
	}
	u := uploader{poster: p, peer: in.peer, message: wire.SourceMessage{Space: c.space.String(), Owner: source.Owner, ID: in.deriveID(c)}}
	if stored, err := inboundlink.HasMessage.Call(ctx, p.appliance, u.message); err != nil {
		return err
	} else if stored {
		return mailOutcome(outcomeDuplicate)
	}
	defer u.cancelUnclaimed(ctx)
	content := envelope.Message{Text: in.Text, Username: in.From.String()}
	readContent := func() (envelope.Message, error) { return content, nil }
	for i, f := range in.Files {
		file, err := u.uploadFile(ctx, f, in.previews[i])
		if outcome := classifyMailResult(err); in.TextOnly != "" && (outcome == outcomeFilesRefused || outcome == outcomeQuotaExceeded) {
			content.Text, content.Files = in.TextOnly, nil
			return p.postMessage(ctx, c, wire.SourceMessage{ID: u.message.ID}, readContent)
		} else if err != nil {
			return err
		}
		content.Files = append(content.Files, file)
	}
	return p.postMessage(ctx, c, u.message, readContent)
}

// uploader encrypts the files of one message, and lists them in it.
type uploader struct {
	poster  poster
	peer    netip.Addr
	message wire.SourceMessage
}

func (u *uploader) uploadFile(ctx context.Context, f mailformat.File, preview thumbnail.Image) (file envelope.File, err error) {
	file.Name, file.Type = f.Name, f.Type
	if file.Blob, err = u.uploadBlob(ctx, f.Content); err == nil && preview.JPEG != nil {
		file.Preview = &envelope.Preview{Width: preview.Width, Height: preview.Height}
		file.Preview.Blob, err = u.uploadBlob(ctx, preview.JPEG)
	}
	return file, err
}

func (u *uploader) uploadBlob(ctx context.Context, content []byte) (blob envelope.Blob, err error) {
	random := make([]byte, 16+32)
	rand.Read(random)
	blob = envelope.Blob{ID: hex.EncodeToString(random[:16]), Key: random[16:], Size: int64(len(content))}
	u.message.Files = append(u.message.Files, blob.ID)
	chunk := inboundlink.Chunk{Space: u.message.Space, Owner: u.message.Owner, Peer: u.peer, File: blob.ID, FileSize: blob.Size}
	for ; chunk.Index < wire.CountChunks(blob.Size) && err == nil; chunk.Index++ {
		plaintext := content[chunk.Index*wire.ChunkBytes:][:wire.ChunkSize(blob.Size, chunk.Index)]
		if chunk.Data, err = blob.SealChunk(chunk.Index, plaintext); err == nil {
			_, err = inboundlink.PutChunk.Call(ctx, u.poster.appliance, chunk)
		}
	}
	return blob, err
}

// cancelUnclaimed frees the quota of a failed or repeated delivery.
func (u *uploader) cancelUnclaimed(ctx context.Context) {
	if len(u.message.Files) > 0 {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), kmsTimeout)
		defer cancel()
		_, _ = inboundlink.CancelUploads.Call(ctx, u.poster.appliance, u.message) // otherwise they expire
	}
}
