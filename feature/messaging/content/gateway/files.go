package gateway

import (
	"bytes"
	"context"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/httpapi"
)

// An upload is held in memory, so that its plaintext never reaches a disk.
const (
	maxUploadBytes = 32 << 20
	maxUploads     = 8
)

// File is an attachment of a message.
type File struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Type string `json:"type"`
	Size int64  `json:"size"`
}

type upload struct {
	InSpace
	Name   string `query:"name" required:"true" minLength:"1" maxLength:"255"`
	Text   string `query:"text" maxLength:"4000"`
	Thread int64  `query:"thread" minimum:"0"`

	request *http.Request
}

// Resolve implements huma.Resolver. It keeps the request, whose body is read once there is room for it.
func (u *upload) Resolve(ctx huma.Context) []error {
	u.request, _ = humago.Unwrap(ctx)
	return nil
}

func (u *upload) send(ctx context.Context, space *messaging.Space) (*body[Message], error) {
	var content []byte
	var err error
	if u.request.ContentLength <= maxUploadBytes {
		if content, err = io.ReadAll(io.LimitReader(u.request.Body, maxUploadBytes+1)); err != nil {
			return nil, wire.Errorf(wire.CodeBadRequest, "the body is incomplete")
		}
	}
	if max(u.request.ContentLength, int64(len(content))) > maxUploadBytes {
		return nil, wire.Errorf(wire.CodeTooLarge, "the gateway accepts files of up to %d bytes", maxUploadBytes)
	}
	file := messaging.NewFile(u.Name, int64(len(content)))
	if err := space.Upload(ctx, &file, bytes.NewReader(content), nil); err != nil {
		return nil, err
	}
	draft := newDraft(u.Text)
	draft.Thread, draft.Files = u.Thread, []messaging.File{file}
	return replyMessage(space.Send(ctx, draft))
}

func registerFiles(api huma.API) {
	send := operation("send-file", http.MethodPost, "/spaces/{space}/files", "Send a message with the request body as its file")
	send.Metadata = map[string]any{timeoutKey: transferTimeout}
	send.RequestBody = &huma.RequestBody{Content: map[string]*huma.MediaType{"application/octet-stream": {}}}
	slots := make(chan struct{}, maxUploads)
	registerInSpace(api, send, func(ctx context.Context, space *messaging.Space, in *upload) (*body[Message], error) {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
			return in.send(ctx, space)
		default:
			return nil, errBusy("too many uploads are in progress")
		}
	})
	registerInSpace(api, httpapi.DeclareMediaType("application/octet-stream", operation("get-file", http.MethodGet, messagePath+"/files/{file}", "Download a file of a message")),
		func(ctx context.Context, space *messaging.Space, in *struct {
			InMessage
			File string `path:"file" maxLength:"32"`
		},
		) (*huma.StreamResponse, error) {
			m, err := space.Message(ctx, in.Sequence)
			if err != nil {
				return nil, err
			}
			i := slices.IndexFunc(m.Files, func(f messaging.File) bool { return f.ID == in.File })
			if i < 0 {
				return nil, wire.Errorf(wire.CodeNotFound, "the message has no such file")
			}
			return &huma.StreamResponse{Body: func(response huma.Context) {
				r, w := humago.Unwrap(response)
				writeFile(r.Context(), w, space, m.Files[i])
			}}, nil
		})
}

// writeFile reports a failure after the first chunk by a body that is shorter than its Content-Length.
func writeFile(ctx context.Context, w http.ResponseWriter, space *messaging.Space, file messaging.File) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	content := space.OpenFile(ctx, file)
	if _, err := content.ReadAt(make([]byte, 1), 0); err != nil && file.Size > 0 {
		describeError(err).Write(w)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": file.Name}))
	w.Header().Set("Content-Length", strconv.FormatInt(file.Size, 10))
	_, _ = io.Copy(w, content)
}
