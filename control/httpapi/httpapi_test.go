package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

func TestEveryErrorIsAProblem(t *testing.T) {
	var log strings.Builder
	known := errors.New("no such thing")
	failures := map[string]error{
		"known": known, "described": problem.New(http.StatusConflict, "taken", ""), "outage": fmt.Errorf("read: %w", store.ErrUnavailable), "other": errors.New("secret"),
		"full": fmt.Errorf("write secret: %w", syscall.ENOSPC),
	}
	api := New(Config{Title: "Test", DescriptionPath: "/openapi.json"})
	errs := Errors{Process: "node", Log: slog.New(slog.NewTextHandler(&log, nil)), Classify: func(err error) *problem.Problem {
		if errors.Is(err, known) {
			return problem.New(http.StatusNotFound, err.Error(), "")
		}
		return nil
	}}
	type input struct {
		Name string `path:"name" maxLength:"9"`
	}
	Register(api, errs, huma.Operation{OperationID: "get-thing", Method: http.MethodGet, Path: "/things/{name}"},
		func(_ context.Context, in *input) (*struct{}, error) { return nil, failures[in.Name] })

	for path, want := range map[string]string{
		"/things/known": "404 not_found", "/things/described": "409 conflict", "/things/outage": "503 unavailable", "/things/other": "500 internal",
		"/things/far-too-long": "422 bad_request", "/elsewhere": "404 not_found", "/things/full": "503 unavailable",
	} {
		w := httptest.NewRecorder()
		api.Mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		var body problem.Problem
		err := json.Unmarshal(w.Body.Bytes(), &body)
		if got := fmt.Sprint(w.Code, " ", body.Code); err != nil || got != want || w.Header().Get("Content-Type") != "application/problem+json" || strings.Contains(w.Body.String(), "secret") {
			t.Errorf("%s: got %d %v %s, want %s", path, w.Code, w.Header(), w.Body, want)
		}
	}
	if strings.Count(log.String(), "\n") != 1 || !strings.Contains(log.String(), "secret") {
		t.Errorf("only the unknown error belongs in the log: %s", &log)
	}
}
