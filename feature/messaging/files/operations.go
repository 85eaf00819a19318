package files

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
)

const binaryType = "application/octet-stream"

// InFile is the input of an operation on a file.
type InFile struct {
	api.InSpace
	File string `path:"file" pattern:"^[0-9a-f]{32}$"`

	request *http.Request
}

// Resolve implements huma.Resolver. It keeps the request, whose body is streamed.
func (in *InFile) Resolve(ctx huma.Context) []error {
	in.request, _ = humago.Unwrap(ctx)
	return nil
}

func (in *InFile) requester() Requester {
	return NewRequester(api.CallerOf(in.request.Context()), in.request)
}

type inChunk struct {
	InFile
	Index int64 `path:"index" minimum:"0"`
}

func (in *inChunk) chunk() Chunk { return Chunk{in.Space, in.File, in.Index} }

// Register adds the operations on files to the API.
func (s *Service) Register(server *api.Server) {
	const filePath, chunkPath = "/spaces/{space}/files/{file}", "/spaces/{space}/files/{file}/chunks/{index}"
	binary := map[string]*huma.MediaType{binaryType: {Schema: &huma.Schema{Type: "string", Format: "binary"}}}
	api.Register(server, api.Operation("start-upload", http.MethodPut, filePath, "Start an upload, or get its progress"),
		func(ctx context.Context, _ string, in *struct {
			InFile
			Body wire.NewUpload
		},
		) (*api.Body[wire.Upload], error) {
			return api.Reply(s.Start(ctx, in.requester(), in.Space, in.File, in.Body.Size))
		})
	api.Register(server, api.Operation("cancel-upload", http.MethodDelete, filePath, "Cancel an upload that no message has claimed"),
		func(ctx context.Context, actor string, in *InFile) (*struct{}, error) {
			return nil, s.Cancel(ctx, actor, in.Space, in.File)
		})
	put := api.Operation("put-chunk", http.MethodPut, chunkPath, "Store the next chunk of an upload")
	put.RequestBody = &huma.RequestBody{Required: true, Content: binary}
	api.Register(server, put, func(ctx context.Context, _ string, in *inChunk) (*struct{}, error) {
		err := s.PutChunk(ctx, in.requester(), in.chunk(), in.request.Body, in.request.ContentLength)
		// An HTTP/1 client that is still sending would see a reset connection instead of the response.
		_, _ = io.CopyN(io.Discard, in.request.Body, wire.ChunkBytes+wire.ChunkOverhead)
		return nil, err
	})
	get := api.Operation("get-chunk", http.MethodGet, chunkPath, "Get a chunk of a file")
	get.Responses = map[string]*huma.Response{"200": {Description: "OK", Content: binary}}
	api.Register(server, get, func(ctx context.Context, _ string, in *inChunk) (*huma.StreamResponse, error) {
		content, length, err := s.OpenChunk(ctx, in.requester(), in.chunk())
		return &huma.StreamResponse{Body: func(out huma.Context) {
			defer content.Close()
			out.SetHeader("Content-Type", binaryType)
			out.SetHeader("Content-Disposition", "attachment")
			out.SetHeader("Content-Length", strconv.FormatInt(length, 10))
			n, _ := io.Copy(out.BodyWriter(), content) // the client repeats a request whose body is short
			s.downloaded.Add(n)
		}}, err
	})
}

// requestBody tells a failure of the client from one of the blob store.
type requestBody struct {
	io.Reader
	failed atomic.Bool // an HTTP client may read it on another goroutine
}

func (b *requestBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		b.failed.Store(true)
	}
	return n, err
}
