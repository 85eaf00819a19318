package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/samlpost"
	"github.com/sotto-edge/sotto/feature/localclient"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/system/browser"
	"github.com/sotto-edge/sotto/web"
)

// serve runs until the context ends. If an instance serves the same appliance, it only opens the link.
func (o *options) serve(ctx context.Context, log *slog.Logger) error {
	profile, appliance, page, err := o.loadProfile()
	if err != nil {
		return err
	}
	listeners, err := localclient.Listen(o.Port)
	if err != nil {
		if !o.isRunning(ctx, appliance) {
			return fmt.Errorf("%w; stop the program that has the port, or choose another with --port", err)
		}
		if o.changesPins() {
			return errors.New("sotto-client is running; stop it before you change its pins")
		}
		o.openPage(page, log)
		return nil
	}
	transport, err := o.connect(ctx, profile, appliance, log)
	if err != nil {
		return err
	}
	pages := http.NewServeMux()
	pages.Handle("/", web.Handler(web.Config{}))
	pages.Handle("POST "+samlpost.Path, samlpost.Handler())
	server := &http.Server{
		Handler: localclient.NewHandler(localclient.Config{
			Port: o.Port, Appliance: appliance, Transport: transport, Pages: pages, Log: log, IdentityPins: profile.IdentityPins,
		}),
		ReadHeaderTimeout: time.Minute,
	}
	defer server.Close()
	failed := make(chan error, len(listeners))
	for _, l := range listeners {
		go func() { failed <- server.Serve(l) }()
	}
	log.Info("serving", slog.String("appliance", appliance.String()), slog.String("at", localclient.FormatOrigin(o.Port)))
	o.openPage(page, log)
	select {
	case <-ctx.Done():
		return nil
	case err := <-failed:
		return err
	}
}

func (o *options) isRunning(ctx context.Context, appliance url.URL) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, localclient.FormatOrigin(o.Port)+localclient.InstancePath, nil)
	if err != nil {
		return false
	}
	response, err := (&http.Client{Transport: egress.NewDirectTransport(nil), Timeout: 5 * time.Second}).Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 1024))
	return err == nil && strings.TrimSpace(string(text)) == appliance.String()
}

func (o *options) openPage(page string, log *slog.Logger) {
	address := localclient.FormatOrigin(o.Port) + page
	fmt.Println(address)
	if o.NoBrowser {
		return
	}
	if err := browser.Open(address); err != nil {
		log.Warn("no browser was started; open the address yourself", slog.Any("error", err))
	}
}
