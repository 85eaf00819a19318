package proxy

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/dop251/goja"
	"github.com/dop251/goja/parser"

	"github.com/sotto-edge/sotto/internal/net/egress"
)

const (
	pacTimeout   = 4 * time.Second // for fetching and running a file
	maxPACBytes  = 1 << 20
	maxCallDepth = 1000
)

//go:embed pac.js
var pacFunctions string

// applyPAC returns the routes that a proxy auto-configuration file prescribes for a server.
func applyPAC(ctx context.Context, file string, server url.URL) ([]*url.URL, error) {
	ctx, cancel := context.WithTimeout(ctx, pacTimeout)
	defer cancel()
	script, err := fetchPAC(ctx, file)
	if err != nil {
		return nil, err
	}
	result, err := runPAC(ctx, script, server)
	if err != nil {
		return nil, err
	}
	return parseRoutes(result)
}

func fetchPAC(ctx context.Context, file string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, file, nil)
	if err != nil {
		return "", err
	}
	var body io.ReadCloser
	if name := request.URL.Path; request.URL.Scheme == "file" {
		if runtime.GOOS == "windows" {
			name = strings.TrimPrefix(name, "/")
		}
		if body, err = os.Open(name); err != nil {
			return "", err
		}
	} else {
		request.Close = true
		response, err := (&http.Client{Transport: egress.NewDirectTransport(nil)}).Do(request)
		if err != nil {
			return "", err
		}
		if body = response.Body; response.StatusCode != http.StatusOK {
			return "", errors.Join(fmt.Errorf("status %d", response.StatusCode), body.Close())
		}
	}
	defer body.Close()
	script, err := io.ReadAll(io.LimitReader(body, maxPACBytes+1))
	if len(script) > maxPACBytes {
		err = errors.New("the file exceeds 1 MiB")
	}
	return string(script), err
}

// runPAC calls the script's FindProxyForURL. The script can resolve names, and reaches nothing else.
func runPAC(ctx context.Context, script string, server url.URL) (string, error) {
	vm := goja.New()
	vm.SetMaxCallStackSize(maxCallDepth)
	vm.SetParserOptions(parser.WithDisableSourceMaps) // a source map's URL would be read from the disk
	defer context.AfterFunc(ctx, func() { vm.Interrupt(ctx.Err()) })()
	resolve := func(host string) any {
		if addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip4", host); len(addresses) > 0 {
			return addresses[0].Unmap().String()
		}
		return nil
	}
	if err := errors.Join(vm.Set("dnsResolve", resolve), vm.Set("myIpAddress", findOwnAddress)); err != nil {
		return "", err
	}
	for _, source := range []string{pacFunctions, script} {
		if _, err := vm.RunString(source); err != nil {
			return "", err
		}
	}
	result, err := vm.RunString(fmt.Sprintf("String(FindProxyForURL(%q, %q))", "https://"+server.Host+"/", server.Hostname()))
	if err != nil {
		return "", err
	}
	return result.String(), nil
}

// findOwnAddress returns the source address of the default route. It sends no packet.
func findOwnAddress() string {
	conn, err := net.Dial("udp4", "192.0.2.1:9")
	if err != nil {
		return "127.0.0.1"
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).IP.String()
}

// parseRoutes parses a result such as "PROXY a:3128; DIRECT". It skips entries that it cannot use.
func parseRoutes(result string) (routes []*url.URL, _ error) {
	schemes := map[string]string{"PROXY": "http", "HTTP": "http", "HTTPS": "https", "SOCKS": "socks5", "SOCKS5": "socks5"}
	for entry := range strings.SplitSeq(result, ";") {
		switch words := strings.Fields(entry); {
		case len(words) == 1 && strings.EqualFold(words[0], "DIRECT"):
			routes = append(routes, nil)
		case len(words) == 2:
			if via, err := ParseURL(schemes[strings.ToUpper(words[0])] + "://" + words[1]); err == nil {
				routes = append(routes, via)
			}
		}
	}
	if len(routes) == 0 {
		return nil, fmt.Errorf("FindProxyForURL returned %.100q", result)
	}
	return routes, nil
}
