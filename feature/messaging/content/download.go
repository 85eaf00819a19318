package content

import (
	"context"
	"errors"
	"io"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/files"
)

// ErrFileGone is the error of a file that the appliance no longer stores.
var ErrFileGone = errors.New("content: the file is no longer stored")

// ListFiles returns the attachments that clients show: the first well-formed ones.
func ListFiles(m envelope.Message) (valid []envelope.File) {
	for _, f := range m.Files[:min(len(m.Files), wire.MaxFiles)] {
		if f.Valid() {
			valid = append(valid, f)
		}
	}
	return valid
}

// Download writes the plaintext of a file. Repeating it does not help after ErrFileGone or
// ErrUnreadable.
func Download(ctx context.Context, env Env, space string, file envelope.Blob, w io.Writer) error {
	for index := range wire.CountChunks(file.Size) {
		data, err := files.ReadChunk.Call(ctx, env.Core, wire.ChunkRef{Space: space, File: file.ID, Index: index})
		if contentlink.HasCode(err, wire.CodeNotFound) {
			return ErrFileGone
		} else if err != nil {
			return err
		}
		if data, err = file.OpenChunk(index, data); err != nil {
			return ErrUnreadable
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
	}
	return nil
}
